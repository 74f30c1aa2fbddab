/** Why the protocol is right: what holds in every state of a whole cluster, and which steps of the service it takes. */
import type { EndPoint } from 'ironkeel/protocol';
import { type ClusterInvariant, type ClusterModel, everyPacket, everyStep } from 'ironkeel/refinement';
import type { TicketMessage } from './messages.js';
import type { Node, Ring } from './protocol.js';
import { type TicketSpec, ticketService, type Wish } from './spec.js';

/** Nothing is remembered that no node can see. */
type NoHistory = Readonly<Record<string, never>>;

type Invariant = ClusterInvariant<Node, TicketMessage, NoHistory>;

const source = 'README.md, "What it promises"';

/** The weakest first: each may rest on those before it. */
const invariants = (first: EndPoint): readonly Invariant[] => [
  everyStep('no node forgets a ticket', source, (before, after) =>
    after.highest >= before.highest ? undefined : { node: after.me, before: before.highest, after: after.highest },
  ),
  everyPacket('a client is told once every node knows', source, 'ticket', (packet, { hosts }) => {
    const unaware = [...hosts.values()].find(({ highest }) => highest < packet.message.number);
    return packet.source !== first || unaware === undefined
      ? undefined
      : { number: packet.message.number, node: unaware.me, knows: unaware.highest };
  }),
];

/** What is stated over a whole cluster. */
export const ticketCluster = ({ nodes }: Ring): ClusterModel<Node, TicketMessage, NoHistory, TicketSpec, Wish> => {
  const first = nodes[0] as EndPoint;
  return {
    history: () => ({}),
    remember: () => undefined,
    invariants: invariants(first),
    refinement: {
      service: ticketService(first),
      // A ticket is given when the first node counts it; every other step changes nothing that clients can see.
      steps: (_, { host, before, after, consumed }) =>
        host === first && consumed?.message.tag === 'take' && (after?.highest ?? 0) > (before?.highest ?? 0)
          ? [{ client: consumed.source, seqno: consumed.message.seqno }]
          : [],
      abstract: ({ sent }) => {
        const owners: Wish[] = [];
        for (const { source: node, message } of sent.tagged('pass'))
          if (node === first && message.tag === 'pass')
            owners[message.number - 1] = { client: message.client, seqno: message.seqno };
        return { owners };
      },
    },
  };
};
