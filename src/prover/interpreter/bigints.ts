/** Arithmetic on bigints. They are mathematical integers, so no result is rounded. */
import * as T from '../logic/terms.js';
import { branch, fail, refuse } from './paths.js';
import * as V from './values.js';

const exponentMax = 1024;

/** The quotient, rounded towards 0. */
const quotient = (x: T.Term, y: T.Term): T.Term => {
  if (branch(T.eq(y, T.ZERO))) fail('a bigint is divided by 0');
  if (branch(T.lt(y, T.ZERO))) return T.neg(ofPositive(x, T.neg(y)));
  return ofPositive(x, y);
};

const ofPositive = (x: T.Term, y: T.Term): T.Term =>
  branch(T.le(T.ZERO, x)) ? T.div(x, y) : T.neg(T.div(T.neg(x), y));

const power = (x: T.Term, y: T.Term): T.Term =>
  x.op === 'int' && y.op === 'int' && T.isWithin(y, 0, exponentMax)
    ? T.int(x.value ** y.value)
    : refuse(`"**" on bigints needs constants, and an exponent from 0 to ${exponentMax}`);

const operators = new Map<string, (x: T.Term, y: T.Term) => T.Term>([
  ['+', T.add],
  ['-', T.sub],
  ['*', T.mul],
  ['/', quotient],
  ['%', (x, y) => T.sub(x, T.mul(y, quotient(x, y)))],
  ['**', power],
]);

/** `a op b`, where at least one operand is a bigint. */
export const onBigints = (op: string, a: V.Value, b: V.Value): V.Value => {
  const run = operators.get(op) ?? refuse(`the operator "${op}" is not supported`);
  const other = V.isBigint(a) ? b : a;
  if (V.isBigint(other)) return V.bigint(run(V.termOf(a), V.termOf(b)));
  // An object may convert itself to a bigint, or to a string.
  return V.isNullish(other) || !['object', 'function'].includes(V.typeOf(other))
    ? fail(`"${op}" mixes a bigint with ${V.describe(other)}`)
    : refuse(`"${op}" on a bigint and ${V.describe(other)} is not supported`);
};

/** `BigInt(value)`. */
export const toBigint: V.Native = (value) =>
  V.isWhole(value) ? V.bigint(V.termOf(value)) : refuse(`BigInt of ${V.describe(value)} is not supported`);
