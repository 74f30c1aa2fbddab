/** A client's cache of range owners. Newer information replaces older. */

interface Range {
  readonly lo: string;
  /** Null means unbounded. */
  readonly hi: string | null;
  readonly host: number;
}

/** The maximum number of cached ranges. A full cache is cleared and refilled on demand. */
const rangesMax = 32_768;

/** A partial map from key texts (`textOfKey`) to the hosts' numbers in the client's `HostDirectory`. */
export class RangeCache {
  /** Ascending, without overlap. */
  #ranges: Range[] = [];

  /** The number of cached ranges. */
  get size(): number {
    return this.#ranges.length;
  }

  /** The presumed owner of `key`, or `undefined` if none is cached. */
  hostOf(key: string): number | undefined {
    const range = this.#ranges[this.#firstAbove(key) - 1];
    return range !== undefined && (range.hi === null || key < range.hi) ? range.host : undefined;
  }

  /** Records `host` as the owner of `[lo, hi)`. Ignores an empty range. */
  learn(lo: string, hi: string | null, host: number): void {
    if (hi !== null && lo >= hi) return;
    const from = this.#firstReaching(lo);
    let to = from;
    while (to < this.#ranges.length && (hi === null || (this.#ranges[to] as Range).lo < hi)) to++;
    const replaced: Range[] = [];
    const first = this.#ranges[from];
    const last = this.#ranges[to - 1];
    if (from < to && first !== undefined && first.lo < lo) replaced.push({ ...first, hi: lo });
    replaced.push({ lo, hi, host });
    if (from < to && last !== undefined && hi !== null && (last.hi === null || last.hi > hi)) {
      replaced.push({ ...last, lo: hi });
    }
    if (this.#ranges.length + replaced.length > rangesMax) this.#ranges = [{ lo, hi, host }];
    else this.#ranges.splice(from, to - from, ...replaced);
  }

  /** Records `host` as the owner of the cached range, or the gap between ranges, that contains `key`. */
  learnAround(key: string, host: number): void {
    const above = this.#firstAbove(key);
    const before = this.#ranges[above - 1];
    if (before !== undefined && this.hostOf(key) !== undefined) this.learn(before.lo, before.hi, host);
    else this.learn(before?.hi ?? '', this.#ranges[above]?.lo ?? null, host);
  }

  /** The position of the first range that begins above `key`. */
  #firstAbove(key: string): number {
    let from = 0;
    let to = this.#ranges.length;
    while (from < to) {
      const middle = (from + to) >>> 1;
      if ((this.#ranges[middle] as Range).lo <= key) from = middle + 1;
      else to = middle;
    }
    return from;
  }

  /** The position of the first range with keys at or above `key`. */
  #firstReaching(key: string): number {
    const above = this.#firstAbove(key);
    const before = this.#ranges[above - 1];
    return before !== undefined && (before.hi === null || before.hi > key) ? above - 1 : above;
  }
}
