/** The system as one value: its nodes, its clients, and every check are made from it. */
import { defineSystem, endPoint, membersOf, networks } from 'ironkeel';
import { ticketCluster } from './invariants.js';
import { ticketSchema } from './messages.js';
import { ticketProtocol } from './protocol.js';

/** Who asks in the explorer, twice each. */
const clients = ['10.0.1.1:9000', '10.0.1.2:9000'].map(endPoint);

export const tickets = defineSystem({
  // No parameters; from two to seven nodes.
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
    // To who checks what clients were told, tickets are a counter.
    model: 'counter',
    call: ({ message }) => (message.tag === 'take' ? { op: 'increment', args: [] } : undefined),
  }),
  simulation: {
    nodes: [2, 5],
    parameters: () => ({}),
    // Without one of them no ticket comes round.
    liveUnder: networks.filter(({ crashes }) => !crashes),
  },
  explorations: {
    size: { what: 'nodes', min: 2, max: 4, default: 3 },
    model: (nodes) => ({
      constants: { nodes, parameters: {} },
      clientPackets: clients.flatMap((source) =>
        [1, 2].map((seqno) => ({ source, target: nodes[0] ?? source, message: { tag: 'take', seqno } as const })),
      ),
    }),
  },
});
