/** Two values have the same unit if the code copies one into the other, or compares them. Lemmas relate only those. */
import * as T from '../logic/terms.js';

const parents = new WeakMap<object, object>();

const rootOf = (unit: object): object => {
  const parent = parents.get(unit);
  return parent === undefined ? unit : rootOf(parent);
};

export const areRelated = (a: object, b: object): boolean => rootOf(a) === rootOf(b);

export const relate = (...[first, ...others]: readonly object[]): void => {
  for (const unit of others) if (first && !areRelated(unit, first)) parents.set(rootOf(unit), rootOf(first));
};

/** `keys` has the unit of each variable in scope. */
export const unitsOf = (term: T.Term, keys: readonly (object | undefined)[] = []): readonly object[] => {
  const of = (parts: readonly T.Term[]): readonly object[] => parts.flatMap((part) => unitsOf(part, keys));
  if (term.op === 'var') return [keys[term.level] ?? []].flat();
  // A function that all proofs share would connect their units.
  if (term.op === 'app' && term.fn.text) return term.fn.text.gives === 'string' ? of(term.args) : [];
  if (term.op === 'app') return [term.fn.unit ?? term.fn];
  if (term.op === 'pick')
    return T.isBinder(T.arg(term, 0)) ? [T.tableOf(T.arg(term, 0) as T.Binder).keyUnit ?? []].flat() : [];
  if (!T.isBinder(term)) return of(term.op === 'ite' ? term.args.slice(1) : term.args);
  const inBody = of([T.arg(term, 1)]);
  return inBody.length > 0 ? inBody : [T.tableOf(term).unit ?? []].flat();
};

/** Relates what `formula` compares, and each key with its map. */
export const relateIn = (
  formula: T.Term,
  keys: readonly (object | undefined)[] = [],
  seen: Set<T.Term> = new Set(),
): void => {
  if (seen.has(formula)) return;
  seen.add(formula);
  if (formula.op === 'le' || formula.op === 'eq') relate(...unitsOf(T.arg(formula, 0), keys));
  if (formula.op === 'app' && formula.fn.keyUnit)
    relate(formula.fn.keyUnit, ...unitsOf(formula.args.at(-1) as T.Term, keys));
  const inner = T.isBinder(formula) ? Object.assign([...keys], { [formula.level]: T.tableOf(formula).keyUnit }) : keys;
  for (const part of formula.args) relateIn(part, inner, seen);
};
