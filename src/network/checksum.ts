/** The checksum of frames and WAL records. */
import { crc32 } from 'node:zlib';

/** The CRC-32 of `bytes` from index `from` up to `to`, continuing from the unsigned 32-bit `seed`. */
export const checksumOf = (bytes: Uint8Array, from: number, to: number, seed: number): number =>
  // zlib resets the checksum instead of keeping it when an empty view has no memory behind it.
  from === to ? seed : crc32(new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from), seed);
