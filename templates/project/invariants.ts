/** The safety argument: the cluster-wide invariants, and the mapping from the protocol to the spec. */
import type { EndPoint } from 'ironkeel/protocol';
import { type ClusterInvariant, type ClusterModel, everyPacket, everyStep } from 'ironkeel/refinement';
import type { TicketMessage } from './messages.js';
import type { Node, Ring } from './protocol.js';
import { type TicketRequest, type TicketSpec, ticketService } from './spec.js';

/** These invariants need no ghost history: the nodes' states and the sent packets are enough. */
type NoHistory = Readonly<Record<string, never>>;

type Invariant = ClusterInvariant<Node, TicketMessage, NoHistory>;
type Model = ClusterModel<Node, TicketMessage, NoHistory, TicketSpec, TicketRequest>;

const source = 'README.md, "What it promises"';

/** Weakest first, because each may rely on the earlier ones. Each returns evidence if it is broken. */
const invariants = (first: EndPoint): readonly Invariant[] => [
  everyStep("a node's highest ticket never decreases", source, (before, after) =>
    after.highest >= before.highest ? undefined : { node: after.me, before: before.highest, after: after.highest },
  ),
  everyPacket('every node knows a ticket before its client does', source, 'ticket', (packet, { hosts }) => {
    const unaware = [...hosts.values()].find(({ highest }) => highest < packet.message.number);
    return packet.source !== first || unaware === undefined
      ? undefined
      : { number: packet.message.number, node: unaware.me, knows: unaware.highest };
  }),
];

/** Everything that the simulator and the model checker verify about a whole cluster. */
export const ticketCluster = ({ nodes }: Ring): Model => {
  const first = nodes[0] as EndPoint;
  return {
    history: () => ({}),
    remember: () => undefined,
    invariants: invariants(first),
    refinement: {
      service: ticketService(first),
      // The spec takes a step when the first node assigns a number. All other steps leave the spec's state unchanged.
      steps: (_, { host, before, after, consumed }) =>
        host === first && consumed?.message.tag === 'take' && (after?.highest ?? 0) > (before?.highest ?? 0)
          ? [{ client: consumed.source, seqno: consumed.message.seqno }]
          : [],
      abstract: ({ sent }) => {
        const owners: TicketRequest[] = [];
        for (const { source: node, message } of sent.tagged('pass'))
          if (node === first && message.tag === 'pass')
            owners[message.number - 1] = { client: message.client, seqno: message.seqno };
        return { owners };
      },
    },
  };
};
