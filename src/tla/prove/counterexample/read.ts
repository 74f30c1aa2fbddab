/** Reads symbolic values in a model, as values of the model checker. */
import type { Atoms } from '../../values/atoms.js';
import { isSame } from '../../values/compare.js';
import { type Entry, functionOfEntries, sequenceOf } from '../../values/functions.js';
import { setOf } from '../../values/sets.js';
import type { Value } from '../../values/value.js';
import { conjuncts, type Expr, may, num, TRUE, variable } from '../logic/expr.js';
import { Refusal, TooLarge } from '../refusal.js';
import { formsOf } from '../symbolic/operations.js';
import { binder } from '../symbolic/supply.js';
import { keyAt, type Symbolic } from '../symbolic/value.js';
import type { Model } from './model.js';
import type { Assignment } from './universe.js';

/** How to read values. */
export interface Reading {
  readonly model: Model;
  readonly atoms: Atoms;
  /** The name of the model value `element`, as the value of `source`. */
  readonly nameOf: (source: Expr, element: Expr) => string;
}

/** Reads one value. Throws a `Refusal` if the value is unspecified or too large. */
export type Reader<T = Value> = (reading: Reading, assignment: Assignment) => T;

const lengthMax = 2000;

const unspecified = (): never => {
  throw new Refusal(
    'a variable may get an unspecified value; check function arguments, record fields, CHOOSE, CASE and divisors',
  );
};

const scalarReader = (expr: Expr, used: Expr[]): Reader => {
  used.push(expr);
  return ({ model, atoms, nameOf }, assignment) => {
    const element = model.evaluator.expand(expr, assignment);
    const { sort, value = unspecified() } = model.universe.unboxed.get(element) ?? element;
    if (sort === 'Any') return atoms.modelValue(nameOf(expr, element));
    return typeof value === 'string' ? atoms.string(value) : value;
  };
};

const intervalReader = <T>(
  bounds: readonly Expr[],
  used: Expr[],
  readerAt: (index: Expr) => Reader<T>,
): Reader<T[]> => {
  const index = variable('Int');
  const [item, ends] = [readerAt(index), bounds.map((bound) => scalarReader(bound, used))];
  return (reading, assignment) => {
    const [low, high] = ends.map((end) => end(reading, assignment)) as [number, number];
    if (high - low > lengthMax) throw new TooLarge();
    return Array.from({ length: high - low + 1 }, (_, i) =>
      item(reading, new Map(assignment).set(index, num(low + i))),
    );
  };
};

const elementsReader = <T>(set: Symbolic, used: Expr[], readerFor: (element: Symbolic) => Reader<T>): Reader<T[]> => {
  if (set.kind === 'set' && set.interval !== undefined)
    return intervalReader(set.interval, used, (expr) => readerFor({ kind: 'scalar', expr }));
  const supply = binder();
  const forms = formsOf(set, supply).map(([guard, element]) => {
    const from = used.push(may(guard)) - 1;
    const item = readerFor(element);
    const variables = supply.variables().filter((v) => used.slice(from).some(({ free }) => free.has(v)));
    return { parts: conjuncts(may(guard)), item, variables };
  });
  return (reading, assignment) => {
    const items: T[] = [];
    for (const { parts, item, variables } of forms)
      reading.model.evaluator.search(variables, parts, assignment, (inner) => items.push(item(reading, inner)));
    return items;
  };
};

const entryReader = (key: Symbolic, value: Symbolic, used: Expr[]): Reader<Entry> => {
  const [readKey, readValue] = [readerOf(key, used), readerOf(value, used)];
  return (...at) => [readKey(...at), readValue(...at)];
};

/** The reader of a value. It adds the expressions that it will evaluate to `used`. */
export const readerOf = (v: Symbolic, used: Expr[]): Reader => {
  switch (v.kind) {
    case 'scalar':
      return scalarReader(may(v.expr), used);
    case 'cases': {
      used.push(...v.cases.map(([guard]) => guard));
      const arms = v.cases.map(([guard, x]) => ({ guard, read: readerOf(x, used) }));
      return (reading, assignment) => {
        const arm = arms.find(({ guard }) => reading.model.evaluator.expand(guard, assignment) === TRUE);
        return arm === undefined ? unspecified() : arm.read(reading, assignment);
      };
    }
    case 'struct': {
      const entries = v.items.map((item, i) => entryReader(keyAt(v, i), item, used));
      return (...at) => functionOfEntries(entries.map((entry) => entry(...at)));
    }
    case 'sequence': {
      const items = intervalReader([num(1), v.length], used, (index) => readerOf(v.at(index), used));
      return (...at) => sequenceOf(items(...at));
    }
    case 'set': {
      const elements = elementsReader(v, used, (element) => readerOf(element, used));
      return (...at) => setOf(elements(...at));
    }
    default: {
      const entries = elementsReader(v.domain, used, (key) => entryReader(key, v.at(key), used));
      const isFirst = ([key]: Entry, i: number, all: Entry[]): boolean => all.findIndex(([k]) => isSame(k, key)) === i;
      return (...at) => functionOfEntries(entries(...at).filter(isFirst));
    }
  }
};
