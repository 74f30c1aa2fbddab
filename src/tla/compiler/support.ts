/** Helpers that only the generated code calls. */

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
