/** Bytes that outlive the message that brought them. */

import type { Sizes } from '../shared/sizes.js';

/**
 * `bytes`, or a copy where they are a small part of a large buffer that would be kept with them: decoded byte strings
 * are views of the whole message.
 */
export const ownBytes = (bytes: Uint8Array, { wasteBytesMax }: Sizes): Uint8Array =>
  bytes.buffer.byteLength - bytes.length <= Math.max(wasteBytesMax, bytes.length) ? bytes : new Uint8Array(bytes);
