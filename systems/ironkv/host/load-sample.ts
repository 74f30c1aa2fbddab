/**
 * Measures a host's load from its request count per period and a uniform sample of the keys (Vitter, Random Sampling
 * with a Reservoir, 1985). One sample serves all ranges, however moves split and merge them. Loads are exact up to
 * `sampleMax` requests per period, and estimates beyond that.
 */
import { defaultSizes } from '../shared/sizes.js';
import { lowerBound } from './ordered-table.js';

/** The approximate number of parts into which a host's load is cut. */
const partsWanted = 16;

/** The smallest target size of a part, in sampled requests. Fewer would be statistically meaningless. */
const partKeysMin = 8;

/** A split point above a range's lower bound, with the number of the range's requests for keys below it. */
export interface TextCut {
  readonly key: string;
  readonly below: number;
}

/** A range's load in the last full period. */
export interface RangeLoad {
  readonly requests: number;
  /** Ascending. Each interval has at most 1/16 of the host's sample (or 8 requests), or a single hotter key. */
  readonly cuts: readonly TextCut[];
}

/** Counts and samples requests in fixed periods, each of which starts at a multiple of `periodMs`. */
export class LoadSample {
  /** Requests since the host started. */
  total = 0;
  readonly #periodMs: number;
  readonly #sampleMax: number;
  #period = 0;
  #requests = 0;
  #keys: string[] = [];
  #lastRequests = 0;
  /** The keys sampled in the last full period. They are sorted on first use, which sets `#sorted`. */
  #lastKeys: string[] = [];
  #sorted = true;
  // Seeded, because a host must be a deterministic function of its inputs.
  #random = 1;

  constructor(periodMs: number, { sampleMax }: { readonly sampleMax: number } = defaultSizes) {
    this.#periodMs = periodMs;
    this.#sampleMax = sampleMax;
  }

  /** Moves on to the period of `now`. */
  begin(now: number): void {
    const period = Math.floor(now / this.#periodMs);
    if (period === this.#period) return;
    const follows = period === this.#period + 1;
    this.#lastRequests = follows ? this.#requests : 0;
    this.#lastKeys = follows ? this.#keys : [];
    this.#sorted = false;
    this.#period = period;
    this.#requests = 0;
    this.#keys = [];
  }

  /** Counts a request for the key with text `key`. */
  count(key: string): void {
    this.total++;
    this.#requests++;
    if (this.#keys.length < this.#sampleMax) {
      this.#keys.push(key);
      return;
    }
    this.#random = (Math.imul(this.#random, 1_664_525) + 1_013_904_223) >>> 0;
    const at = Math.floor((this.#random / 2 ** 32) * this.#requests);
    if (at < this.#sampleMax) this.#keys[at] = key;
  }

  /** The load of `[lo, hi)`, unbounded if `hi` is null. */
  of(lo: string, hi: string | null): RangeLoad {
    if (!this.#sorted) this.#lastKeys.sort(compareTexts);
    this.#sorted = true;
    const keys = this.#lastKeys;
    const from = lowerBound(keys, lo);
    const to = hi === null ? keys.length : lowerBound(keys, hi);
    const requestsIn = (count: number): number =>
      keys.length === 0 ? 0 : Math.round((this.#lastRequests * count) / keys.length);
    const cuts = this.#cuts(from, to).map((at) => ({ key: keys[at] as string, below: requestsIn(at - from) }));
    return { requests: requestsIn(to - from), cuts };
  }

  /**
   * The positions at which to cut the sampled keys `[from, to)`, each the first occurrence of a key. A hot key gets its
   * own part. Two adjacent parts together exceed `part`, so a host has at most `2 * partsWanted` cuts in total.
   */
  #cuts(from: number, to: number): readonly number[] {
    const keys = this.#lastKeys;
    const part = Math.max(partKeysMin, Math.ceil(keys.length / partsWanted));
    const cuts: number[] = [];
    let start = from;
    while (start + part < to) {
      const key = keys[start + part] as string;
      const before = lowerBound(keys, key);
      // A key's immediate successor is the key followed by a zero byte.
      start = before > start ? before : lowerBound(keys, `${key}\0`);
      if (start >= to) break;
      cuts.push(start);
    }
    return cuts;
  }
}

const compareTexts = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
