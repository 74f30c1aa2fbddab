/** Bytes that outlive the message that brought them. */

import type { Sizes } from '../shared/sizes.js';

/**
 * Returns `bytes`, or a copy if they would keep a much larger buffer alive. Decoded byte strings are views of the whole
 * message.
 */
export const ownBytes = (bytes: Uint8Array, { wasteBytesMax }: Sizes): Uint8Array =>
  bytes.buffer.byteLength - bytes.length <= Math.max(wasteBytesMax, bytes.length) ? bytes : new Uint8Array(bytes);
