/** The system `raft` as one value: the replicated service of IronRSM, with Raft as its engine. */

import { systemOf } from '../../src/index.js';
import { serviceAudit, servicePlain } from '../../src/replication/checks/index.js';
import { serviceParts } from '../../src/replication/index.js';
import { membershipOf, wasRemoved } from '../../src/replication/protocol/index.js';
import { serviceNodes, withConfirmResults, withStoredTrail } from '../../src/replication/refinement/index.js';
import { raftProtocol } from './protocol/engine.js';
import { configOf } from './protocol/quorum.js';
import { raftStepInvariants } from './refinement/invariants.js';
import { replicaCluster } from './refinement/replica-cluster.js';
import { replicaMonitor } from './refinement/replica-monitor.js';
import { keyedPeers, replicaHealth } from './refinement/replica-reports.js';
import { replicaSnapshots } from './refinement/replica-snapshots.js';
import type { ReplicaTypes } from './refinement/replica-types.js';
import { storedServer } from './refinement/stored.js';
import { coreMistakes } from './shared/core.js';
import { defaultParameters, parameterTable, raftSchema } from './shared/replica.js';
import { streamingVersion } from './shared/streaming.js';
import { raft } from './transformer.js';

const parameters = withConfirmResults(parameterTable);

const nodes = serviceNodes<ReplicaTypes>({
  parameters,
  mistakes: coreMistakes,
  hasLeft: (s) => wasRemoved(s) && s.raft.lead === null,
  results: {
    guarded: (m) => {
      if (m.tag === 'pull') return { asks: 'state', position: m.index };
      return m.tag === 'appended' ? { asks: 'vote', life: m.life } : undefined;
    },
    voters: {
      inState: (s) => configOf(s.raft).members.voters,
      inHost: ({ consensus }) => consensus.server.log.config.members.voters,
    },
  },
});

const stored = storedServer(nodes.fixed);

/** The models run the same core over a counter, because the service's sessions would only multiply their states. */
const counterOnRaft = raft(
  { name: 'counter', initial: 0, apply: (count) => ({ state: count + 1, reply: Uint8Array.of(count) }) },
  { name: 'raft' },
);

/** Any IronRSM application, replicated with Raft. */
export const raftSystem = systemOf<ReplicaTypes>({
  ...serviceParts<ReplicaTypes>({ hasEtcd: true }),
  ...nodes,
  stored: { ...stored, ...withStoredTrail<ReplicaTypes['state']>(stored), continuesWalSince: streamingVersion },
  earlyRequests: { tags: ['append', 'appended'] },
  // A quorum of several voters includes a follower. The leader synced the entry before it sent or committed it.
  // An uncommitted configuration may be lost, together with the quorum that it defined.
  sendsEveryVote: (s) => {
    const { index, members } = configOf(s.raft);
    return members.voters.length > 1 && index <= s.raft.commit;
  },
  returning: {
    ...nodes.returning,
    newcomers: (s) => keyedPeers(membershipOf(s), configOf(s.raft), s.raft.introduced),
  },
  protocol: raftProtocol,
  monitor: replicaMonitor,
  schema: raftSchema,
  parameters,
  stepInvariants: raftStepInvariants,
  health: ({ constants, life, raft: server, executor: { machine }, requests, reads }) =>
    replicaHealth(server, server.commit, {
      membership: machine.membership,
      life,
      uses: machine.sessions.uses,
      sessions: machine.sessions.live.size,
      application: constants.configuration.app,
      app: machine.app,
      queued: requests.queue.items.size + reads.queue.items.size,
    }),
  host: () => import('./refinement/replica-host.js'),
  capabilities: { deadlines: true, ttls: true, quota: true },
  tools: () => import('./tools.js'),
  cluster: replicaCluster,
  proofs: async () => (await import('./proof/link.js')).proofs,
  snapshots: replicaSnapshots,
  simulation: async (application) => (await import('./checks/replica-simulation.js')).replicaSimulation(application),
  plain: servicePlain(defaultParameters),
  audit: async () => {
    const audit = serviceAudit<ReplicaTypes>();
    return { ...audit, clientMessages: [...audit.clientMessages, 'transferLeadership'] };
  },
  explorations: () => counterOnRaft.explorations,
});
