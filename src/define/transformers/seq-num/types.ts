/** The types of a system with numbers, given those of its inner system. */
import type { ActionRecord } from '../../../host/action-record.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import type { SeqNumHost } from './host.js';
import type { Numbered } from './messages.js';
import type { NumberedState, NumberedStep } from './protocol.js';

/** The types of a system whose packets are numbered, from those of the system itself. */
export type SeqNumTypes<T extends HostTypes> = Omit<T, 'host' | 'state' | 'message' | 'step' | 'action'> & {
  readonly constants: T['constants'];
  readonly host: SeqNumHost<T['message'], T['host']>;
  readonly state: NumberedState<T['state']>;
  readonly message: Numbered<T['message']>;
  readonly step: NumberedStep<T['message']>;
  readonly action: ActionRecord;
};
