/**
 * A host's table: values by key text, in key order. Entries are stored in sorted chunks, the leaves of a two-level
 * B-tree (Bayer and McCreight, 1972). There is no hash index, because resizing one stalls the host for 200 ms at a
 * million keys.
 *
 * A lookup takes two binary searches. An insertion or deletion shifts one chunk, and rarely the list of chunks. A scan
 * is linear in its results.
 */

import { entryBytes } from '../../../src/key-value/quota.js';
import { defaultSizes, type Sizes } from '../shared/sizes.js';

interface Chunk {
  /** Ascending. Only the single chunk of an empty table is empty. */
  readonly keys: string[];
  readonly values: Uint8Array[];
  /** The total size of the keys and values. */
  bytes: number;
  /** The total size of the keys. */
  keyBytes: number;
}

/** A range's number of keys, and the total size of its keys and values. */
export interface Weight {
  readonly keys: number;
  readonly bytes: number;
}

/** The first position of ascending `texts` whose text is not below `text`. */
export const lowerBound = (texts: readonly string[], text: string): number => {
  let low = 0;
  let high = texts.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((texts[middle] as string) < text) low = middle + 1;
    else high = middle;
  }
  return low;
};

/** The last position of ascending `texts` whose text is at or below `text`, or -1 if there is none. */
export const floorPosition = (texts: readonly string[], text: string): number => {
  let low = 0;
  let high = texts.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((texts[middle] as string) <= text) low = middle + 1;
    else high = middle;
  }
  return low - 1;
};

/** A mutable ordered map. It does not copy values, so storing a view keeps its whole buffer alive. */
export class OrderedTable implements ReadonlyMap<string, Uint8Array> {
  /** Called when a key has been added or removed. */
  onAddedOrRemoved: ((key: string) => void) | undefined;
  readonly #chunks: Chunk[] = [{ keys: [], values: [], bytes: 0, keyBytes: 0 }];
  /** Each chunk's lower bound, which is above all keys of the previous chunk. The first is the empty string. */
  readonly #los: string[] = [''];
  readonly #sizes: Sizes;
  #size = 0;
  #usedBytes = 0;
  #longest = 0;

  constructor(sizes: Sizes = defaultSizes) {
    this.#sizes = sizes;
  }

  get size(): number {
    return this.#size;
  }

  /** The bytes that count toward the memory quota. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** The length of the longest value ever stored, and thus an upper bound for the current values. */
  get longest(): number {
    return this.#longest;
  }

  get(key: string): Uint8Array | undefined {
    const { keys, values } = this.#chunks[floorPosition(this.#los, key)] as Chunk;
    const at = lowerBound(keys, key);
    return keys[at] === key ? values[at] : undefined;
  }

  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  /** Sets the value at `key`. An existing key is updated in place. */
  set(key: string, value: Uint8Array): void {
    if (value.length > this.#longest) this.#longest = value.length;
    const c = floorPosition(this.#los, key);
    const chunk = this.#chunks[c] as Chunk;
    const at = lowerBound(chunk.keys, key);
    if (chunk.keys[at] === key) {
      this.#usedBytes += value.length - (chunk.values[at] as Uint8Array).length;
      chunk.bytes += value.length - (chunk.values[at] as Uint8Array).length;
      chunk.values[at] = value;
      return;
    }
    this.#usedBytes += entryBytes(key, value);
    this.#size++;
    if (chunk.keys.length === this.#sizes.chunkKeysMax) this.#insertIntoFull(c, at, key, value);
    else insertAt(chunk, at, key, value);
    this.onAddedOrRemoved?.(key);
  }

  /** Returns whether `key` was present. */
  delete(key: string): boolean {
    const c = floorPosition(this.#los, key);
    const chunk = this.#chunks[c] as Chunk;
    const at = lowerBound(chunk.keys, key);
    if (chunk.keys[at] !== key) return false;
    this.#usedBytes -= entryBytes(key, chunk.values[at]);
    chunk.bytes -= key.length + (chunk.values[at] as Uint8Array).length;
    chunk.keyBytes -= key.length;
    chunk.keys.splice(at, 1);
    chunk.values.splice(at, 1);
    this.#size--;
    this.#joinWithNext(c);
    if (c > 0) this.#joinWithNext(c - 1);
    this.onAddedOrRemoved?.(key);
    return true;
  }

  /** The entries from `lo` on, ascending. Any change to the table invalidates the iterator. */
  *from(lo: string): Generator<[string, Uint8Array], undefined> {
    let c = floorPosition(this.#los, lo);
    let at = lowerBound((this.#chunks[c] as Chunk).keys, lo);
    for (; c < this.#chunks.length; c++) {
      const { keys, values } = this.#chunks[c] as Chunk;
      for (; at < keys.length; at++) yield [keys[at] as string, values[at] as Uint8Array];
      at = 0;
    }
    return undefined;
  }

  /** The weight of `[lo, hi)`, unbounded if `hi` is null. Scans only the two boundary chunks, and sums the rest. */
  weigh(lo: string, hi: string | null): Weight {
    const first = floorPosition(this.#los, lo);
    const last = hi === null ? this.#chunks.length - 1 : floorPosition(this.#los, hi);
    let keys = 0;
    let bytes = 0;
    for (let c = first; c <= last; c++) {
      const chunk = this.#chunks[c] as Chunk;
      const from = c === first ? lowerBound(chunk.keys, lo) : 0;
      const to = c === last && hi !== null ? lowerBound(chunk.keys, hi) : chunk.keys.length;
      keys += Math.max(0, to - from);
      bytes += from === 0 && to === chunk.keys.length ? chunk.bytes : bytesBetween(chunk, from, to);
    }
    return { keys, bytes };
  }

  // Not simulated: a simulated gateway requests no key samples.
  /** The key that has `rank` keys from `lo` on below it, if any. Skips whole chunks. */
  keyAtRank(lo: string, rank: number): string | undefined {
    const first = floorPosition(this.#los, lo);
    let at = lowerBound((this.#chunks[first] as Chunk).keys, lo) + rank;
    for (let c = first; c < this.#chunks.length; c++) {
      const { keys } = this.#chunks[c] as Chunk;
      if (at < keys.length) return keys[at];
      at -= keys.length;
    }
    return undefined;
  }

  // Not simulated: only tools request size reports.
  /** What `[lo, hi)` counts toward the memory quota. */
  usedBytesIn(lo: string, hi: string | null): number {
    return this.#advance(lo, hi, Infinity).bytes;
  }

  // Not simulated: only tools request size reports.
  /** The first key with which the entries from `lo` on count more than `bytes` toward the quota, if any. */
  keyBeyond(lo: string, bytes: number): string | undefined {
    return this.#advance(lo, null, bytes).key;
  }

  // Not simulated: only tools request size reports.
  /** Sums entries from `lo` until one reaches `hi` or exceeds `bytesMax`. Scans only the first and the last chunk. */
  #advance(lo: string, hi: string | null, bytesMax: number): { readonly bytes: number; readonly key?: string } {
    const first = floorPosition(this.#los, lo);
    const last = hi === null ? this.#chunks.length - 1 : floorPosition(this.#los, hi);
    let bytes = 0;
    for (let c = first; c <= last; c++) {
      const { keys, values, keyBytes, bytes: pairBytes } = this.#chunks[c] as Chunk;
      const whole = pairBytes + keyBytes + keys.length * entryBytes('', '');
      if (c > first && c < last && bytes + whole <= bytesMax) {
        bytes += whole;
        continue;
      }
      for (let at = lowerBound(keys, lo); at < keys.length; at++) {
        const key = keys[at] as string;
        const after = bytes + entryBytes(key, values[at]);
        if (after > bytesMax || (hi !== null && key >= hi)) return { bytes, key };
        bytes = after;
      }
    }
    return { bytes };
  }

  // Not simulated: only the snapshots of replicated IronKV call this.
  /** A copy that shares the keys and values. It copies whole chunks, which is far faster than iterating. */
  copy(): OrderedTable {
    const copy = new OrderedTable(this.#sizes);
    for (const [c, { keys, values, ...sizes }] of this.#chunks.entries()) {
      copy.#chunks[c] = { keys: keys.slice(), values: values.slice(), ...sizes };
      copy.#los[c] = this.#los[c] as string;
    }
    [copy.#size, copy.#usedBytes, copy.#longest] = [this.#size, this.#usedBytes, this.#longest];
    return copy;
  }

  // Not simulated: only counterexample reports call this.
  *keys(): Generator<string, undefined> {
    for (const { keys } of this.#chunks) yield* keys;
    return undefined;
  }

  // Not simulated: the interface `ReadonlyMap` requires this.
  *values(): Generator<Uint8Array, undefined> {
    for (const { values } of this.#chunks) yield* values;
    return undefined;
  }

  // Not simulated: the interface `ReadonlyMap` requires this.
  entries(): Generator<[string, Uint8Array], undefined> {
    return this.from('');
  }

  // Not simulated: the interface `ReadonlyMap` requires this.
  [Symbol.iterator](): Generator<[string, Uint8Array], undefined> {
    return this.from('');
  }

  // Not simulated: the interface `ReadonlyMap` requires this.
  forEach(visit: (value: Uint8Array, key: string, map: ReadonlyMap<string, Uint8Array>) => void): void {
    for (const [key, value] of this) visit(value, key, this);
  }

  #insertIntoFull(c: number, at: number, key: string, value: Uint8Array): void {
    const chunk = this.#chunks[c] as Chunk;
    const { chunkKeysMax } = this.#sizes;
    // Appending to a full chunk starts a new one, so that sequential inserts fill chunks completely.
    const cut = at === chunkKeysMax ? at : chunkKeysMax / 2;
    const upper: Chunk = { keys: chunk.keys.splice(cut), values: chunk.values.splice(cut), bytes: 0, keyBytes: 0 };
    upper.bytes = bytesBetween(upper, 0, upper.keys.length);
    chunk.bytes -= upper.bytes;
    for (const moved of upper.keys) upper.keyBytes += moved.length;
    chunk.keyBytes -= upper.keyBytes;
    if (at < cut) insertAt(chunk, at, key, value);
    else insertAt(upper, at - cut, key, value);
    this.#chunks.splice(c + 1, 0, upper);
    this.#los.splice(c + 1, 0, upper.keys[0] as string);
  }

  #joinWithNext(c: number): void {
    const chunk = this.#chunks[c] as Chunk;
    const next = this.#chunks[c + 1];
    if (next === undefined) return;
    const { length } = chunk.keys;
    // Always merge an empty chunk. Merge others only if the result leaves room for inserts.
    if (length > 0 && next.keys.length > 0 && length + next.keys.length > this.#sizes.chunkKeysMin) return;
    for (const key of next.keys) chunk.keys.push(key);
    for (const value of next.values) chunk.values.push(value);
    chunk.bytes += next.bytes;
    chunk.keyBytes += next.keyBytes;
    this.#chunks.splice(c + 1, 1);
    this.#los.splice(c + 1, 1);
  }
}

const insertAt = (chunk: Chunk, at: number, key: string, value: Uint8Array): void => {
  chunk.keys.splice(at, 0, key);
  chunk.values.splice(at, 0, value);
  chunk.bytes += key.length + value.length;
  chunk.keyBytes += key.length;
};

const bytesBetween = ({ keys, values }: Chunk, from: number, to: number): number => {
  let bytes = 0;
  for (let i = from; i < to; i++) bytes += (keys[i] as string).length + (values[i] as Uint8Array).length;
  return bytes;
};
