/** The CRC-32 of zlib over a part of a byte string, as frames and records carry it. */
import { crc32 } from 'node:zlib';

/** Up to here a loop takes less time than a view of the part and a call into zlib. */
const shortBytesMax = 128;

/** What each byte adds, as zlib tells: it inverts its register before and after. */
const table = Int32Array.from({ length: 256 }, (_, byte) => ~crc32(Uint8Array.of(byte), 0xffff_ffff));

/** `crc32(bytes.subarray(from, to), seed)`, for a part within `bytes` and an unsigned `seed` of 32 bits. */
export const checksumOf = (bytes: Uint8Array, from: number, to: number, seed: number): number => {
  if (to - from > shortBytesMax) return crc32(new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from), seed);
  let register = ~seed;
  for (let i = from; i < to; i++)
    register = (table[(register ^ (bytes[i] as number)) & 255] as number) ^ (register >>> 8);
  return ~register >>> 0;
};
