/** Flat values: scalars, and records and tuples of flat values. Only they can be arguments of solver functions. */
import { and, type Expr, FALSE, may, must, not, or, symbol, TRUE } from '../logic/expr.js';
import { TooLarge } from '../refusal.js';
import {
  casesOf,
  type Guarded,
  isOfSort,
  type Scalar,
  type Struct,
  type Symbolic,
  scalar,
  shapeOf,
  under,
} from './value.js';

/** A flat value without alternatives or unknown parts. */
export type Flat = Scalar | (Omit<Struct, 'items'> & { readonly items: readonly Flat[] });

/** Whether every alternative of the value is flat. */
export const isFlat = (v: Symbolic): boolean =>
  casesOf(v).every(([, x]) => x.kind === 'scalar' || (x.kind === 'struct' && x.items.every(isFlat)));

const rowsMax = 5000;

/** Every way to take one entry from each list. */
export const combinations = <T>(lists: readonly (readonly Guarded<T>[])[]): Guarded<T[]>[] =>
  lists.reduce<Guarded<T[]>[]>(
    (rows, list) => {
      if (rows.length * list.length > rowsMax) throw new TooLarge();
      return rows.flatMap(([g, row]) => list.map(([h, v]): Guarded<T[]> => [and(g, h), [...row, v]]));
    },
    [[TRUE, []]],
  );

/** The flat alternatives of a value, with exclusive guards. */
export const flatCases = (v: Symbolic): Guarded<Flat>[] =>
  casesOf(v)
    .flatMap(([guard, x]): Guarded<Flat>[] => {
      if (x.kind === 'struct')
        return under(guard, combinations(x.items.map(flatCases))).map(([g, items]) => [g, { ...x, items }]);
      if (x.kind !== 'scalar') return [];
      if (!x.expr.isVague) return [[guard, x]];
      return [[and(guard, or(must(x.expr), not(may(x.expr)))), scalar(must(x.expr))]];
    })
    .filter(([guard]) => guard !== FALSE);

/** The scalars of a flat value, from left to right. */
export const leavesOf = (v: Flat): Expr[] => (v.kind === 'scalar' ? [v.expr] : v.items.flatMap(leavesOf));

/** A value of the same layout with other scalars. `replace` is called in the order of `leavesOf`. */
export const mapLeaves = (v: Flat, replace: (leaf: Expr) => Expr): Flat =>
  v.kind === 'scalar'
    ? { ...v, expr: replace(v.expr) }
    : { ...v, items: v.items.map((item) => mapLeaves(item, replace)) };

/** Identifies the whole structure of a flat value. It is safe in an SMT-LIB symbol. */
export const layoutOf = (v: Flat): string =>
  v.kind === 'scalar' ? shapeOf(v) : `${shapeOf(v)}<${v.items.map(layoutOf).join('+')}>`;

/** One value for each layout among these values. */
export const layoutsAmong = (values: readonly Symbolic[]): Flat[] => [
  ...new Map(values.flatMap(flatCases).map(([, v]) => [layoutOf(v), v])).values(),
];

/** The same value in the sort `Any`. */
export const boxed = (v: Flat): Expr => {
  if (isOfSort(v, 'Any')) return v.expr;
  return symbol(`box.${shapeOf(v)}`, 'Any', v.kind === 'scalar' ? [v.expr] : v.items.map(boxed));
};

/** Whether `boxed` made this expression. */
export const isBox = ({ op }: Expr): boolean => op.startsWith('box.');

/** The same value in the layout of `sample`, if boxing some of its parts achieves that. */
export const coerced = (v: Flat, sample: Flat): Flat | undefined => {
  if (isOfSort(sample, 'Any')) return scalar(boxed(v));
  if (shapeOf(v) !== shapeOf(sample)) return undefined;
  if (v.kind === 'scalar' || sample.kind === 'scalar') return v;
  const items = v.items.map((item, i) => coerced(item, sample.items[i] as Flat));
  return items.every((item) => item !== undefined) ? { ...v, items } : undefined;
};

/** Whether some TLA+ value has both layouts. The empty string is also the empty tuple. */
export const overlap = (a: Flat, b: Flat): boolean => {
  const shapes = [shapeOf(a), shapeOf(b)];
  if (shapes.includes('Any') || (shapes.includes('Str') && shapes.includes('tuple0'))) return true;
  if (shapes[0] !== shapes[1]) return false;
  return a.kind === 'scalar' || b.kind === 'scalar' || a.items.every((item, i) => overlap(item, b.items[i] as Flat));
};
