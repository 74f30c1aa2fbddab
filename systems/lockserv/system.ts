/** LockServ as one value, and the same behind each of two transformers. */
import { leadsTo, noDeadlock, sometimes } from '../../src/checks/explorer/index.js';
import { onceEach } from '../../src/checks/simulator/checkers/progress.js';
import { shortExploration } from '../../src/define/checks/short-exploration.js';
import { defineSystem } from '../../src/define/define-system.js';
import { membersOf } from '../../src/define/members.js';
import { reliable } from '../../src/define/transformers/reliable.js';
import { seqNum } from '../../src/define/transformers/seq-num.js';
import type { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { networks } from '../../src/protocol/network.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { lockServCluster } from './invariants.js';
import { lockServProtocol, type Node } from './protocol.js';
import { lockServSchema, parameterTable } from './shared.js';

const size = { what: 'nodes, including the server', min: 2, max: 5, default: 3 };

type State = { readonly hosts: PersistentMap<EndPoint, Node> };

const is =
  (agent: EndPoint, role: Node['role']['tag']) =>
  ({ hosts }: State): boolean =>
    hosts.get(agent)?.role.tag === role;

/** A model's clock stands still, so an agent that rests for 1 ms never asks again. That keeps packet numbers finite. */
const oneRound = (nodes: readonly EndPoint[]) => ({
  constants: { nodes, parameters: { holdMs: 0, restMs: 1 } },
  properties: nodes
    .slice(1)
    .flatMap((agent) => [
      sometimes(`${agent} holds the lock`, is(agent, 'holding')),
      leadsTo(`${agent} gets the lock after asking`, is(agent, 'waiting'), is(agent, 'holding')),
    ]),
});

/** One server, and at least one agent, where no packet comes twice. */
export const lockServ = defineSystem({
  ...membersOf(parameterTable, [2, 64]),
  protocol: lockServProtocol,
  schema: lockServSchema,
  fixed: ['place'],
  host: () => import('./refinement.js'),
  cluster: lockServCluster,
  proofs: async () => (await import('./proof/link.js')).proofs,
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
  // By default the model checker may deliver each packet again, and then finds two holders.
  explorations: (models) => ({
    ...shortExploration('lockserv', models, [], undefined, true, {
      size,
      model: (nodes) => ({ constants: { nodes, parameters: { holdMs: 0, restMs: 0 } }, properties: [noDeadlock()] }),
    }),
    ...shortExploration('one-round', models, [], undefined, false, { size, model: oneRound }),
  }),
});

/** As it is served, where packets may come twice. */
export const lockServSeqNum = seqNum(lockServ);

/** Also live where packets are lost. */
export const lockServReliable = reliable(lockServ);
