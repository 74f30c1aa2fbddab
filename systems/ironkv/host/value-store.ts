/**
 * Allocates stored values. A value from a message is a view that would keep the whole message alive, so the table gets
 * a copy. Small copies share slabs: with one `ArrayBuffer` for each of a million values, garbage collection pauses are
 * several times longer, and a write costs about twice as much. A small value keeps at most one slab alive.
 */

import { mayReplaceSlab } from '../../../src/key-value/slabs.js';
import type { Sizes } from '../shared/sizes.js';

/** Copies values; one for each host. */
export class ValueStore {
  readonly #sizes: Sizes;
  #slab: ArrayBuffer;
  #used = 0;

  constructor(sizes: Sizes) {
    this.#sizes = sizes;
    this.#slab = new ArrayBuffer(sizes.slabBytes);
  }

  /** Returns a copy of `value`. The caller must not modify the copy. */
  copy(value: Uint8Array): Uint8Array {
    const { length } = value;
    const { slabBytes, slabValueBytesMax } = this.#sizes;
    if (length > slabValueBytesMax) return new Uint8Array(value);
    if (this.#used + length > slabBytes) {
      // Not simulated: only a real node limits its slabs.
      if (!mayReplaceSlab(this.#slab)) return new Uint8Array(value);
      this.#slab = new ArrayBuffer(slabBytes);
      this.#used = 0;
    }
    const own = new Uint8Array(this.#slab, this.#used, length);
    this.#used += length;
    own.set(value);
    return own;
  }
}
