/**
 * JavaScript's operators. Numbers are mathematical integers, which equal doubles while they stay within 2^53. A result
 * that may leave that range is marked, and its first use demands that it has not.
 */
import * as T from '../logic/terms.js';
import { onBigints } from './bigints.js';
import { anyBoolean, branch, fail, here, refuse } from './paths.js';
import { concat, sortsBefore } from './strings.js';
import * as V from './values.js';

export type Order = '<' | '<=' | '>' | '>=';

const isRounded = (value: V.Value): boolean => value instanceof V.Sym && value.rounding !== undefined;

/**
 * The terms of two whole numbers, for a comparison. Rounding keeps a number beyond 2^53 on its side of every safe
 * integer, so one of the two may be rounded. A guard such as `a + b > Number.MAX_SAFE_INTEGER` depends on that.
 */
const compared = (a: V.Value, b: V.Value): readonly [T.Term, T.Term] => {
  if (isRounded(a)) return [(a as V.Sym).unchecked, V.termOf(b)];
  return [V.termOf(a), isRounded(b) ? (b as V.Sym).unchecked : V.termOf(b)];
};

const sameContainer = (a: V.Obj | V.Seq | V.Dict, b: V.Obj | V.Seq | V.Dict): T.Term | undefined => {
  if (a === b || (!a.isFixed && !b.isFixed)) return T.bool(a === b);
  const [x, y] = [a.identity, b.identity];
  if (x === undefined || y === undefined) return (x && !b.isFixed) || (y && !a.isFixed) ? T.FALSE : undefined;
  // Storing may or may not copy an unchanged part.
  if (x.state !== y.state) return undefined;
  const isSamePath = T.and(T.bool(x.path === y.path), ...x.keys.map((key, i) => T.eq(key, y.keys[i] ?? key)));
  // Nothing promises that two empty collections are different objects.
  return a instanceof V.Obj || isSamePath === T.TRUE ? isSamePath : undefined;
};

/** `===`. */
export const same = (a: V.Value, b: V.Value): T.Term => {
  if (V.isPlain(a) && V.isPlain(b)) return T.bool(a === b);
  if (V.isNullish(a) || V.isNullish(b)) return T.FALSE;
  const type = V.typeOf(a);
  if (type === 'fraction' || V.typeOf(b) === 'fraction') return T.and(compare('<=', a, b), compare('>=', a, b));
  if (type !== V.typeOf(b)) return T.FALSE;
  if (type === 'boolean') return T.iff(V.termOf(a), V.termOf(b));
  if (type === 'string' || type === 'bigint') return T.eq(V.termOf(a), V.termOf(b));
  if (type === 'number') return Number.isNaN(a) || Number.isNaN(b) ? T.FALSE : T.and(...equalNumbers(a, b));
  const known = V.isContainer(a) && V.isContainer(b) ? sameContainer(a, b) : undefined;
  return known ?? refuse('the identity of these objects is not modeled: compare their fields');
};

const equalNumbers = (a: V.Value, b: V.Value): readonly T.Term[] =>
  V.isInteger(a) && V.isInteger(b) ? [T.eq(...compared(a, b))] : [compare('<=', a, b), compare('>=', a, b)];

/** The equality of `includes`, of sets and of keys. */
export const sameValue = (a: V.Value, b: V.Value): T.Term => (Number.isNaN(a) && Number.isNaN(b) ? T.TRUE : same(a, b));

const asNumber = (value: V.Value): V.Value => (value === undefined ? Number.NaN : value === null ? 0 : value);

const isBefore = (isStrict: boolean, a: V.Value, b: V.Value): T.Term => {
  const order = isStrict ? T.lt : T.le;
  if ((V.isBigint(a) || V.isBigint(b)) && V.isWhole(a) && V.isWhole(b)) return order(V.termOf(a), V.termOf(b));
  const isNumeric = (value: V.Value): boolean => V.typeOf(value) === 'number' || V.typeOf(value) === 'fraction';
  if (!isNumeric(a) || !isNumeric(b)) refuse(`${V.describe(a)} cannot be compared with ${V.describe(b)}`);
  if (Number.isNaN(a) || Number.isNaN(b)) return T.FALSE;
  if (a instanceof V.Chance || b instanceof V.Chance) return anyBoolean();
  if (V.isInteger(a) && V.isInteger(b)) return order(...compared(a, b));
  if (a === Infinity || b === -Infinity) return T.FALSE;
  if (a === -Infinity || b === Infinity) return T.TRUE;
  if (a instanceof V.Ratio) return order(a.top, T.mul(V.termOf(b), a.bottom));
  if (b instanceof V.Ratio) return order(T.mul(V.termOf(a), b.bottom), b.top);
  if (typeof a === 'number') return order(T.int(isStrict ? Math.floor(a) : Math.ceil(a)), V.termOf(b));
  if (typeof b === 'number') return order(V.termOf(a), T.int(isStrict ? Math.ceil(b) : Math.floor(b)));
  return refuse('a float can be stored, but not compared');
};

export const compare = (op: Order, a: V.Value, b: V.Value): T.Term => {
  if (op === '>' || op === '>=') return compare(op === '>' ? '<' : '<=', b, a);
  if (V.isPlain(a) && V.isPlain(b))
    return T.bool(op === '<' ? (a as number) < (b as number) : (a as number) <= (b as number));
  if (V.typeOf(a) !== 'string' || V.typeOf(b) !== 'string') return isBefore(op === '<', asNumber(a), asNumber(b));
  return op === '<' ? sortsBefore(V.termOf(a), V.termOf(b)) : T.not(sortsBefore(V.termOf(b), V.termOf(a)));
};

const result = (term: T.Term, minusZero: T.Term): V.Value =>
  T.isWithin(term, -V.safeMax, V.safeMax)
    ? V.number(term, minusZero)
    : new V.Sym('number', term, minusZero, { place: here.place });

const plainOperators = new Map<string, (a: number, b: number) => number>([
  ['+', (a, b) => a + b],
  ['-', (a, b) => a - b],
  ['*', (a, b) => a * b],
  ['/', (a, b) => a / b],
  ['%', (a, b) => a % b],
  ['**', (a, b) => a ** b],
]);

/** The remainder of `x >= 0` and `y > 0`. A step around a ring needs no product of unknowns. */
const remainder = (x: T.Term, y: T.Term): T.Term => {
  if (y.op !== 'int' && branch(T.lt(x, y))) return x;
  if (y.op !== 'int' && branch(T.lt(x, T.add(y, y)))) return T.sub(x, y);
  return T.sub(x, T.mul(y, T.div(x, y)));
};

const onIntegers = (op: string, a: V.Value, b: V.Value): V.Value => {
  const [x, y] = [V.termOf(a), V.termOf(b)];
  const [signA, signB] = [V.minusZeroOf(a), V.minusZeroOf(b)];
  if (op === '+') return result(T.add(x, y), T.and(signA, signB));
  if (op === '-') return result(T.sub(x, y), signA);
  if (op === '*') return result(T.mul(x, y), T.or(signA, signB, T.lt(x, T.ZERO), T.lt(y, T.ZERO)));
  if (op !== '/' && op !== '%') refuse(`the operator "${op}" is supported only on constants`);
  if (!branch(T.lt(T.ZERO, y))) refuse('a divisor may be 0 or negative');
  if (op === '/') return new V.Ratio(x, y, signA);
  return branch(T.le(T.ZERO, x)) ? V.number(remainder(x, y), signA) : V.number(T.neg(remainder(T.neg(x), y)), T.TRUE);
};

/** With a larger dividend, the double of a quotient just below a half could be the half. */
export const dividendMax: number = 2 ** 51;

/**
 * Whether doubles may give another result than terms do. Constants must then be treated like terms. Otherwise an
 * invariant could be true for the constants of `init` and false as a hypothesis, from which anything would follow.
 */
const mayRound = (op: string, a: number, b: number, result: number): boolean => {
  if (!Number.isSafeInteger(a) || !Number.isSafeInteger(b)) return false;
  return op === '/' ? b > 0 && Math.abs(a) > dividendMax : '+-*'.includes(op) && !Number.isSafeInteger(result);
};

export const arithmetic = (op: string, a: V.Value, b: V.Value): V.Value => {
  const plain = plainOperators.get(op) ?? refuse(`the operator "${op}" is not supported`);
  // Only these show the sign of 0 to a claim. A loop's sum may lose it, and a true hypothesis would then be false.
  if ((op === '/' && Object.is(b, -0)) || (op === '**' && Object.is(a, -0))) refuse(`"${op}" on -0 is not supported`);
  if (V.isPlain(a) && V.isPlain(b)) {
    const folded = plain(a as number, b as number);
    if (!mayRound(op, a as number, b as number, folded)) return folded;
  }
  if (op === '+' && (V.typeOf(a) === 'string' || V.typeOf(b) === 'string')) return concat([a, b]);
  if (V.isBigint(a) || V.isBigint(b)) return onBigints(op, a, b);
  const [x, y] = [asNumber(a), asNumber(b)];
  if (V.isInteger(x) && V.isInteger(y)) return onIntegers(op, x, y);
  const [whole, other] = V.isInteger(x) ? [x, y] : [y, x];
  if (V.isInteger(whole) && typeof other === 'number' && !Number.isFinite(other) && (op === '+' || op === '-'))
    return whole === x ? plain(0, other) : plain(other, 0);
  const isScaled = op === '*' && other instanceof V.Chance && other.scale === undefined && V.isInteger(whole);
  if (isScaled && branch(T.lt(T.ZERO, V.termOf(whole)))) return new V.Chance(V.termOf(whole));
  const advice =
    V.typeOf(other) === 'fraction' || typeof other === 'number' ? ': multiply first, and round a quotient at once' : '';
  return refuse(`"${op}" needs whole numbers, not ${V.describe(other)}${advice}`);
};

export const binary = (op: string, a: V.Value, b: V.Value): V.Value => {
  if (op === '===' || op === '!==') return V.boolean(op === '===' ? same(a, b) : T.not(same(a, b)));
  if (op === '==' || op === '!=') {
    if (V.isNullish(a) || V.isNullish(b)) return (V.isNullish(a) && V.isNullish(b)) === (op === '==');
    return V.typeOf(a) === V.typeOf(b) ? binary(`${op}=`, a, b) : refuse(`"${op}" converts its operands: use "${op}="`);
  }
  return op === '<' || op === '<=' || op === '>' || op === '>=' ? V.boolean(compare(op, a, b)) : arithmetic(op, a, b);
};

export const unary = (op: string, value: V.Value): V.Value => {
  if (op === '!') return V.boolean(T.not(V.truth(value)));
  if (op === 'void') return undefined;
  if (op === 'typeof') return V.typeOf(value) === 'fraction' ? 'number' : V.typeOf(value);
  if (op !== '-' && op !== '+') refuse(`the operator "${op}" is not supported`);
  if (V.isPlain(value)) return op === '-' ? -Number(value) : Number(value);
  if (V.isBigint(value)) return op === '-' ? V.bigint(T.neg(V.termOf(value))) : fail('"+" is applied to a bigint');
  const term = V.wholeTerm(value, `the operand of "${op}"`);
  return op === '-' ? V.number(T.neg(term), T.TRUE) : value;
};
