/**
 * The memory of values. What a message carries is a view of the message's bytes, of which one kept value would keep
 * all, so the table gets copies. Small ones share slabs: with an `ArrayBuffer` for each of a million values the
 * collector's pauses are several times as long, and a write costs about twice as much. A small value keeps at most one
 * slab alive.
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

  /** A copy, which nobody changes. */
  copy(value: Uint8Array): Uint8Array {
    const { length } = value;
    const { slabBytes, slabValueBytesMax } = this.#sizes;
    if (length > slabValueBytesMax) return new Uint8Array(value);
    if (this.#used + length > slabBytes) {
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
