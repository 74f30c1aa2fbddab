/** Helpers that only the generated code calls. */

import type { Runtime } from '../runtime/runtime.js';
import type { Span } from '../syntax/source.js';
import { isForeignTo } from '../values/compare.js';
import { asSet, isString } from '../values/expect.js';

import { brief } from '../values/show.js';
import { type Value, ValueError } from '../values/value.js';

/** Throws the error for a construct that cannot be evaluated. */
export const fail = (sentence: string): never => {
  throw new ValueError(sentence);
};

export const noChoice = (set: Value): never => fail(`no element of ${brief(set)} satisfies the condition of CHOOSE`);

/** An argument that is computed when it is first used. */
export const lazily = (compute: () => Value): (() => Value) => {
  let value: Value | undefined;
  return () => {
    value ??= compute();
    return value;
  };
};

/** EXCEPT cannot add a field, so a misspelled one silently changes nothing. */
export const warnOfMissingField = (runtime: Runtime, span: Span, f: Value, key: Value): void => {
  if (isString(key))
    runtime.warn(
      span,
      () =>
        `this EXCEPT changes nothing, because ${brief(f)} has no field ${brief(key)}; correct the name, or add the field with @@`,
    );
};

/** Where collections may mix kinds, this test is no error, but it is likely to be a mistake. */
export const warnOfForeignMember = (runtime: Runtime, span: Span, value: Value, set: Value): void => {
  if (isForeignTo(asSet(set).items ?? [], value))
    runtime.warn(
      span,
      () => `${brief(value)} is another kind of value than every element of ${brief(set)}; check this test`,
    );
};
