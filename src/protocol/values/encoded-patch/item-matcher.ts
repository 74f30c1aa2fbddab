/** Finds the items of an array in its earlier version, by identity. */
import { isLarge, isObject } from './instructions.js';

/** `length` items from index `at` on, which the earlier array has from `from` on. */
export interface Run {
  readonly at: number;
  readonly from: number;
  readonly length: number;
}

/** Small primitives recur by chance, so only this many in a row show where a stretch has moved. */
const anchorLength = 16;

/** A shorter run of small primitives costs less to repeat. */
const smallRunMin = 4;

/** This many positions after the last run are searched for each item, which is enough after a `filter`. */
const nearbyMax = 16;

/** The comparisons that linear searches may make, for each earlier item. After that, an index costs less. */
const comparisonsPerItem = 4;

/** Gives out each object of the earlier array at most once, or the result would have one object in two places. */
export class ItemMatcher {
  readonly #source: readonly unknown[];
  readonly #wanted: readonly unknown[];
  readonly #isTaken: Uint8Array;
  #comparisonsLeft: number;
  #positions: Map<unknown, number> | undefined;

  constructor(source: readonly unknown[], wanted: readonly unknown[]) {
    this.#source = source;
    this.#wanted = wanted;
    this.#isTaken = new Uint8Array(source.length);
    this.#comparisonsLeft = comparisonsPerItem * source.length;
  }

  /** Takes the runs of identical items, in ascending order of `at`. */
  takeRuns(): readonly Run[] {
    const source = this.#source;
    const wanted = this.#wanted;
    const runs: Run[] = [];
    const take = (run: Run): Run => {
      this.#isTaken.fill(1, run.from, run.from + run.length);
      return run;
    };
    const shorter = Math.min(source.length, wanted.length);
    const prefix = this.#runLength(0, 0, shorter);
    if (prefix > 0) runs.push(take({ at: 0, from: 0, length: prefix }));
    let suffix = 0;
    while (prefix + suffix < shorter && Object.is(source.at(-1 - suffix), wanted.at(-1 - suffix))) suffix++;
    const last = take({ at: wanted.length - suffix, from: source.length - suffix, length: suffix });
    // After a mere insertion, no item is left to find.
    const end = prefix + suffix === source.length ? prefix : last.at;
    for (let at = prefix, next = prefix, shift = 0; at < end;) {
      const from = this.#find(at, end, at + shift, next);
      const length = from < 0 ? 0 : this.#runLength(from, at, end - at);
      if (length >= smallRunMin || (length > 0 && wanted.slice(at, at + length).some(isLarge))) {
        runs.push(take({ at, from, length }));
        shift = from - at;
        next = from + length;
        at += length;
      } else at++;
    }
    if (suffix > 0) runs.push(last);
    return runs;
  }

  /** Takes the earlier item at `position`, if it exists and is still free. */
  take(position: number): boolean {
    if (this.#isTaken[position] !== 0) return false;
    this.#isTaken[position] = 1;
    return true;
  }

  #runLength(from: number, at: number, lengthMax: number): number {
    const source = this.#source;
    const wanted = this.#wanted;
    const isTaken = this.#isTaken;
    const end = Math.min(lengthMax, source.length - from);
    let length = 0;
    for (; length < end; length++) {
      const item = source[from + length];
      if (!Object.is(item, wanted[at + length]) || (isTaken[from + length] === 1 && isObject(item))) break;
    }
    return length;
  }

  /** Where the item `at` probably was, or -1. `aligned` is its position if unmoved; `next` follows the last run. */
  #find(at: number, end: number, aligned: number, next: number): number {
    const source = this.#source;
    const item = this.#wanted[at];
    const needed = isLarge(item) ? 1 : Math.min(anchorLength, end - at);
    const fits = (from: number): boolean =>
      Object.is(source[from], item) && this.#runLength(from, at, needed) === needed;
    if (fits(aligned)) return aligned;
    for (let from = next; from < next + nearbyMax; from++) if (fits(from)) return from;
    // An item that is followed by unmoved ones has been replaced. A small one is not worth a search.
    if (needed > 1 && this.#runLength(aligned + 1, at + 1, smallRunMin) === smallRunMin) return -1;
    if (this.#comparisonsLeft > 0) {
      for (let count = 0; count < source.length; count++) {
        const from = (next + count) % source.length;
        if (!fits(from)) continue;
        this.#comparisonsLeft -= count;
        return from;
      }
      this.#comparisonsLeft -= source.length;
      return aligned;
    }
    if (this.#positions === undefined) {
      this.#positions = new Map();
      for (let from = source.length - 1; from >= 0; from--) this.#positions.set(source[from], from);
    }
    const first = this.#positions.get(item) ?? -1;
    return first >= 0 && this.#runLength(first, at, needed) > this.#runLength(aligned, at, needed) ? first : aligned;
  }
}
