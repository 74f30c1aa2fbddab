/**
 * Reassembles one message: a contiguous prefix, plus the chunks that arrived after a gap. Memory use follows the bytes
 * received, not the length that a header claims.
 */

import type { EndPoint } from '../../spec/endpoint.js';
import { checksumOf } from '../checksum.js';
import { type Chunk, chunkSizeOf } from '../frame.js';
import { aheadChunksOf } from './chunk.js';

/** The estimated heap overhead of an out-of-order chunk. */
const aheadOverheadBytes = 256;

/** The estimated heap size of an empty assembly. */
const assemblyOverheadBytes = 1024;

const capacityMin = 4096;

/** The peak memory needed to reassemble a message of `length` bytes from `count` chunks, in any order. */
export const assemblyBytesMax = ({ length, count }: Pick<Chunk, 'length' | 'count'>): number => {
  const size = chunkSizeOf(length, count);
  const ahead = Math.min(count - 1, aheadChunksOf(size));
  return assemblyOverheadBytes + length + ahead * (size + aheadOverheadBytes);
};

/** A partly received message. */
export class Assembly {
  readonly source: EndPoint;
  /** Names this attempt in acks. */
  readonly token: number;
  readonly startedMs: number;
  /** When it last got a new chunk. */
  progressMs: number;
  readonly #shape: Omit<Chunk, 'tag' | 'bytes' | 'index' | 'ackWanted'>;
  readonly #size: number;
  /** The chunks before `#missing`, and room for more. */
  #bytes = new Uint8Array(0);
  #filled = 0;
  #missing = 0;
  #crc = 0;
  /** Copies of the out-of-order chunks after `#missing`. */
  readonly #ahead = new Map<number, Uint8Array>();
  #aheadCost = 0;

  constructor(source: EndPoint, { id, count, length, digest }: Chunk, token: number, nowMs: number) {
    this.source = source;
    this.token = token;
    this.startedMs = nowMs;
    this.progressMs = nowMs;
    this.#shape = { id, count, length, digest };
    this.#size = chunkSizeOf(length, count);
  }

  get id(): number {
    return this.#shape.id;
  }

  /** The size of the whole message. */
  get length(): number {
    return this.#shape.length;
  }

  /** Bytes held, bookkeeping included. */
  get heldBytes(): number {
    return assemblyOverheadBytes + this.#bytes.length + this.#aheadCost;
  }

  /** The index of the first missing chunk. */
  get missing(): number {
    return this.#missing;
  }

  /** Whether all chunks have arrived. */
  get complete(): boolean {
    return this.#missing === this.#shape.count;
  }

  /** Whether a chunk with the same ID describes the same message. */
  agrees({ count, length, digest }: Chunk): boolean {
    return count === this.#shape.count && length === this.#shape.length && digest === this.#shape.digest;
  }

  has(index: number): boolean {
    return index < this.#missing || this.#ahead.has(index);
  }

  /** Whether a chunk is too far ahead of the first missing one. */
  beyond(index: number): boolean {
    return index - this.#missing > aheadChunksOf(this.#size);
  }

  /** By how much `heldBytes` may grow if `chunk` is taken. */
  costOf({ index, bytes }: Chunk): number {
    if (index !== this.#missing) return bytes.length + aheadOverheadBytes;
    return this.#capacityFor(this.#endAfter(bytes)) - this.#bytes.length;
  }

  /** Copies a chunk in. The caller must have checked `agrees`, `has` and `beyond`. */
  take({ index, bytes }: Chunk): void {
    if (index !== this.#missing) {
      // Copy, because a view would keep a whole pool block alive without counting against the limits.
      this.#ahead.set(index, new Uint8Array(bytes));
      this.#aheadCost += bytes.length + aheadOverheadBytes;
      return;
    }
    this.#reserve(this.#endAfter(bytes));
    this.#append(bytes);
    for (let next = this.#ahead.get(this.#missing); next !== undefined; next = this.#ahead.get(this.#missing)) {
      this.#ahead.delete(this.#missing);
      this.#aheadCost -= next.length + aheadOverheadBytes;
      this.#append(next);
    }
  }

  /** The complete message, or `undefined` if its checksum fails, as when chunks of two messages were mixed. */
  whole(): Uint8Array | undefined {
    if (this.#crc !== this.#shape.digest) return undefined;
    return this.#bytes;
  }

  /** The ack bitmap of the chunks received after the first missing one. */
  bitmap(): Uint8Array {
    const from = this.#missing + 1;
    let bits = 0;
    for (const index of this.#ahead.keys()) bits = Math.max(bits, index - from + 1);
    const bitmap = new Uint8Array(Math.ceil(bits / 8));
    for (const index of this.#ahead.keys()) {
      const bit = index - from;
      bitmap[bit >> 3] = (bitmap[bit >> 3] as number) | (1 << (bit & 7));
    }
    return bitmap;
  }

  /** The length of the contiguous prefix once `bytes` fills the first gap. */
  #endAfter(bytes: Uint8Array): number {
    let end = this.#filled + bytes.length;
    let index = this.#missing + 1;
    for (let next = this.#ahead.get(index); next !== undefined; next = this.#ahead.get(++index)) end += next.length;
    return end;
  }

  #append(bytes: Uint8Array): void {
    this.#bytes.set(bytes, this.#filled);
    // Checksum incrementally, so that a large message does not stall the node when it completes.
    this.#crc = checksumOf(bytes, 0, bytes.length, this.#crc);
    this.#filled += bytes.length;
    this.#missing++;
  }

  #reserve(end: number): void {
    const capacity = this.#capacityFor(end);
    if (capacity === this.#bytes.length) return;
    const grown = new Uint8Array(capacity);
    grown.set(this.#bytes.subarray(0, this.#filled));
    this.#bytes = grown;
  }

  /**
   * Grows to 4 KiB or at most twice the bytes received, so that a false length wastes no memory. The final capacity is
   * exactly the message's length.
   */
  #capacityFor(end: number): number {
    if (end <= this.#bytes.length) return this.#bytes.length;
    return Math.min(this.#shape.length, Math.max(end, 2 * this.#bytes.length, capacityMin));
  }
}
