/**
 * Finds the least of a state's permutations, for VIEW with SYMMETRY. The same parts recur in many states, so their
 * images are cached. Each variable narrows down the permutations that can give the least state, and most variables are
 * then permuted only once.
 */
import { heapBytesMax } from '../../checks/explorer/heap.js';
import type { State } from '../compiler/emitter.js';
import { compare } from '../values/compare.js';
import { asFunction } from '../values/expect.js';
import { hashA, hashB } from '../values/hash.js';
import { Atom, FunctionValue, itemsOf, SetValue, type Value } from '../values/value.js';
import type { Permutation } from './permuted-hashes.js';

/** The cache is emptied when it holds about this many 8-byte words. */
const cachedWordsMax = Math.min(2 ** 22, heapBytesMax() / 80);
const objectWords = 24;

/** A value and what is known of its images. A permutation is an index into the group, and 0 is the identity. */
interface Orbit {
  readonly value: Value;
  readonly hashA: number;
  readonly hashB: number;
  /** The elements of a set, or the values of a function. */
  readonly parts: readonly Orbit[];
  /** The domain of a function that is not a sequence. */
  readonly domain: Orbit | undefined;
  /** Whether it contains no model value that a permutation moves. */
  readonly isFixed: boolean;
  readonly images: (Value | undefined)[];
  /** For each image of a set: the index in `parts` from which each element comes. */
  readonly orders: (readonly number[] | undefined)[];
  /** The permutations that give the least image. */
  minimizers: readonly number[] | undefined;
}

export class Orbits {
  readonly #group: readonly Permutation[];
  readonly #slots: readonly number[];
  readonly #all: readonly number[];
  /** Values are identified by their 64-bit hashes, as states are. */
  readonly #cache = new Map<number, Orbit>();
  #cachedWords = 0;
  /** The last value of each variable. The successors of one state share most of theirs. */
  readonly #lastValues: Value[] = [];
  readonly #lastOrbits: Orbit[] = [];

  /** `group` starts with the identity. `slots` is the order in which the variables are compared. */
  constructor(group: readonly Permutation[], slots: readonly number[]) {
    this.#slots = slots;
    this.#group = group;
    this.#all = [...group.keys()];
  }

  /** The least of the permuted states, in TLC's order. */
  least(state: State): State {
    if (this.#cachedWords > cachedWordsMax) {
      this.#cache.clear();
      this.#cachedWords = 0;
    }
    let candidates = this.#all;
    for (let i = 0; i < this.#slots.length && candidates.length > 1; i++) {
      const orbit = this.#ofVariable(state, this.#slots[i] as number);
      candidates = candidates.length === this.#all.length ? this.#minimizers(orbit) : this.#narrowed(orbit, candidates);
    }
    if (candidates.includes(0)) return state;
    const permutation = candidates[0] as number;
    const least: Value[] = [];
    for (let i = 0; i < state.length; i++) least.push(this.#image(this.#ofVariable(state, i), permutation));
    return least;
  }

  #ofVariable(state: State, slot: number): Orbit {
    const value = state[slot] as Value;
    if (this.#lastValues[slot] !== value) {
      this.#lastOrbits[slot] = this.#of(value);
      this.#lastValues[slot] = value;
    }
    return this.#lastOrbits[slot] as Orbit;
  }

  #of(value: Value): Orbit {
    const a = hashA(value);
    const b = hashB(value);
    const known = this.#cache.get(a >> 1);
    if (known !== undefined && known.hashA === a && known.hashB === b) return known;
    let parts: readonly Orbit[] = [];
    let domain: Orbit | undefined;
    if (value instanceof SetValue) parts = itemsOf(value).map((item) => this.#of(item));
    else if (typeof value === 'object' && !(value instanceof Atom)) {
      const f = asFunction(value);
      parts = f.values.map((item) => this.#of(item));
      domain = f.isSequence ? undefined : this.#of(f.domain);
    }
    const isFixed =
      value instanceof Atom
        ? this.#group[0]?.has(value) !== true
        : domain?.isFixed !== false && parts.every((part) => part.isFixed);
    const orbit = { value, hashA: a, hashB: b, parts, domain, isFixed, images: [], orders: [], minimizers: undefined };
    this.#cache.set(a >> 1, orbit);
    this.#cachedWords += 2 * (objectWords + parts.length + this.#all.length);
    return orbit;
  }

  #minimizers(orbit: Orbit): readonly number[] {
    orbit.minimizers ??= this.#narrowed(orbit, this.#byFirstElement(orbit.domain ?? orbit));
    return orbit.minimizers;
  }

  /** The least image of a set, or of a function on it, starts with the least image that any element has. */
  #byFirstElement({ value, isFixed, parts }: Orbit): readonly number[] {
    if (isFixed || !(value instanceof SetValue)) return this.#all;
    let least: Value | undefined;
    let best = this.#all;
    for (const part of parts) {
      const minimizers = this.#minimizers(part);
      const image = this.#image(part, minimizers[0] as number);
      const order = least === undefined ? -1 : compare(image, least);
      if (order > 0) continue;
      least = image;
      // No permutation gives two elements the same image, so the lists are disjoint.
      best = order < 0 ? minimizers : [...best, ...minimizers];
    }
    return best;
  }

  /** Those of the `candidates` that give the least image. */
  #narrowed(orbit: Orbit, candidates: readonly number[]): readonly number[] {
    if (orbit.isFixed || candidates.length === 1) return candidates;
    let least: Value | undefined;
    let best: number[] = [];
    for (const permutation of candidates) {
      const image = this.#image(orbit, permutation);
      const order = least === undefined ? -1 : compare(image, least);
      if (order === 0) best.push(permutation);
      else if (order < 0) {
        least = image;
        best = [permutation];
      }
    }
    return best;
  }

  #image(orbit: Orbit, permutation: number): Value {
    if (orbit.isFixed || permutation === 0) return orbit.value;
    orbit.images[permutation] ??= this.#permuted(orbit, permutation);
    return orbit.images[permutation];
  }

  #permuted({ value, parts, domain, orders }: Orbit, permutation: number): Value {
    if (value instanceof Atom) return this.#group[permutation]?.get(value) ?? value;
    this.#cachedWords += 2 * (objectWords + parts.length);
    const items = parts.map((part) => this.#image(part, permutation));
    if (value instanceof SetValue) {
      const order = items.map((_, i) => i).sort((i, j) => compare(items[i] as Value, items[j] as Value));
      orders[permutation] = order;
      return new SetValue(order.map((i) => items[i] as Value));
    }
    const f = asFunction(value);
    if (domain === undefined || domain.isFixed) return new FunctionValue(f.domain, items, f.isSequence);
    const keys = this.#image(domain, permutation) as SetValue;
    const order = domain.orders[permutation] as readonly number[];
    return new FunctionValue(
      keys,
      order.map((i) => items[i] as Value),
      false,
    );
  }
}
