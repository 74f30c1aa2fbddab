/**
 * What VIEW and SYMMETRY can hide from an invariant. An invariant that provably has one value in all merged states is
 * checked once per key. Any other is checked on every generated state, which costs several times as much.
 */
import { bags } from '../library/bags.js';
import { collectionModules } from '../library/community-collections.js';
import { coreModules, coreOperators } from '../library/core.js';
import type { Native } from '../library/native.js';
import { sequences } from '../library/sequences.js';
import { tlcModules } from '../library/tlc.js';
import { dependenciesOf, termsUsedBy } from '../modules/dependencies.js';
import { levels } from '../modules/facts.js';
import { type Term, type Variable, variableDeclaredBy } from '../modules/terms.js';
import { isSame } from '../values/compare.js';
import { asFunction } from '../values/expect.js';
import { entriesOf, functionOfEntries } from '../values/functions.js';
import { setOf } from '../values/sets.js';
import { Atom, itemsOf, SetValue, type Value } from '../values/value.js';
import type { Behavior } from './behavior.js';
import type { Permutation } from './permuted-hashes.js';
import { type Spec, termNamed } from './spec.js';
import { symmetryGroup } from './symmetry.js';
import { constantAs } from './temporal.js';

/** The VIEW and the SYMMETRY group of a search. */
export interface Merging {
  readonly view: Term | undefined;
  /** It is empty, or starts with the identity. */
  readonly group: readonly Permutation[];
}

/** Throws a `TlaError`. */
export const mergingOf = (spec: Spec): Merging => {
  const [symmetry] = spec.config.sections.SYMMETRY;
  const [view] = spec.config.sections.VIEW;
  const group =
    symmetry === undefined || spec.isWalked
      ? []
      : constantAs(spec, termNamed(spec, symmetry, levels.constant), symmetryGroup);
  return { group, view: view && termNamed(spec, view, levels.state) };
};

/** The variables whose whole values are parts of the view's value. */
const variablesShownBy = (term: Term): Variable[] => {
  if (term.kind === 'tuple' || term.kind === 'record') return term.args.flatMap(variablesShownBy);
  if (term.kind !== 'call' || term.args.length > 0) return [];
  const variable = variableDeclaredBy(term.operator);
  if (term.operator.body !== undefined) return variablesShownBy(term.operator.body);
  return variable === undefined ? [] : [variable];
};

const readsOnly = (term: Term, shown: readonly Variable[]): boolean => {
  const variable = term.kind === 'call' && term.operator.body === undefined && variableDeclaredBy(term.operator);
  return variable === false || variable === undefined || shown.includes(variable);
};

/** The built-in operators whose results follow a permutation of their arguments. Folds and `SetToSeq` do not. */
const symmetricNatives: ReadonlySet<Native | undefined> = new Set([
  ...[coreOperators, bags.natives, sequences.natives].flatMap((table) => Object.values(table ?? {})),
  ...Object.values(coreModules).flatMap(({ natives }) => Object.values(natives ?? {})),
  ...[':>', '@@', 'Permutations'].map((name) => tlcModules.TLC?.natives?.[name]),
  ...['Max', 'Min', 'kSubset'].map((name) => collectionModules.FiniteSetsExt?.natives?.[name]),
  collectionModules.Functions?.natives?.Range,
]);

const permuted = (value: Value, permutation: Permutation): Value => {
  if (typeof value !== 'object' || value instanceof Atom) return permutation.get(value) ?? value;
  if (value instanceof SetValue) return setOf(itemsOf(value).map((item) => permuted(item, permutation)));
  const entries = entriesOf(asFunction(value));
  return functionOfEntries(entries.map(([key, item]) => [permuted(key, permutation), permuted(item, permutation)]));
};

/** The value of a literal, or of a set of literals such as `{{a, b}, {b, c}, {a, c}}`. */
const literalOf = (term: Term): Value | undefined => {
  if (term.kind === 'value') return term.value;
  if (term.kind === 'call' && term.operator.declares === 'constant' && term.operator.body?.kind === 'value')
    return term.operator.body.value;
  if (term.kind !== 'set') return undefined;
  const items = term.args.map(literalOf);
  return items.every((item) => item !== undefined) ? setOf(items) : undefined;
};

/** Whether the predicate names no single member of a symmetry set, and does not depend on their order. */
const isSymmetric = (predicate: Term, group: readonly Permutation[]): boolean => {
  const terms = new Set([predicate]);
  for (const term of terms) {
    const literal = literalOf(term);
    if (literal !== undefined) {
      if (!group.every((permutation) => isSame(literal, permuted(literal, permutation)))) return false;
      continue;
    }
    if (term.kind === 'binder' && term.form === 'choose') return false;
    for (const arg of term.args) terms.add(arg);
    if (term.kind !== 'call') continue;
    if (term.operator.body !== undefined) terms.add(term.operator.body);
    else if (term.operator.native !== undefined && !symmetricNatives.has(term.operator.native)) return false;
  }
  return true;
};

/** Whether the state predicate may be true in one state, and false in another that counts as the same. */
export const isFinerThanKey = (predicate: Term, { view, group }: Merging): boolean => {
  // The level and the registers describe the search, in which a merged state does not occur.
  const dependencies = dependenciesOf([predicate]);
  if (dependencies.has('level') || dependencies.has('search')) return false;
  const shown = view === undefined ? undefined : variablesShownBy(view);
  if (shown !== undefined && ![...termsUsedBy([predicate])].every((term) => readsOnly(term, shown))) return true;
  return group.length > 1 && !isSymmetric(predicate, group);
};

/**
 * Whether another order of the search may give another verdict, counts or output. Only the first of the merged states
 * is expanded, so neither a step nor a property may tell them apart. Each thread would also print for itself.
 */
export const dependsOnOrder = (spec: Spec, { init, next }: Behavior, { view, group }: Merging): boolean => {
  const { CONSTRAINT, ACTION_CONSTRAINT, INVARIANT, PROPERTY } = spec.config.sections;
  const names = [...CONSTRAINT, ...ACTION_CONSTRAINT, ...INVARIANT, ...PROPERTY];
  const terms = [next, ...names.map((name) => termNamed(spec, name, levels.temporal))];
  const prints = [...termsUsedBy([init, ...terms])].some(
    (term) => term.kind === 'call' && term.operator.native?.isImpure === true,
  );
  return prints || view !== undefined || (group.length > 1 && !terms.every((term) => isSymmetric(term, group)));
};
