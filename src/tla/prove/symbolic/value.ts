/**
 * Symbolic TLA+ values. Only scalars reach the solver; sets, functions and sequences are closures over them. A value
 * may be partly unspecified. One object always stands for one TLA+ value, so it equals itself even then.
 */
import { and, type Expr, FALSE, ite, may, must, not, num, or, TRUE, text, UNKNOWN } from '../logic/expr.js';
import type { Supply } from './supply.js';

/** What an operator needs its operand to be. */
export type Use = 'Bool' | 'Int' | 'set' | 'function';

/** A Boolean, an integer or a string. With the sort `Any`, it is a value whose structure is not known. */
export interface Scalar {
  readonly kind: 'scalar';
  readonly expr: Expr;
  /** Called if the structure of an `Any` is needed. It throws, to restart the encoding or to refuse the module. */
  readonly onUse?: ((use: Use) => void) | undefined;
  /** Constants that it may equal, each with a set that is known not to contain that constant, and maybe a sort. */
  readonly exclusions?: readonly { readonly constant: Expr; readonly set: () => Symbolic; readonly sort?: string }[];
  /** Whether its sort was inferred from the use of a constant. */
  readonly isInferred?: boolean | undefined;
}

/** A record, or a tuple if it has no `fields`. */
export interface Struct {
  readonly kind: 'struct';
  readonly fields: readonly string[] | undefined;
  readonly items: readonly Symbolic[];
}

/** A sequence of any length. `at` is meaningful only from 1 to `length`. */
export interface Sequence {
  readonly kind: 'sequence';
  readonly length: Expr;
  readonly at: (index: Expr) => Symbolic;
}

/** A function. `at` is meaningful only in the domain. */
export interface Mapping {
  readonly kind: 'function';
  readonly domain: Symbolic;
  readonly at: (key: Symbolic) => Symbolic;
}

/** A value under a condition. */
export type Guarded<T = Symbolic> = readonly [guard: Expr, value: T];

/** A set, as a membership test and as a generator. */
export interface SymbolicSet {
  readonly kind: 'set';
  readonly has: (value: Definite) => Expr;
  /**
   * As the supply's unknowns vary, every element appears with a guard that may hold. A value whose guard must hold is
   * an element.
   */
  readonly forms: (supply: Supply) => readonly Guarded[];
  /** Whether it is finite by construction. */
  readonly isFinite?: boolean;
  /** Whether it is a power set, so that a test for membership uses its operand as a set. */
  readonly isOfSets?: boolean;
  readonly interval?: readonly [low: Expr, high: Expr];
  /** A set from which its elements are probably drawn. It only guides the choice of axioms. */
  readonly base?: SymbolicSet | undefined;
  readonly factors?: readonly Symbolic[];
  readonly listed?: readonly Symbolic[];
  /** Whether it is a constant that is a set only according to its use. */
  readonly isInferred?: boolean;
}

/** A value of one known kind. */
export type Definite = Scalar | Struct | Sequence | Mapping | SymbolicSet;

/** The guards of `cases` are exclusive and not vague. Where none holds, the value is unspecified. */
export type Symbolic = Definite | { readonly kind: 'cases'; readonly cases: readonly Guarded<Definite>[] };

/** The value of an expression. */
export const scalar = (expr: Expr): Scalar => ({ kind: 'scalar', expr });

/** A known integer. */
export const integer = (n: number): Scalar => scalar(num(n));

/** A value about which nothing is known. */
export const unspecified = (): Symbolic => ({ kind: 'cases', cases: [] });

/** A record or a tuple. */
export const struct = (items: Struct['items'], fields?: Struct['fields']): Struct => ({
  kind: 'struct',
  fields,
  items,
});

/** The key of the item at `index`. */
export const keyAt = ({ fields }: Struct, index: number): Scalar =>
  fields === undefined ? integer(index + 1) : scalar(text(fields[index] as string));

/** The item at `index`, which must exist. */
export const itemAt = ({ items }: Struct, index: number): Symbolic => items[index] as Symbolic;

/** A sequence. */
export const sequence = (length: Expr, at: Sequence['at']): Sequence => ({ kind: 'sequence', length, at });

/** A function. */
export const mapping = (domain: Symbolic, at: Mapping['at']): Mapping => ({ kind: 'function', domain, at });

/** The alternatives of a value. */
export const casesOf = (v: Symbolic): readonly Guarded<Definite>[] => (v.kind === 'cases' ? v.cases : [[TRUE, v]]);

/** Identifies the outermost structure of a value. It is safe in an SMT-LIB symbol. */
export const shapeOf = (v: Definite): string => {
  if (v.kind === 'scalar') return v.expr.sort;
  if (v.kind !== 'struct') return v.kind;
  return v.fields?.map((field) => text(field).op).join('-') ?? `tuple${v.items.length}`;
};

/** Whether the value is a scalar of this sort. */
export const isOfSort = <S extends string>(v: Symbolic, sort: S): v is Scalar & { expr: { sort: S } } =>
  v.kind === 'scalar' && v.expr.sort === sort;

/** Adds a condition to each guard. */
export const under = <T>(condition: Expr, list: readonly Guarded<T>[]): Guarded<T>[] =>
  list.map(([guard, value]) => [and(condition, guard), value]);

/** The scalar `expr`, which equals one of `sources` and inherits what is known about them. */
export const oneOf = (sources: readonly Scalar[], expr: Expr): Scalar => ({
  ...scalar(expr),
  onUse: sources.find(({ onUse }) => onUse !== undefined)?.onUse,
  exclusions: [...new Set(sources.flatMap(({ exclusions = [] }) => exclusions))],
  isInferred: sources.some(({ isInferred }) => isInferred),
});

/** A value in a variable or collection. Its uses say nothing about its source, which may be a placeholder like Nil. */
export const stored = (v: Symbolic): Symbolic =>
  v.kind === 'scalar' && v.onUse !== undefined ? { ...v, onUse: undefined } : v;

/** `IF c THEN a ELSE b` for values of one shape. */
const merged = (c: Expr, a: Definite, b: Definite): Definite => {
  if (a === b) return a;
  if (a.kind === 'scalar' && b.kind === 'scalar') return oneOf([a, b], ite(c, a.expr, b.expr));
  if (a.kind === 'struct' && b.kind === 'struct')
    return { ...a, items: a.items.map((item, i) => choice(c, item, itemAt(b, i))) };
  if (a.kind === 'sequence' && b.kind === 'sequence')
    return sequence(ite(c, a.length, b.length), (i) => choice(c, a.at(i), b.at(i)));
  if (a.kind === 'function' && b.kind === 'function')
    return mapping(choice(c, a.domain, b.domain), (key) => choice(c, a.at(key), b.at(key)));
  if (a.kind !== 'set' || b.kind !== 'set') throw new Error(`a ${a.kind} cannot be merged with a ${b.kind}`);
  return {
    kind: 'set',
    has: (x) => ite(c, a.has(x), b.has(x)),
    forms: (supply) => [...under(c, a.forms(supply.sub('t'))), ...under(not(c), b.forms(supply.sub('e')))],
    isFinite: a.isFinite === true && b.isFinite === true,
    base: a.base ?? b.base,
    isInferred: a.isInferred === true || b.isInferred === true,
  };
};

/** The value whose guard holds. The guards must be exclusive and not vague. */
export const cases = (list: readonly Guarded[]): Symbolic => {
  const byShape = new Map<string, Guarded<Definite>>();
  for (const [guard, v] of list.flatMap(([outer, value]) => under(outer, casesOf(value)))) {
    if (guard === FALSE) continue;
    const old = byShape.get(shapeOf(v));
    byShape.set(shapeOf(v), old === undefined ? [guard, v] : [or(old[0], guard), merged(guard, v, old[1])]);
  }
  const all = [...byShape.values()];
  return all.length === 1 && all[0]?.[0] === TRUE ? all[0][1] : { kind: 'cases', cases: all };
};

/** `IF c THEN a ELSE b`. It is unspecified where `c` is unknown. */
export const choice = (c: Expr, a: Symbolic, b: Symbolic): Symbolic => {
  if (c.isVague) return cases([[or(must(c), not(may(c))), choice(must(c), a, b)]]);
  if (c === TRUE || a === b) return a;
  if (c === FALSE) return b;
  const [[x, ...moreX], [y, ...moreY]] = [casesOf(a), casesOf(b)];
  if (x !== undefined && y !== undefined && moreX.length + moreY.length === 0 && shapeOf(x[1]) === shapeOf(y[1]))
    return cases([[ite(c, x[0], y[0]), merged(c, x[1], y[1])]]);
  return cases([...under(c, casesOf(a)), ...under(not(c), casesOf(b))]);
};

/** A value that is specified only if `condition` holds. */
export const only = (condition: Expr, make: () => Symbolic): Symbolic =>
  must(condition) === FALSE ? unspecified() : cases([[must(condition), make()]]);

/** Applies an operator to each alternative. */
export const map = (v: Symbolic, f: (value: Definite) => Symbolic): Symbolic =>
  v.kind === 'cases' ? cases(v.cases.map(([guard, x]) => [guard, f(x)])) : f(v);

/** Applies a predicate to each alternative. It is unknown where the value is unspecified. */
export const test = (v: Symbolic, f: (value: Definite) => Expr): Expr =>
  casesOf(v).reduceRight((rest, [guard, x]) => ite(guard, f(x), rest), UNKNOWN);

/** Reports a use to the source of `v`, unless `v` has other alternatives for which the use may be meant. */
export const usedAs = (v: Symbolic, use: Use): Symbolic => {
  const [first, second] = casesOf(v);
  if (second === undefined && first?.[1].kind === 'scalar') first[1].onUse?.(use);
  return v;
};

/** A value as a formula. */
export const truth = (v: Symbolic): Expr => test(usedAs(v, 'Bool'), (x) => (isOfSort(x, 'Bool') ? x.expr : UNKNOWN));

/** Applies an operator that is specified only for integers. */
export const withInteger = (v: Symbolic, f: (n: Expr) => Symbolic): Symbolic =>
  map(usedAs(v, 'Int'), (x) => (isOfSort(x, 'Int') ? f(x.expr) : unspecified()));

/** Applies an operator that is specified only for sets. */
export const mapSet = (v: Symbolic, f: (set: SymbolicSet) => Symbolic): Symbolic =>
  map(usedAs(v, 'set'), (x) => (x.kind === 'set' ? f(x) : unspecified()));
