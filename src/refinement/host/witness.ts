/** The witness function for a protocol defined by an action table, whose steps the host's records name directly. */
import type { ActionRecord } from '../../host/action-record.js';
import type { ActionProtocol } from '../../protocol/actions.js';
import type { StepContext } from './host-refinement.js';

/** Turns the records of a host into steps of `protocol`; `undefined` for a record that names none. */
export const witnessOf =
  <C, S, M, Step>(protocol: ActionProtocol<C, S, M, Step>) =>
  (
    { action, index, toSelf, witness }: ActionRecord,
    { received, toSelf: delivered, timeMs }: StepContext<M>,
  ): Step | undefined => {
    const packet = index === undefined ? undefined : (toSelf === true ? delivered : received)[index];
    if (index !== undefined && packet === undefined) return undefined;
    return protocol.stepOf(action, packet, timeMs, witness);
  };
