/** The invariants of the system `raft`, and how its committed entries refine the replicated service. */
import { type ClusterModel, everyHost } from '../../../src/refinement/index.js';
import {
  excessIn,
  type RsmSpec,
  type RsmStep,
  ServiceHistory,
  serviceInvariants,
  serviceRefinement,
} from '../../../src/replication/refinement/index.js';
import type { Replica } from '../protocol/replica.js';
import type { RaftConfiguration, RaftMessage } from '../shared/replica.js';
import { type Committed, noHistory, rememberRaft } from './history.js';
import { raftInvariants } from './invariants.js';

/** The service's ghost history, whose log is Raft's committed entries. */
export class ReplicaHistory extends ServiceHistory {
  readonly raft = noHistory();
}

const source = 'systems/raft/README.md, "The engine"';

/** Raft's voters may lack a member only while its lost incarnation is being replaced. */
const membersAgree = everyHost<Replica, RaftMessage, ReplicaHistory>('VotersAreMembers', source, (s, host) => {
  const { members } = s.executor.machine.membership;
  const stray = s.raft.configs[0]?.members.voters.find(
    (voter) => !members.some(({ address, life }) => address === voter.address && life === voter.life),
  );
  const isInStep = s.raft.applied === s.executor.opsComplete;
  return stray === undefined && isInStep ? undefined : { host, stray, applied: s.raft.applied };
});

const queuesAreBounded = everyHost<Replica, RaftMessage, ReplicaHistory>('QueuesAreBounded', source, (s) => {
  const { requestsHeldMax } = s.constants.configuration.parameters;
  return excessIn([
    ['requests', s.requests.queue.items.size, requestsHeldMax],
    ['reads', s.reads.queue.items.size, requestsHeldMax],
  ]);
});

/** The model of a cluster, for its judge. */
export const replicaCluster = (
  configuration: RaftConfiguration,
): ClusterModel<Replica, RaftMessage, ReplicaHistory, RsmSpec, RsmStep> => ({
  history: () => new ReplicaHistory(configuration),
  remember: (history, change) => {
    history.observe(change);
    rememberRaft(history.raft, change);
    const { committed } = history.raft;
    while (history.chosen.size < committed.length)
      history.append((committed[history.chosen.size] as Committed).entry.data);
  },
  invariants: [
    ...raftInvariants<Replica, RaftMessage, ReplicaHistory>(),
    membersAgree,
    queuesAreBounded,
    ...serviceInvariants<Replica, RaftMessage, ReplicaHistory>(),
  ],
  refinement: serviceRefinement(configuration),
});
