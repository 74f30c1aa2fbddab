/**
 * Copies values for the protocol's table. Small values share slabs: with a million values, one `ArrayBuffer` each would
 * take a third of the judge's memory and slow every garbage collection. Only unused bytes of the current slab are ever
 * written, so the mutation is not observable. Host code does not use these slabs.
 */
import { mayReplaceSlab } from '../../../src/key-value/slabs.js';

/** The size of a slab. A live value keeps at most one slab alive. */
const slabBytes = 4096;

/** The longest value stored in a slab. This bounds the space wasted at a slab's end. */
const slabValueBytesMax = 512;

let slab = new ArrayBuffer(slabBytes);
let used = 0;

/** Returns a copy of `value`. The caller must not modify the copy. */
export const ownCopy = (value: Uint8Array): Uint8Array => {
  const { length } = value;
  if (length > slabValueBytesMax) return new Uint8Array(value);
  if (used + length > slabBytes) {
    // Not simulated: only a real node limits its slabs.
    if (!mayReplaceSlab(slab)) return new Uint8Array(value);
    slab = new ArrayBuffer(slabBytes);
    used = 0;
  }
  const own = new Uint8Array(slab, used, length);
  used += length;
  own.set(value);
  return own;
};
