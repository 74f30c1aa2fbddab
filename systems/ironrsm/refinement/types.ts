/** The types of IronRSM in one bundle. They name the host without loading it. */
import type { ActionRecord } from '../../../src/host/action-record.js';
import type { SystemTypes } from '../../../src/refinement/system-types.js';
import type { RsmSpec, RsmStep } from '../../../src/replication/spec.js';
import type { ReplicaHost } from '../host/host.js';
import type { Replica, ReplicaStep } from '../protocol/protocol.js';
import type { Configuration } from '../shared/configuration.js';
import type { RsmMessage } from '../shared/messages.js';
import type { RsmHistory } from './history/history.js';

export interface RsmTypes extends SystemTypes {
  readonly constants: Configuration;
  readonly host: ReplicaHost;
  readonly state: Replica;
  readonly message: RsmMessage;
  readonly step: ReplicaStep;
  readonly action: ActionRecord;
  readonly history: RsmHistory;
  readonly spec: RsmSpec;
  readonly specStep: RsmStep;
}
