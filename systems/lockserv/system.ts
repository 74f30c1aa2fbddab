/** LockServ as one value, and the same with numbers on its packets. */
import { noDeadlock } from '../../src/checks/explorer/index.js';
import { onceEach } from '../../src/checks/simulator/progress.js';
import { networks } from '../../src/protocol/network.js';
import { defineSystem } from '../../src/system/define-system.js';
import { membersOf } from '../../src/system/members.js';
import { seqNum } from '../../src/transformers/seq-num.js';
import { lockServCluster } from './invariants.js';
import { lockServProtocol } from './protocol.js';
import { lockServSchema, parameterTable } from './shared.js';

/** One server, and at least one agent, where no packet comes twice. */
export const lockServ = defineSystem({
  ...membersOf(parameterTable, [2, 64]),
  protocol: lockServProtocol,
  schema: lockServSchema,
  fixed: ['place'],
  host: () => import('./refinement.js'),
  cluster: lockServCluster,
  simulation: {
    nodes: [2, 5],
    parameters: (random) => ({ holdMs: random.int(1, 40), restMs: random.int(1, 40) }),
    safeUnder: networks.filter(({ duplicates }) => !duplicates),
    liveUnder: networks.filter(({ duplicates, drops }) => !duplicates && !drops),
    progress: ({ nodes }, { running, stateOf }) => {
      const agents = running.filter((host) => host !== nodes[0]);
      return onceEach(agents, (agent) => stateOf(agent).role.tag === 'holding', 'hold the lock');
    },
  },
  // The explorer may deliver each packet again: it finds two holders.
  explorations: {
    size: { what: 'nodes, including the server', min: 2, max: 5, default: 3 },
    model: (nodes) => ({ constants: { nodes, parameters: { holdMs: 0, restMs: 0 } }, properties: [noDeadlock()] }),
  },
});

/** As it is served, where packets may come twice. */
export const lockServSeqNum = seqNum(lockServ);
