/** Byte strings. */
import { Buffer } from 'node:buffer';

/** Up to this length, bytes are compared one by one. */
const shortBytesMax = 32;

/** Up to this length, copying and comparing four bytes at a time is faster than a call into native code. */
const copiedBytesMax = 256;

const copies = new Uint8Array(2 * copiedBytesMax);
const words = new Int32Array(copies.buffer);

const equalFrom = (a: Uint8Array, b: Uint8Array, from: number): boolean => {
  for (let i = from; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
};

/** Whether both hold the same bytes. */
export const equalBytes = (a: Uint8Array, b: Uint8Array): boolean => {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  if (a.length <= shortBytesMax) return equalFrom(a, b, 0);
  if (a.length > copiedBytesMax)
    return (a.buffer === b.buffer && a.byteOffset === b.byteOffset) || Buffer.compare(a, b) === 0;
  copies.set(a);
  copies.set(b, copiedBytesMax);
  const count = a.length >> 2;
  for (let i = 0; i < count; i++) if (words[i] !== words[i + copiedBytesMax / 4]) return false;
  return equalFrom(a, b, 4 * count);
};

/**
 * Returns `bytes`, or a copy if they fill less than half of their buffer. Use it for long-lived values that count
 * against a memory limit, because a small view keeps its whole buffer alive.
 */
export const compact = (bytes: Uint8Array): Uint8Array =>
  2 * bytes.length < bytes.buffer.byteLength ? new Uint8Array(bytes) : bytes;
