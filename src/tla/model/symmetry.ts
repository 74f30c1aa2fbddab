/** Symmetry reduction: of all states that differ by a permutation of model values, the least stands for the rest. */
import type { State } from '../compiler/emitter.js';
import { compare } from '../values/compare.js';
import { asFunction, elementsOf, mismatch } from '../values/expect.js';
import { entriesOf, functionOfEntries } from '../values/functions.js';
import { hashA, hashB, keyAt, mixA, mixB } from '../values/hash.js';
import { setOf } from '../values/sets.js';
import { Atom, FunctionValue, itemsOf, SetValue, type Value } from '../values/value.js';

type Permutation = ReadonlyMap<Value, Value>;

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

/** A hash of `permuted(value, permutation)` that does not build the value. `mix` selects one of two independent hashes. */
const permutedHash = (value: Value, permutation: Permutation, mix: (word: number) => number): number => {
  if (typeof value !== 'object' || value instanceof Atom) {
    const image = value instanceof Atom && value.isModelValue ? (permutation.get(value) ?? value) : value;
    return mix === mixA ? hashA(image) : hashB(image);
  }
  let sum = 1;
  if (value instanceof SetValue) {
    for (const item of itemsOf(value)) sum = (sum + mix((permutedHash(item, permutation, mix) + 2) | 0)) | 0;
    return sum;
  }
  const f = asFunction(value);
  for (let i = 0; i < f.values.length; i++) {
    const key = Math.imul(permutedHash(keyAt(f, i), permutation, mix), 0x9e3779b1);
    sum = (sum + mix((key + permutedHash(f.values[i] as Value, permutation, mix)) | 0)) | 0;
  }
  return ~sum;
};

/** The candidates that give `value` its least hash. */
const leastFor = (
  value: Value,
  candidates: readonly Permutation[],
  mix: (word: number) => number,
): readonly Permutation[] => {
  if (candidates.length === 1 || typeof value !== 'object') return candidates;
  let best: Permutation[] = [];
  let least = Number.POSITIVE_INFINITY;
  for (const permutation of candidates) {
    const hash = permutedHash(value, permutation, mix);
    if (hash < least) best = [];
    least = Math.min(least, hash);
    if (hash === least) best.push(permutation);
  }
  return best;
};

/** Orders states by their hashes. Sets tend to be large, so they are hashed last, when few candidates are left. */
const leastByHash = (group: readonly Permutation[], state: State): State => {
  let candidates = group;
  for (const mix of [mixA, mixB]) {
    for (const value of state) if (!(value instanceof SetValue)) candidates = leastFor(value, candidates, mix);
    for (const value of state) if (value instanceof SetValue) candidates = leastFor(value, candidates, mix);
  }
  return candidates[0] === group[0] ? state : permutedList(state, candidates[0] as Permutation);
};

/** Orders states as TLC does. */
const leastByValue = (group: readonly Permutation[], state: State): State => {
  let least = state;
  for (const permutation of group) {
    let order = 0;
    for (let i = 0; order === 0 && i < state.length; i++)
      order = compare(permuted(state[i] as Value, permutation), least[i] as Value);
    if (order < 0) least = permutedList(state, permutation);
  }
  return least;
};

/**
 * Maps a state to the one that stands for it. Throws a `ValueError` unless `symmetry` is a set of permutations. A VIEW
 * is applied to that state, and then the number of states depends on the order, so it must be TLC's.
 */
export const canonicalForm = (symmetry: Value, hasView: boolean): ((state: State) => State) => {
  const group = groupOf(elementsOf(symmetry).map(permutationOf));
  return (state) => (hasView ? leastByValue(group, state) : leastByHash(group, state));
};
