/** The protocol of one node (README.md, "Actions"): pure functions from a state and a packet to what follows. */
import { actionsOf, type EndPoint, type Packet, PersistentMap, protocolOf } from 'ironkeel/protocol';
import type { TicketMessage } from './messages.js';

/** Who takes part, in the order of the ring. */
export interface Ring {
  readonly nodes: readonly EndPoint[];
}

/** The last ticket of a client, and the request that it answers. */
export interface Given {
  readonly number: number;
  readonly seqno: number;
}

export interface Node {
  readonly me: EndPoint;
  readonly nodes: readonly EndPoint[];
  /** The highest ticket that this node knows of. */
  readonly highest: number;
  /** On the first node, by client. */
  readonly given: PersistentMap<EndPoint, Given>;
}

const isFirst = (s: Node): boolean => s.me === s.nodes[0];

const neighbour = (s: Node, by: number): EndPoint =>
  s.nodes[(s.nodes.indexOf(s.me) + by + s.nodes.length) % s.nodes.length] as EndPoint;

/** The ticket on its way round the ring. */
const passed = (s: Node, client: EndPoint, { number, seqno }: Given): Packet<TicketMessage> => ({
  source: s.me,
  target: neighbour(s, 1),
  message: { tag: 'pass', number, client, seqno },
});

const { on } = actionsOf<Node, TicketMessage>();

export const ticketProtocol = protocolOf(
  'tickets',
  ({ nodes }: Ring, me: EndPoint): Node => ({ me, nodes, highest: 0, given: PersistentMap.empty() }),
  {
    give: on('take', (s, { source: client, message: { seqno } }) => {
      if (!isFirst(s) || seqno <= (s.given.get(client)?.seqno ?? -1)) return undefined;
      const given = { number: s.highest + 1, seqno };
      const state = { ...s, highest: given.number, given: s.given.set(client, given) };
      return { state, sends: [passed(s, client, given)] };
    }),
    giveAgain: on('take', (s, { source: client, message: { seqno } }) => {
      const given = s.given.get(client);
      return isFirst(s) && given?.seqno === seqno ? { state: s, sends: [passed(s, client, given)] } : undefined;
    }),
    note: on('pass', (s, { source, message }) => {
      if (isFirst(s) || source !== neighbour(s, -1)) return undefined;
      const state = { ...s, highest: Math.max(s.highest, message.number) };
      return { state, sends: [passed(s, message.client, message)] };
    }),
    tell: on('pass', (s, { source, message: { client, number, seqno } }) =>
      isFirst(s) && source === neighbour(s, -1)
        ? { state: s, sends: [{ source: s.me, target: client, message: { tag: 'ticket', number, seqno } }] }
        : undefined,
    ),
  },
);
