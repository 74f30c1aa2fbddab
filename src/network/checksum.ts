/** The CRC-32 of zlib over a part of a byte string, as frames and records carry it. */
import { createRequire } from 'node:module';
import { crc32 } from 'node:zlib';

/** Up to here a loop takes less time than a view of the part and a call into zlib. */
const shortBytesMax = 320;

/** From here on the processor's own instructions are worth the call into a package. Node 20's zlib uses none. */
const longBytesMin = 1024;

type Crc32 = (bytes: Uint8Array, seed: number) => number;

/** That of the optional package; zlib's, which gives the same, where it does not load. */
export const fastestCrc32 = (load: (name: string) => unknown = createRequire(import.meta.url)): Crc32 => {
  try {
    const { crc32: found } = load('@node-rs/crc32') as { readonly crc32: Crc32 };
    // A variable of the environment can make it load the binary of another package.
    const sample = new Uint8Array(longBytesMin).fill(7);
    return found(sample, 1) === crc32(sample, 1) ? found : crc32;
  } catch {
    return crc32;
  }
};

/** Loaded by the first long part, which most programs never have. */
let ofLong: Crc32 | undefined;

const nativeChecksum: Crc32 = (bytes, seed) => {
  if (bytes.length < longBytesMin) return crc32(bytes, seed);
  ofLong ??= fastestCrc32();
  return ofLong(bytes, seed);
};

/**
 * What each byte adds that has none to three others behind it, as zlib tells: it inverts its register before and after
 * (slicing by four: Kounavis and Berry, 2005).
 */
const table = Int32Array.from(
  { length: 4 * 256 },
  (_, i) => ~crc32(new Uint8Array(1 + (i >> 8)).fill(i, 0, 1), 0xffff_ffff),
);

const added = (byte: number, behind: number): number => table[256 * behind + (byte & 255)] as number;

/** `crc32(bytes.subarray(from, to), seed)`, for a part within `bytes` and an unsigned `seed` of 32 bits. */
export const checksumOf = (bytes: Uint8Array, from: number, to: number, seed: number): number => {
  if (to - from > shortBytesMax)
    return nativeChecksum(new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from), seed);
  let register = ~seed;
  let i = from;
  for (; i + 4 <= to; i += 4)
    register =
      added(register ^ (bytes[i] as number), 3) ^
      added((register >> 8) ^ (bytes[i + 1] as number), 2) ^
      added((register >> 16) ^ (bytes[i + 2] as number), 1) ^
      added((register >> 24) ^ (bytes[i + 3] as number), 0);
  for (; i < to; i++) register = added(register ^ (bytes[i] as number), 0) ^ (register >>> 8);
  return ~register >>> 0;
};
