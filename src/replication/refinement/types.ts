/** The types of an engine, as far as the library knows them. */
import type { ActionRecord } from '../../host/action-record.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { ServiceReplica } from '../protocol/state.js';
import type { Configuration } from '../shared/configuration.js';
import type { ServiceMessage } from '../shared/messages.js';

/** What every engine's types extend. */
export interface EngineTypes extends SystemTypes {
  readonly constants: Configuration;
  readonly state: ServiceReplica;
  readonly action: ActionRecord;
}

/** The library's view of any engine. Its code ignores the engine's own kinds of messages. */
export interface ServiceTypes extends EngineTypes {
  readonly message: ServiceMessage;
}
