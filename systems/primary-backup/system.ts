/** The pair as one value: what the command line, the checks and its tests are made from. */

import { defineSystem } from '../../src/define/define-system.js';
import { membersOf } from '../../src/define/members.js';
import { networks } from '../../src/protocol/network.js';
import { parameterTable } from './configuration.js';
import { counterCluster } from './invariants.js';
import { counterSchema } from './messages.js';
import { counterProtocol } from './protocol.js';

/** A counter on a primary and its backup. */
export const primaryBackup = defineSystem({
  ...membersOf(parameterTable, [2, 2]),
  protocol: counterProtocol,
  schema: counterSchema,
  fixed: ['me', 'constants'],
  host: () => import('./refinement.js'),
  tools: () => import('./tools.js'),
  cluster: counterCluster,
  asks: ['increment', 'read'],
  clients: ({ nodes }) => ({
    targets: nodes.slice(0, 1),
    request: (asked, seqno) => ({ tag: asked === 'read' ? 'read' : 'increment', seqno }) as const,
    answer: (asked, seqno, m) =>
      m.tag === (asked === 'read' ? 'value' : 'incremented') && m.seqno === seqno ? m.count : undefined,
    model: 'counter',
    call: ({ message: { tag } }) => (tag === 'increment' || tag === 'read' ? { op: tag, args: [] } : undefined),
  }),
  audit: async () => ({ clientMessages: ['increment', 'read'], requestsIn: () => 1 }),
  simulation: {
    nodes: [2, 2],
    parameters: (random) => ({ resendMs: random.int(1, 40), receiveMax: random.int(1, 3) }),
    // Without the one the other does not go on.
    liveUnder: networks.filter(({ crashes }) => !crashes),
  },
  explorations: {
    size: { what: 'nodes', min: 2, max: 2, default: 2 },
    model: (nodes) => ({
      constants: { nodes, parameters: { resendMs: 0, receiveMax: 2 } },
      copyHistory: ({ proposed }) => ({ proposed: [...proposed] }),
    }),
  },
});
