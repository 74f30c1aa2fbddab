/** The whole system as one value. Ironkeel builds the nodes, the clients and all checks from it. */
import { defineSystem, endPoint, membersOf, networks } from 'ironkeel';
import { ticketCluster } from './invariants.js';
import { ticketSchema } from './messages.js';
import { ticketProtocol } from './protocol.js';

/** The clients in the model checker. The first sends two requests, and the second one. */
const clients = ['10.0.1.1:9000', '10.0.1.2:9000'].map(endPoint);
const take = (seqno: number) => ({ tag: 'take', seqno }) as const;

export const tickets = defineSystem({
  // The system has no parameters, and a cluster has two to seven nodes.
  ...membersOf({}, [2, 7]),
  protocol: ticketProtocol,
  schema: ticketSchema,
  fixed: ['me', 'nodes'],
  host: () => import('./refinement.js'),
  cluster: ticketCluster,
  asks: ['take'],
  clients: ({ nodes }) => ({
    targets: nodes.slice(0, 1),
    request: (_, seqno) => ({ tag: 'take', seqno }) as const,
    answer: (_, seqno, m) => (m.tag === 'ticket' && m.seqno === seqno ? m.number : undefined),
    // The linearizability checker treats the service as a counter, and each take as an increment.
    model: 'counter',
    call: ({ message }) => (message.tag === 'take' ? { op: 'increment', args: [] } : undefined),
  }),
  simulation: {
    nodes: [2, 5],
    parameters: () => ({}),
    // A ticket must pass every node, so progress is required only on networks without crashes.
    liveUnder: networks.filter(({ crashes }) => !crashes),
  },
  explorations: {
    size: { what: 'nodes', min: 2, max: 4, default: 3 },
    model: (nodes) => ({
      constants: { nodes, parameters: {} },
      clientPackets: clients.flatMap((source, i) =>
        [1, 2].slice(i).map((seqno) => ({ source, target: nodes[0] ?? source, message: take(seqno) })),
      ),
    }),
  },
});
