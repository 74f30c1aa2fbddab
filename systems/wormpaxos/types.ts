/** The types of WormPaxos in one bundle. They name the host without loading it. */
import type { StepOf } from '../../src/protocol/index.js';
import type { EngineTypes, RsmSpec, RsmStep } from '../../src/replication/refinement/index.js';
import type { PaxosHost } from './host.js';
import type { PaxosHistory } from './invariants.js';
import type { paxosProtocol, Replica } from './protocol.js';
import type { Configuration, PaxosMessage } from './shared.js';

export interface PaxosTypes extends EngineTypes {
  readonly constants: Configuration;
  readonly host: PaxosHost;
  readonly state: Replica;
  readonly message: PaxosMessage;
  readonly step: StepOf<typeof paxosProtocol>;
  readonly history: PaxosHistory;
  readonly spec: RsmSpec;
  readonly specStep: RsmStep;
}
