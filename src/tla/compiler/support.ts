/** Helpers that only the generated code calls. */
import type { Operator } from '../modules/terms.js';
import { brief } from '../values/show.js';
import { type Value, ValueError } from '../values/value.js';
import type { Shared } from './emitter.js';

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

/** The value of a constant definition. Its random draws do not depend on when it is first needed. */
export const constantValue = ({ constants, runtime }: Shared, operator: Operator, compute: () => Value): Value => {
  const known = constants.get(operator);
  if (known !== undefined) return known;
  const { draws } = runtime;
  runtime.draws = Math.imul(operator.span.start, 0x9e3779b1);
  const value = compute();
  runtime.draws = draws;
  constants.set(operator, value);
  return value;
};
