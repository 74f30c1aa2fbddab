/** Checks a reply to another node that leaves before its step is durable (src/REDUCTION.md, "Reads"). */
import type { ProtocolHost } from '../../../protocol/protocol.js';
import type { Transition } from '../../../refinement/host/transition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import { equalValues } from '../../../refinement/values/index.js';
import { O } from '../../../spec/prelude.js';

/**
 * Moves `taken` before the steps that a crash may lose, to the `durable` state and its clock reading. Returns
 * `undefined` unless the action changes nothing and sends the same packets in both places.
 */
export const takenWhenDurable = <T extends HostTypes>(
  protocol: ProtocolHost<T['constants'], T['state'], T['message'], T['step']>,
  taken: Transition<T>,
  durable: T['state'],
  timeMs: number,
): Transition<T> | undefined => {
  const step = 'timeMs' in taken.step ? { ...taken.step, timeMs } : taken.step;
  const effect = protocol.step(durable, step);
  if (O.isNone(effect) || !equalValues(effect.value.sends, taken.sends)) return undefined;
  const isStateless = equalValues(taken.before, taken.after) && equalValues(durable, effect.value.state);
  return isStateless ? { ...taken, step, before: durable, after: durable } : undefined;
};
