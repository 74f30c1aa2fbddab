/** Symmetry sets of interchangeable names, like TLC's for model values. */
import { OrderedMap } from '../../../protocol/maps/ordered-map.js';
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { kindOf } from '../../../protocol/values/kind.js';
import { multisetOf } from './multiset.js';
import { valueOrder } from './order.js';

type Names = readonly string[];

const permutationsOf = (names: Names): readonly Names[] =>
  names.length === 0
    ? [[]]
    : names.flatMap((first, i) => permutationsOf(names.toSpliced(i, 1)).map((rest) => [first, ...rest]));

const renamed = (part: unknown, names: ReadonlyMap<unknown, unknown>): unknown => {
  const all = <T>(items: Iterable<T>): T[] => Array.from(items, (item) => renamed(item, names) as T);
  const { kind, value } = kindOf(part);
  switch (kind) {
    case 'array':
      return all(value);
    case 'map':
      return value instanceof OrderedMap ? OrderedMap.of(all(value)) : PersistentMap.of(all(value));
    case 'object':
      return Array.isArray(value.multiset) && Object.keys(value).length === 1
        ? multisetOf(all(value.multiset))
        : Object.fromEntries(all(Object.entries(value)));
    default:
      return names.get(value) ?? value;
  }
};

/**
 * Builds a model's `canonical` from sets of interchangeable names. Every string value or key that equals a name is
 * permuted, so a name must have no other meaning, and nothing may depend on the order of names. Keep the sets small:
 * every permutation is tried for every state. Throws if a name appears twice.
 */
export const symmetrySets = (...sets: readonly Names[]): (<S>(state: S) => S) => {
  const names = sets.flat();
  const twice = names.find((name, i) => names.indexOf(name) < i);
  if (twice !== undefined) throw new Error(`"${twice}" appears twice in the symmetry sets: list it once`);
  const renamings = sets
    .map(permutationsOf)
    .reduce((heads, tails) => heads.flatMap((head) => tails.map((tail) => [...head, ...tail])), [[]])
    .map((others) => new Map(names.map((name, i) => [name, others[i]])));
  return <S>(state: S): S =>
    renamings.map((renaming) => renamed(state, renaming) as S).reduce((a, b) => (valueOrder(b, a) < 0 ? b : a));
};
