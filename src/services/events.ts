/** The events that a request emits. They take effect together with its change of the state. */
import { plainCopy } from '../network/codec/conversion.js';
import { showValue } from '../refinement/values/index.js';
import { jsonOf, resultBytesMax } from './language.js';
import { describe, type FieldType } from './shape.js';

/** A call of `emit`. `value` fits the event's type, and shares no object with the state or the module. */
export interface EmittedEvent {
  readonly name: string;
  readonly value: unknown;
}

/** Throws a `RangeError` unless `types` declares the event, and `given` fits its type. */
export const checkedEvent = (
  types: ReadonlyMap<string, FieldType> | undefined,
  name: string,
  given: unknown,
): EmittedEvent => {
  const type = types?.get(name);
  if (type === undefined) {
    const known = [...(types?.keys() ?? [])].join(', ');
    throw new RangeError(`there is no event ${showValue(name)}: declare it in "events"${known && `, or use ${known}`}`);
  }
  const normalized = type.normalize(given);
  if (!type.fits(normalized))
    throw new RangeError(`the event "${name}" must be ${describe(type.shape)}, not ${showValue(given)}`);
  const value = plainCopy(normalized);
  if (Buffer.byteLength(jsonOf(value)) > resultBytesMax)
    throw new RangeError(`the event "${name}" is larger than ${resultBytesMax} bytes: split it into several`);
  return { name, value };
};
