/** The permutation group of a SYMMETRY set, and its action on states. */
import type { State } from '../compiler/emitter.js';
import { compare } from '../values/compare.js';
import { asFunction, elementsOf, mismatch } from '../values/expect.js';
import { entriesOf, functionOfEntries } from '../values/functions.js';

import { setOf } from '../values/sets.js';
import { Atom, FunctionValue, itemsOf, SetValue, type Value } from '../values/value.js';

import type { Permutation } from './permuted-hashes.js';

const permutationOf = (value: Value): Permutation => {
  const permutation = new Map(entriesOf(asFunction(value)));
  const images = [...permutation.values()];
  const isModelValue = (image: Value): boolean => image instanceof Atom && image.isModelValue && permutation.has(image);
  return images.every(isModelValue) && new Set(images).size === images.length
    ? permutation
    : mismatch(value, 'a permutation of model values');
};

/** The group that `generators` generate, starting with the identity. */
const groupOf = (generators: readonly Permutation[]): Permutation[] => {
  const points = [...new Set(generators.flatMap((generator) => [...generator.keys()]))];
  const keyOf = (images: readonly Value[]): string => images.map((image) => (image as Atom).rank).join();
  const group = new Map([[keyOf(points), points]]);
  const used: Permutation[] = [];
  for (const generator of generators) {
    // `Permutations(S)` lists a whole group, of which a few elements generate the rest.
    if (group.has(keyOf(points.map((point) => generator.get(point) ?? point)))) continue;
    used.push(generator);
    for (const images of group.values()) {
      for (const step of used) {
        const product = images.map((image) => step.get(image) ?? image);
        if (!group.has(keyOf(product))) group.set(keyOf(product), product);
      }
    }
  }
  return [...group.values()].map((images) => new Map(points.map((point, i) => [point, images[i] as Value])));
};

/** `items` itself if the permutation changes none of them. */
const permutedList = (items: readonly Value[], permutation: Permutation): readonly Value[] => {
  let changed: Value[] | undefined;
  for (let i = 0; i < items.length; i++) {
    const item = permuted(items[i] as Value, permutation);
    if (item === items[i]) continue;
    changed ??= items.slice();
    changed[i] = item;
  }
  return changed ?? items;
};

const permuted = (value: Value, permutation: Permutation): Value => {
  if (typeof value !== 'object') return value;
  if (value instanceof Atom) return value.isModelValue ? (permutation.get(value) ?? value) : value;
  if (value instanceof SetValue) {
    const items = permutedList(itemsOf(value), permutation);
    return items === value.items ? value : setOf(items as Value[]);
  }
  const f = asFunction(value);
  const values = permutedList(f.values, permutation);
  const keys = f.isSequence ? f.domain.items : permutedList(itemsOf(f.domain), permutation);
  if (keys !== f.domain.items) return functionOfEntries(values.map((item, i) => [keys?.[i] as Value, item]));
  return values === f.values ? f : new FunctionValue(f.domain, values, f.isSequence);
};

/** The least of the permuted states, in TLC's order. */
export const leastPermuted = (group: readonly Permutation[], state: State): State => {
  let least = state;
  for (const permutation of group) {
    let order = 0;
    for (let i = 0; order === 0 && i < state.length; i++)
      order = compare(permuted(state[i] as Value, permutation), least[i] as Value);
    if (order < 0) least = permutedList(state, permutation);
  }
  return least;
};

/** The group that a SYMMETRY set generates. Throws a `ValueError` unless it is a set of permutations. */
export const symmetryGroup = (symmetry: Value): Permutation[] => groupOf(elementsOf(symmetry).map(permutationOf));
