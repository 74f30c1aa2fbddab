/** Integers, which must stay within JavaScript's safe range. */
import { asInteger, mismatch } from './contents.js';
import { type Data, DataError } from './data.js';

/** Adding 0 turns -0 into 0. */
const exact = (n: number): number => {
  if (n <= Number.MAX_SAFE_INTEGER && n >= Number.MIN_SAFE_INTEGER) return n + 0;
  throw new DataError('the result is outside the range of integers, which is -(2^53 - 1) to 2^53 - 1');
};

/** `a + b`. */
export const add = (a: Data, b: Data): number => exact(asInteger(a) + asInteger(b));

/** `a - b`. */
export const subtract = (a: Data, b: Data): number => exact(asInteger(a) - asInteger(b));

/** `a * b`. */
export const multiply = (a: Data, b: Data): number => exact(asInteger(a) * asInteger(b));

/** `a \div b`. */
export const divide = (a: Data, b: Data): number =>
  b === 0 ? mismatch(b, 'a divisor other than 0') : Math.floor(asInteger(a) / asInteger(b)) + 0;

/** `a % b`. */
export const modulo = (a: Data, b: Data): number => {
  const divisor = asInteger(b) > 0 ? asInteger(b) : mismatch(b, 'a positive divisor');
  const rest = asInteger(a) % divisor;
  return rest < 0 ? rest + divisor : rest + 0;
};

/** `a < b`. */
export const less = (a: Data, b: Data): boolean => asInteger(a) < asInteger(b);

/** `a <= b`. */
export const atMost = (a: Data, b: Data): boolean => asInteger(a) <= asInteger(b);

/** `a > b`. */
export const greater = (a: Data, b: Data): boolean => asInteger(a) > asInteger(b);

/** `a >= b`. */
export const atLeast = (a: Data, b: Data): boolean => asInteger(a) >= asInteger(b);
