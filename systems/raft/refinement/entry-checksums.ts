/**
 * What a monitor remembers of each entry's bytes. Server.tla knows an entry only by its index and term, so it would
 * not notice an entry that is overwritten in place, or that moves to another index. This file is trusted.
 */
import { crc32 } from 'node:zlib';
import type { Log } from '../protocol/log.js';
import type { Entry } from '../shared/messages.js';

/** It has 31 bits, so that an array holds it without an allocation. */
const checksumOf = ({ term, stamp, data }: Entry): number => {
  const seed = (Math.imul(term, 0x9e3779b1) ^ stamp) >>> 0;
  return crc32(data, seed) >> 1;
};

/** The checksums of a log's entries, each taken when the entry was appended. */
export class EntryChecksums {
  /** The index of the entry before the first checksum. */
  #base: number;
  #sums: number[] = [];

  /** Takes the entries of `log` as they are. */
  constructor(log: Log) {
    this.#base = log.base;
    for (let index = log.base + 1; index <= log.last; index++) this.append(index, log.entries.get(index) as Entry);
  }

  /** Replaces the entries from `index` on. */
  append(index: number, entry: Entry): void {
    const at = index - this.#base - 1;
    if (at < this.#sums.length) this.#sums.length = at;
    this.#sums.push(checksumOf(entry));
  }

  /** Throws unless `entry` is what was appended at `index`. `use` says what is being done with it. */
  check(index: number, entry: Entry, use: string): void {
    if (this.#sums[index - this.#base - 1] !== checksumOf(entry))
      throw new Error(`the entry that is ${use} at index ${index} is not the one that was appended there`);
  }

  /** May forget the entries up to `base`. It waits until they are half of all, so that each is copied only once. */
  compact(base: number): void {
    if (2 * (base - this.#base) > this.#sums.length) this.#startAfter(base, this.#sums.slice(base - this.#base));
  }

  /** Forgets every entry, because a snapshot at `base` replaces the log. */
  clear(base: number): void {
    this.#startAfter(base, []);
  }

  #startAfter(base: number, sums: number[]): void {
    this.#base = base;
    this.#sums = sums;
  }
}
