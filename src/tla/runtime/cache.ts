/** A cache of a bounded size, in which each hash has one slot. */
import { oldSpaceBytes } from '../../platform/heap.js';

export interface CacheLimits {
  /** A power of two. */
  readonly entriesMax: number;
  /** The most that the entries may weigh together, in 8-byte words. */
  readonly wordsMax: number;
}

/** Weights count shared parts again, so a cache usually holds a small fraction of its limit. */
const defaultLimits: CacheLimits = { entriesMax: 2 ** 16, wordsMax: Math.min(2 ** 25, oldSpaceBytes() / 8 / 16) };

/** Most specs need few slots, so a cache begins with this many. */
const entriesFirst = 256;

/** No entry may take more than this share of the words. */
const entryShareMax = 1 / 64;

/** An entry's `weight` must not change. Different keys may have one hash, so the caller must check what it finds. */
export class Cache<T extends { readonly weight: number }> {
  /** The sum of the entries' weights. */
  words = 0;
  readonly #limits: CacheLimits;
  #mask = -1;
  /** The hash and the weight for each slot, so that a miss touches no entry. */
  #numbers = new Int32Array(0);
  #entries: (T | undefined)[] = [];
  #additions = 0;
  /** The slot that is emptied next if the entries weigh too much. */
  #hand = 0;

  constructor(limits = defaultLimits) {
    this.#limits = limits;
    this.#resize(Math.min(entriesFirst, limits.entriesMax));
  }

  find(hash: number): T | undefined {
    const slot = hash & this.#mask;
    return this.#numbers[2 * slot] === hash ? this.#entries[slot] : undefined;
  }

  /** Replaces the entry in the slot of `hash`, and evicts others until all fit. */
  add(hash: number, entry: T): void {
    const { entriesMax, wordsMax } = this.#limits;
    if (entry.weight > entryShareMax * wordsMax) return;
    const { length } = this.#entries;
    if (length < entriesMax && ++this.#additions > length / 4) this.#resize(2 * length);
    this.#put(hash, entry);
    for (; this.words > wordsMax; this.#hand = (this.#hand + 1) & this.#mask) this.#put(this.#hand, undefined);
  }

  #put(hash: number, entry: T | undefined): void {
    const slot = hash & this.#mask;
    const weight = entry?.weight ?? 0;
    this.words += weight - (this.#numbers[2 * slot + 1] as number);
    this.#numbers[2 * slot] = hash;
    this.#numbers[2 * slot + 1] = weight;
    this.#entries[slot] = entry;
  }

  #resize(slots: number): void {
    const numbers = this.#numbers;
    const entries = this.#entries;
    this.words = 0;
    this.#mask = slots - 1;
    this.#numbers = new Int32Array(2 * slots);
    this.#entries = new Array<T | undefined>(slots).fill(undefined);
    for (const [slot, entry] of entries.entries())
      if (entry !== undefined) this.#put(numbers[2 * slot] as number, entry);
  }
}
