/**
 * The hashes that a value would have under every permutation of a group, computed without building the permuted values.
 * The same parts recur in many states, so their hashes are cached.
 */
import { heapBytesMax } from '../../checks/explorer/heap.js';
import { asFunction } from '../values/expect.js';
import { hashA, hashB, keyAt, mixA, mixB } from '../values/hash.js';
import { Atom, itemsOf, SetValue, type Value } from '../values/value.js';

export type Permutation = ReadonlyMap<Value, Value>;

/** The cache is emptied when it holds this many 32-bit words, counting each entry's overhead. */
const cachedWordsMax = Math.min(2 ** 24, heapBytesMax() / 64);
const entryWords = 64;

export class PermutedHashes {
  readonly #group: readonly Permutation[];
  /** By the first lane of the value's own hash. `words` has two lanes per permutation. */
  readonly #cache = new Map<number, { readonly hashB: number; readonly words: readonly number[] }>();
  readonly #sums: Int32Array;

  constructor(group: readonly Permutation[]) {
    this.#group = group;
    this.#sums = new Int32Array(2 * group.length);
  }

  /** Writes into `result` a fingerprint of the list that no permutation changes: the sum over its distinct images. */
  fingerprint(values: readonly Value[], result: Int32Array): void {
    const sums = this.#sums;
    for (let i = 0; i < sums.length; i++) sums[i] = 0;
    for (const value of values) {
      const words = this.#of(value);
      // Without mixing after each value the hash would be a polynomial, in which certain changes cancel in both lanes.
      for (let i = 0; i < sums.length; i += 2) {
        sums[i] = mixA((Math.imul(sums[i] as number, 0x9e3779b1) + (words[i] as number)) | 0);
        sums[i + 1] = mixB((Math.imul(sums[i + 1] as number, 0x27d4eb2f) + (words[i + 1] as number)) | 0);
      }
    }
    let a = 0;
    let b = 0;
    let repeats = 0;
    for (let i = 0; i < sums.length; i += 2) {
      a += sums[i] as number;
      b += sums[i + 1] as number;
      if (sums[i] === sums[0] && sums[i + 1] === sums[1]) repeats++;
    }
    // Every image occurs equally often. An even factor would clear the low bits of a symmetric state's fingerprint.
    result[0] = a / repeats;
    result[1] = b / repeats;
  }

  #of(value: Value): readonly number[] {
    const known = this.#cache.get(hashA(value));
    if (known?.hashB === hashB(value)) return known.words;
    const words = this.#compute(value);
    if (this.#cache.size * (words.length + entryWords) >= cachedWordsMax) this.#cache.clear();
    this.#cache.set(hashA(value), { hashB: hashB(value), words });
    return words;
  }

  #compute(value: Value): readonly number[] {
    if (typeof value !== 'object' || value instanceof Atom)
      return this.#group
        .map((permutation) => permutation.get(value) ?? value)
        .flatMap((image) => [hashA(image), hashB(image)]);
    const sums = new Array<number>(this.#sums.length).fill(0);
    const add = (key: readonly number[], item: readonly number[]): void => {
      for (let i = 0; i < sums.length; i += 2) {
        sums[i] = ((sums[i] as number) + mixA((Math.imul(key[i] as number, 0x9e3779b1) + (item[i] as number)) | 0)) | 0;
        sums[i + 1] =
          ((sums[i + 1] as number) +
            mixB((Math.imul(key[i + 1] as number, 0x27d4eb2f) + (item[i + 1] as number)) | 0)) |
          0;
      }
    };
    // A set is hashed as a function to a constant. The last term tells the two kinds apart.
    if (value instanceof SetValue) for (const item of itemsOf(value)) add(this.#of(item), this.#of(true));
    else
      for (const [i, item] of asFunction(value).values.entries())
        add(this.#of(keyAt(asFunction(value), i)), this.#of(item));
    const kind = value instanceof SetValue ? 0x3f84d5b5 : 0x2ffd72db;
    for (let i = 0; i < sums.length; i++) sums[i] = ((sums[i] as number) + kind) | 0;
    return sums;
  }
}
