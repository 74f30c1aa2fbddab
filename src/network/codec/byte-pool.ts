/**
 * Small byte strings out of shared blocks: an allocation of its own costs each of them ten times as much, and the
 * garbage collector more.
 */
import { compact } from '../../spec/bytes.js';

/** Bytes of a block. Small: a block lives as long as any part of it. */
const blockBytes = 4096;

/** Longer byte strings have memory of their own. */
const pooledBytesMax = blockBytes / 4;

/** So much more than a part is copied with it, and lies unused, since a view of the part costs more than its copy. */
const besideShareMax = 1 / 4;

/** Bytes that are copied one by one, for the same reason. */
const shortBytesMax = 64;

/**
 * Hands out byte strings. Whoever has one pool for strings that live about as long as each other wastes little: those
 * that are kept for long should not share blocks with those that are not.
 */
export class BytePool {
  #block = new ArrayBuffer(blockBytes);
  #bytes = new Uint8Array(this.#block);
  #used = 0;

  /** `length` bytes, zero or not, that nobody else has; the caller's own. */
  take(length: number): Uint8Array {
    if (length > pooledBytesMax) return new Uint8Array(length);
    this.#makeRoom(length);
    return this.#next(length);
  }

  /** A copy of `bytes`, from `start` up to `end`; the caller's own. */
  copy(bytes: Uint8Array, start = 0, end = bytes.length): Uint8Array {
    const length = end - start;
    // The engine does not clear what it fills at once.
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

  /** `bytes` or a copy: whichever keeps little memory alive but its own, and that of others from this pool. */
  compact(bytes: Uint8Array): Uint8Array {
    return bytes.length > pooledBytesMax ? compact(bytes) : this.copy(bytes);
  }

  /** Takes back what it handed out last, of which nobody keeps a view: it would fill a block that others keep alive. */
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
