/** The types of the system `raft` in one bundle. They name the host without loading it. */
import type { ActionStep, Bundle } from '../../../src/index.js';
import type { RsmSpec, RsmStep } from '../../../src/replication/refinement/index.js';
import type { ReplicaHost } from '../host/replica-host.js';
import type { Replica } from '../protocol/replica.js';
import type { RaftConfiguration, RaftMessage } from '../shared/replica.js';
import type { ReplicaHistory } from './replica-cluster.js';

export type ReplicaTypes = Bundle<
  RaftConfiguration,
  ReplicaHost,
  Replica,
  RaftMessage,
  ActionStep<RaftMessage>,
  ReplicaHistory,
  RsmSpec,
  RsmStep
>;
