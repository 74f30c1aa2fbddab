/** The checksum of frames and WAL records. */
import { crc32 } from 'node:zlib';

/** Up to this length, a loop is faster than a view and a call into zlib. */
const shortBytesMax = 160;

/** Four tables of 256 remainders, for four bytes at a time (slicing-by-4). */
const remainders = new Int32Array(4 * 256);
for (let byte = 0; byte < 256; byte++) {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc & 1) === 0 ? crc >>> 1 : 0xedb88320 ^ (crc >>> 1);
  remainders[byte] = crc;
}
for (let i = 256; i < remainders.length; i++) {
  const earlier = remainders[i - 256]!;
  remainders[i] = remainders[earlier & 0xff]! ^ (earlier >>> 8);
}

/** The CRC-32 of `bytes` from index `from` up to `to`, continuing from the unsigned 32-bit `seed`. */
export const checksumOf = (bytes: Uint8Array, from: number, to: number, seed: number): number => {
  if (to - from > shortBytesMax) return crc32(new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from), seed);
  let crc = ~seed;
  let at = from;
  for (; at + 4 <= to; at += 4) {
    crc ^= bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    crc =
      remainders[768 + (crc & 0xff)]! ^
      remainders[512 + ((crc >>> 8) & 0xff)]! ^
      remainders[256 + ((crc >>> 16) & 0xff)]! ^
      remainders[crc >>> 24]!;
  }
  for (; at < to; at++) crc = remainders[(crc ^ bytes[at]!) & 0xff]! ^ (crc >>> 8);
  return ~crc >>> 0;
};
