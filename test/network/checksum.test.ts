import { crc32 } from 'node:zlib';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { checksumOf, fastestCrc32 } from '../../src/network/checksum.js';

test('the checksum of a part is that of zlib, for parts of every length', () =>
  fc.assert(
    fc.property(fc.uint8Array({ minLength: 1200, maxLength: 1200 }), fc.nat(2 ** 32 - 1), (all, seed) => {
      const bytes = all.subarray(3);
      for (let to = 7; to <= bytes.length; to++)
        expect(checksumOf(bytes, 7, to, seed)).toBe(crc32(bytes.subarray(7, to), seed));
    }),
    { numRuns: 20 },
  ));

test.runIf(process.platform === 'linux' && process.arch === 'x64')('long parts go to the optional package', () => {
  expect(fastestCrc32()).not.toBe(crc32);
});

test("where the package is missing or is another, they go to zlib's", () => {
  const missing = () => {
    throw new Error('not installed');
  };
  for (const load of [missing, () => ({}), () => ({ crc32: () => 0 })]) expect(fastestCrc32(load)).toBe(crc32);
});
