/** IronKV's types in one bundle. The imports are type-only, so this file does not load the host code. */
import type { ActionRecord } from '../../../src/host/action-record.js';
import type { SystemTypes } from '../../../src/refinement/system-types.js';
import type { KvHost } from '../host/host.js';
import type { HostState, KvStep } from '../protocol/protocol.js';
import type { Configuration } from '../shared/configuration.js';
import type { KvMessage } from '../shared/messages.js';
import type { KvSpec, KvSpecStep } from '../spec.js';
import type { KvHistory } from './history/history.js';

export interface KvTypes extends SystemTypes {
  readonly constants: Configuration;
  readonly host: KvHost;
  readonly state: HostState;
  readonly message: KvMessage;
  readonly step: KvStep;
  readonly action: ActionRecord;
  readonly history: KvHistory;
  readonly spec: KvSpec;
  readonly specStep: KvSpecStep;
}
