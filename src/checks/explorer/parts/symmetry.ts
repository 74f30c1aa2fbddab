/** Symmetry sets, as TLC has them for model values: names of which it does not matter which is which. */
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
 * A model's `canonical`, where the names within each set are interchangeable. A name is exchanged where it is a whole
 * text, as a value or as a key: it must mean nothing else, and nothing may depend on the order of names. Every
 * permutation is tried for every state, so sets are to be small. Throws where a name is given twice.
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
