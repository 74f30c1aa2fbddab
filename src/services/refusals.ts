/** Checks the code and the details of a refusal against the request's `errors`. */
import { plainCopy } from '../network/codec/conversion.js';
import { showValue } from '../refinement/values/index.js';
import type { Refusal } from './api.js';
import { failure, isFailure, jsonOf, refusal, resultBytesMax } from './language.js';
import { describe, type FieldType } from './shape.js';

/** The reply to the request `tag`, which has returned `given`. It is a failure if `errors` does not allow that. */
export const checkedRefusal = (
  tag: string,
  errors: ReadonlyMap<string, FieldType> | undefined,
  given: Refusal,
): Refusal => {
  const { code, details: givenDetails = {} } = given;
  const plain = refusal(given.error);
  if (code === undefined || isFailure({ error: plain.error })) return plain;
  const type = errors?.get(code);
  if (type === undefined) return failure(`${tag} refused with the code ${showValue(code)}: declare it in its "errors"`);
  const details = type.normalize(givenDetails);
  if (!type.fits(details))
    return failure(
      `the details of "${code}" of ${tag} must be ${describe(type.shape)}, not ${showValue(given.details)}`,
    );
  if (type.shape.kind === 'struct' && Object.keys(type.shape.fields).length === 0) return { ...plain, code };
  const reply = { ...plain, code, details: plainCopy(details) };
  return Buffer.byteLength(jsonOf(reply)) > resultBytesMax
    ? failure(`the details of "${code}" of ${tag} are larger than ${resultBytesMax} bytes: leave some out`)
    : reply;
};
