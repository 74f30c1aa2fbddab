/**
 * Allocates small byte strings from shared blocks. A separate buffer for each costs ten times as much, and adds work
 * for the garbage collector.
 */
import { compact } from '../../spec/bytes.js';

/** Blocks are small, because any live view keeps its whole block alive. */
const blockBytes = 4096;

/** Longer byte strings get their own buffer. */
const pooledBytesMax = blockBytes / 4;

/** If a source is at most this fraction longer than the wanted range, copying it all is cheaper than making a view. */
const besideShareMax = 1 / 4;

/** Up to this length, copying byte by byte is cheaper than making a view. */
const shortBytesMax = 64;

/**
 * A pooled allocator of byte strings. Use separate pools for long-lived and short-lived strings, because each string
 * keeps its whole block alive.
 */
export class BytePool {
  #block = new ArrayBuffer(blockBytes);
  #bytes = new Uint8Array(this.#block);
  #used = 0;

  /** Allocates `length` bytes, which the caller owns. They may not be zeroed. */
  take(length: number): Uint8Array {
    if (length > pooledBytesMax) return new Uint8Array(length);
    this.#makeRoom(length);
    return this.#next(length);
  }

  /** Copies `bytes` from `start` up to `end`. The caller owns the copy. */
  copy(bytes: Uint8Array, start = 0, end = bytes.length): Uint8Array {
    const length = end - start;
    // V8 skips zeroing a buffer that it fills on construction.
    if (length > pooledBytesMax) return new Uint8Array(bytes.subarray(start, end));
    if (bytes.length - length <= length * besideShareMax) {
      this.#makeRoom(bytes.length);
      this.#bytes.set(bytes, this.#used);
      this.#used += start;
      return this.#next(length);
    }
    const own = this.take(length);
    if (length <= shortBytesMax) for (let i = 0; i < length; i++) own[i] = bytes[start + i] as number;
    else own.set(new Uint8Array(bytes.buffer, bytes.byteOffset + start, length));
    return own;
  }

  /** Returns `bytes` or a copy, so that the result does not keep a much larger buffer outside this pool alive. */
  compact(bytes: Uint8Array): Uint8Array {
    return bytes.length > pooledBytesMax ? compact(bytes) : this.copy(bytes);
  }

  /** Frees the latest allocation, so that it wastes no space in a live block. No view of it may remain in use. */
  takeBack({ length }: Uint8Array): void {
    if (length <= pooledBytesMax) this.#used -= length;
  }

  #makeRoom(length: number): void {
    if (this.#used + length <= blockBytes) return;
    this.#block = new ArrayBuffer(blockBytes);
    this.#bytes = new Uint8Array(this.#block);
    this.#used = 0;
  }

  #next(length: number): Uint8Array {
    const bytes = new Uint8Array(this.#block, this.#used, length);
    this.#used += length;
    return bytes;
  }
}
