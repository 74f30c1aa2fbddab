/**
 * Shared, simplified terms over integers and Booleans. Equal terms are the same object. A string is an integer code.
 * A bound variable is named by its nesting level, so no term needs renaming.
 */

export type Sort = 'Int' | 'Bool';

/** The bounds of an integer term. `undefined` means that there is none. */
export interface Range {
  readonly min: bigint | undefined;
  readonly max: bigint | undefined;
}

/** Gives every unknown a value: either from real inputs, or from a model of the solver. */
export interface World {
  apply(fn: Unknown, args: readonly bigint[]): bigint | boolean;
  /** The keys of a collection, within the rows `outer` of the collections around it. */
  keys(table: Unknown, outer: readonly bigint[]): readonly bigint[];
  /** A real input, such as the state or the arguments. */
  input(name: string): unknown;
  codeOf(value: unknown): bigint;
  /** The inverse of `codeOf`. */
  decode(code: bigint, type?: string): unknown;
  /** A number below `count`, for something that the encoding leaves open. */
  choose(count: number): number;
}

export type Scalar = 'string' | 'number' | 'boolean';

/** A function of JavaScript on strings, which the solver knows only by its facts and by its values for literals. */
export interface TextFunction {
  readonly takes: readonly Scalar[];
  readonly gives: Scalar;
  readonly real: (args: readonly unknown[]) => unknown;
  /** The call as JavaScript. */
  readonly show: (args: readonly string[]) => string;
}

/** An uninterpreted function. */
export interface Unknown {
  readonly id: number;
  readonly sort: Sort;
  readonly range?: Range;
  /** What holds for each application, also on a path that does not make it. */
  readonly fact?: (application: Application) => Term;
  /** Its meaning for real inputs. */
  readonly value?: (world: World, args: readonly bigint[]) => bigint | boolean;
  /** For each argument, the collection of which it is a key. */
  tables?: readonly (Unknown | undefined)[];
  /** For the membership function of a collection: its keys for real inputs. */
  readonly keys?: (world: World, outer: readonly bigint[]) => readonly bigint[];
  /** For the membership function of an array: its length. */
  readonly length?: (outer: readonly Term[]) => Term;
  /** Whether it is the membership function of a range of integers, whose keys may be positions in any array. */
  readonly isInterval?: boolean;
  readonly text?: TextFunction;
  /** Set for an argument of the code. */
  readonly input?: { readonly lengthMax?: number };
  /** Lemmas relate only values of one unit (state/units.ts). */
  readonly unit?: object;
  readonly keyUnit?: object;
}

interface Common {
  readonly id: number;
  readonly sort: Sort;
  readonly args: readonly Term[];
  /** One bit for each free variable. */
  readonly free: number;
  readonly isQuantified: boolean;
  readonly range: Range;
}

type Head =
  | { readonly op: 'true' | 'false' | 'not' | 'and' | 'or' | 'ite' | 'mul' | 'div' }
  /** These compare their one argument with 0. */
  | { readonly op: 'le' | 'eq' }
  | { readonly op: 'int'; readonly value: bigint }
  | { readonly op: 'text'; readonly value: string }
  | { readonly op: 'var'; readonly level: number }
  | { readonly op: 'app'; readonly fn: Unknown }
  | { readonly op: 'lin'; readonly factors: readonly bigint[]; readonly constant: bigint }
  | { readonly op: 'all' | 'sum' | 'peak'; readonly level: number }
  | { readonly op: 'pick'; readonly serial: number; readonly isFirst: boolean };

export type Term = Common & Head;
export type Application = Extract<Term, { readonly op: 'app' }>;
/** Its arguments are the membership of its variable in a collection, and its body. */
export type Binder = Extract<Term, { readonly op: 'all' | 'sum' | 'peak' }>;

/** No array has more items. */
export const rowsMax: bigint = 2n ** 32n;
/** The proof assumes that no stored collection has more entries. A request may join two of them. */
export const storedRowsMax: bigint = 2n ** 30n;

const unbounded: Range = { min: undefined, max: undefined };
const shared = new Map<string, Term>();
let termCount = 0;
let unknownCount = 0;

export const isBinder = (term: Term): term is Binder => term.op === 'all' || term.op === 'sum' || term.op === 'peak';

/** The argument at `index`, which the operator guarantees. */
export const arg = (term: Term, index: number): Term => term.args[index] as Term;

const make = (head: Head, sort: Sort, args: readonly Term[], key = '', rangeOf?: () => Range): Term => {
  const name = `${head.op} ${key} ${args.map(({ id }) => id)}`;
  const known = shared.get(name);
  if (known !== undefined) return known;
  const inner = args.reduce((mask, { free }) => mask | free, 0);
  const own = 'level' in head ? 1 << head.level : 0;
  const free = head.op === 'var' ? own : inner & ~own;
  const isQuantified = head.op === 'all' || args.some((one) => one.isQuantified);
  const term = { id: ++termCount, sort, args, free, isQuantified, range: rangeOf?.() ?? unbounded, ...head };
  shared.set(name, term);
  return term;
};

export const TRUE: Term = make({ op: 'true' }, 'Bool', []);
export const FALSE: Term = make({ op: 'false' }, 'Bool', []);
export const bool = (value: boolean): Term => (value ? TRUE : FALSE);

export const int = (given: number | bigint): Term => {
  const value = BigInt(given);
  return make({ op: 'int', value }, 'Int', [], String(value), () => ({ min: value, max: value }));
};

export const ZERO: Term = int(0);
export const ONE: Term = int(1);
const permanent = [...shared];

/** Frees the terms of earlier proofs, which must not be used again. */
export const forgetTerms = (): void => {
  shared.clear();
  for (const [name, term] of permanent) shared.set(name, term);
};

export const text = (value: string): Term => make({ op: 'text', value }, 'Int', [], JSON.stringify(value));
export const variable = (level: number): Term => make({ op: 'var', level }, 'Int', [], String(level));

export const rangeOf = (min: number | bigint, max: number | bigint): Range => ({ min: BigInt(min), max: BigInt(max) });

export const declare = (sort: Sort, options: Omit<Unknown, 'id' | 'sort'> = {}): Unknown => ({
  id: ++unknownCount,
  sort,
  ...options,
});

export const app = (fn: Unknown, args: readonly Term[] = []): Term =>
  make({ op: 'app', fn }, fn.sort, args, String(fn.id), () => fn.range ?? unbounded);

type Bound = bigint | undefined;

const both = (a: Bound, b: Bound, combine: (a: bigint, b: bigint) => bigint): Bound =>
  a === undefined || b === undefined ? undefined : combine(a, b);
const lower = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const higher = (a: bigint, b: bigint): bigint => (a < b ? b : a);
const hull = (a: Range, b: Range): Range => ({ min: both(a.min, b.min, lower), max: both(a.max, b.max, higher) });
const isAtLeast = ({ min }: Range, bound: bigint): boolean => min !== undefined && min >= bound;
const isAtMost = ({ max }: Range, bound: bigint): boolean => max !== undefined && max <= bound;

/** Whether the term lies from `min` to `max` for all values of its unknowns. */
export const isWithin = ({ range }: Term, min: number | bigint, max: number | bigint): boolean =>
  isAtLeast(range, BigInt(min)) && isAtMost(range, BigInt(max));

const product = (a: Range, b: Range): Range => {
  const corners = [a.min, a.max].flatMap((x) => [b.min, b.max].flatMap((y) => both(x, y, (p, q) => p * q) ?? []));
  if (corners.length === 4) return { min: corners.reduce(lower), max: corners.reduce(higher) };
  return { min: isAtLeast(a, 0n) && isAtLeast(b, 0n) ? 0n : undefined, max: undefined };
};

const linearRange = (pairs: readonly (readonly [Term, bigint])[], constant: bigint): Range => {
  let min: Bound = constant;
  let max: Bound = constant;
  for (const [{ range }, factor] of pairs) {
    min = both(min, factor > 0n ? range.min : range.max, (total, bound) => total + factor * bound);
    max = both(max, factor > 0n ? range.max : range.min, (total, bound) => total + factor * bound);
  }
  return { min, max };
};

/** The sum of `factor * term` over the pairs, in a normal form. */
const linear = (pairs: readonly (readonly [Term, bigint])[], start = 0n): Term => {
  const byAtom = new Map<Term, bigint>();
  const include = (atom: Term, factor: bigint): void => void byAtom.set(atom, (byAtom.get(atom) ?? 0n) + factor);
  let constant = start;
  for (const [term, factor] of pairs) {
    if (term.op === 'int') constant += factor * term.value;
    else if (term.op !== 'lin') include(term, factor);
    else {
      constant += factor * term.constant;
      for (const [i, inner] of term.factors.entries()) include(arg(term, i), factor * inner);
    }
  }
  const kept = [...byAtom].filter(([, factor]) => factor !== 0n).sort(([a], [b]) => a.id - b.id);
  const [first] = kept;
  if (first === undefined) return int(constant);
  if (kept.length === 1 && first[1] === 1n && constant === 0n) return first[0];
  const factors = kept.map(([, factor]) => factor);
  const atoms = kept.map(([atom]) => atom);
  const range = (): Range => linearRange(kept, constant);
  return make({ op: 'lin', factors, constant }, 'Int', atoms, `${constant};${factors}`, range);
};

export const add = (...terms: readonly Term[]): Term => linear(terms.map((term) => [term, 1n]));
export const neg = (a: Term): Term => linear([[a, -1n]]);
export const sub = (a: Term, b: Term): Term =>
  linear([
    [a, 1n],
    [b, -1n],
  ]);

export const mul = (a: Term, b: Term): Term => {
  if (a.op === 'int') return linear([[b, a.value]]);
  if (b.op === 'int') return linear([[a, b.value]]);
  return make({ op: 'mul' }, 'Int', a.id < b.id ? [a, b] : [b, a], '', () => product(a.range, b.range));
};

export const floorDiv = (a: bigint, b: bigint): bigint => (a - (((a % b) + b) % b)) / b;

/** Rounds down. The result means nothing unless the divisor is positive. */
export const div = (a: Term, b: Term): Term => {
  if (b === ONE) return a;
  if (a.op === 'int' && b.op === 'int' && b.value > 0n) return int(floorDiv(a.value, b.value));
  return make({ op: 'div' }, 'Int', [a, b], '', () => (isAtLeast(b.range, 1n) ? hull(a.range, ZERO.range) : unbounded));
};

export const not = (a: Term): Term => {
  if (a === TRUE || a === FALSE) return bool(a === FALSE);
  return a.op === 'not' ? arg(a, 0) : make({ op: 'not' }, 'Bool', [a]);
};

const junction = (op: 'and' | 'or', given: readonly Term[]): Term => {
  const neutral = bool(op === 'and');
  const parts = new Set(given.flatMap((term) => (term.op === op ? term.args : [term])));
  parts.delete(neutral);
  const args = [...parts].sort((a, b) => a.id - b.id);
  if (parts.has(not(neutral)) || args.some((term) => term.op === 'not' && parts.has(arg(term, 0)))) return not(neutral);
  return args.length > 1 ? make({ op }, 'Bool', args) : (args[0] ?? neutral);
};

export const and = (...terms: readonly Term[]): Term => junction('and', terms);
export const or = (...terms: readonly Term[]): Term => junction('or', terms);
export const implies = (a: Term, b: Term): Term => or(not(a), b);

export const ite = (condition: Term, a: Term, b: Term): Term => {
  if (condition === TRUE || a === b) return a;
  if (condition === FALSE) return b;
  if (condition.op === 'not') return ite(arg(condition, 0), b, a);
  if (a.sort === 'Int') return make({ op: 'ite' }, 'Int', [condition, a, b], '', () => hull(a.range, b.range));
  if (a === TRUE) return or(condition, b);
  if (a === FALSE) return and(not(condition), b);
  if (b === TRUE) return or(not(condition), a);
  if (b === FALSE) return and(condition, a);
  return and(or(not(condition), a), or(condition, b));
};

export const iff = (a: Term, b: Term): Term => ite(a, b, not(b));

const startsNegative = (term: Term): boolean => term.op === 'lin' && (term.factors[0] as bigint) < 0n;

export const le = (a: Term, b: Term): Term => {
  const difference = sub(a, b);
  if (isAtMost(difference.range, 0n)) return TRUE;
  if (isAtLeast(difference.range, 1n)) return FALSE;
  if (startsNegative(difference)) return not(make({ op: 'le' }, 'Bool', [sub(ONE, difference)]));
  return make({ op: 'le' }, 'Bool', [difference]);
};

export const lt = (a: Term, b: Term): Term => not(le(b, a));

export const eq = (a: Term, b: Term): Term => {
  if (a.op === 'text' && b.op === 'text') return bool(a === b);
  const difference = sub(a, b);
  if (difference === ZERO) return TRUE;
  if (isAtLeast(difference.range, 1n) || isAtMost(difference.range, -1n)) return FALSE;
  return make({ op: 'eq' }, 'Bool', [startsNegative(difference) ? neg(difference) : difference]);
};

export const between = (min: number | bigint, term: Term, max: number | bigint): Term =>
  and(le(int(min), term), le(term, int(max)));
/** `from <= term < to`. */
export const inSpan = (from: Term, term: Term, to: Term): Term => and(le(from, term), lt(term, to));
export const min = (a: Term, b: Term): Term => ite(le(a, b), a, b);
export const max = (a: Term, b: Term): Term => ite(le(a, b), b, a);

const tableIn = (member: Term): Unknown => (member as Application).fn;

/** `member` applies a collection's membership function to the variable `level`, as in `sum` and `peak`. */
export const all = (level: number, member: Term, body: Term): Term =>
  body === TRUE ? TRUE : make({ op: 'all', level }, 'Bool', [member, body], String(level));

/** The number of rows, if the collection is an array. */
export const lengthIn = (member: Term): Term | undefined => tableIn(member).length?.(member.args.slice(0, -1));

export const sum = (level: number, member: Term, body: Term): Term => {
  if (body.op === 'int' && body !== ONE) return body === ZERO ? ZERO : mul(body, sum(level, member, ONE));
  const length = lengthIn(member);
  if (body === ONE && length !== undefined) return length;
  const range = (): Range => product(rangeOf(0, length ? (length.range.max ?? rowsMax) : storedRowsMax), body.range);
  return make({ op: 'sum', level }, 'Int', [member, body], String(level), range);
};

/** The largest value of `body`, or 0 if that is larger. */
export const peak = (level: number, member: Term, body: Term): Term => {
  if (body === ZERO) return ZERO;
  const range = (): Range => ({ min: 0n, max: both(body.range.max, 0n, higher) });
  return make({ op: 'peak', level }, 'Int', [member, body], String(level), range);
};

/** A key that makes `quantifier` false, if there is one. It may differ for each `serial` and each of `outer`. */
export const pick = (quantifier: Term, serial: number, isFirst: boolean, outer: readonly Term[]): Term =>
  make({ op: 'pick', serial, isFirst }, 'Int', [quantifier, ...outer], `${serial}${isFirst}`);

const rebuilt = (term: Term, args: readonly Term[]): Term => {
  const [a, b, c] = args as readonly [Term, Term, Term];
  switch (term.op) {
    case 'app':
      return app(term.fn, args);
    case 'lin':
      return linear(
        term.factors.map((factor, i) => [args[i] as Term, factor]),
        term.constant,
      );
    case 'and':
    case 'or':
      return junction(term.op, args);
    case 'mul':
    case 'div':
      return { mul, div }[term.op](a, b);
    case 'not':
      return not(a);
    case 'ite':
      return ite(a, b, c);
    case 'le':
    case 'eq':
      return { le, eq }[term.op](a, ZERO);
    case 'all':
    case 'sum':
    case 'peak':
      return { all, sum, peak }[term.op](term.level, a, b);
    case 'pick':
      return pick(a, term.serial, term.isFirst, args.slice(1));
    default:
      return term;
  }
};

/** `value` must have no free variable above `level`, or a binder in `term` could capture it. */
export const substitute = (term: Term, level: number, value: Term): Term => {
  if (value.free >>> level > 1) throw new Error('a substitution would capture a variable');
  const done = new Map<Term, Term>();
  const visit = (part: Term): Term => {
    if (!(part.free & (1 << level))) return part;
    if (part.op === 'var') return value;
    const result = done.get(part) ?? rebuilt(part, part.args.map(visit));
    done.set(part, result);
    return result;
  };
  return visit(term);
};

export const memberAt = (binder: Binder, key: Term): Term => substitute(arg(binder, 0), binder.level, key);
export const bodyAt = (binder: Binder, key: Term): Term => substitute(arg(binder, 1), binder.level, key);
export const tableOf = (binder: Binder): Unknown => tableIn(arg(binder, 0));

/** The term and all its parts. */
export const subterms = (term: Term, found: Set<Term> = new Set()): Set<Term> => {
  if (found.has(term)) return found;
  found.add(term);
  for (const part of term.args) subterms(part, found);
  return found;
};
