import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { checksumOf } from '../../src/network/checksum.js';

/** The published check value of CRC-32 for the text "123456789". */
const checkValue = 0xcbf4_3926;

test('the checksum of a part of a view is its CRC-32, also when computed in pieces', () => {
  const bytes = Buffer.from('..x123456789y').subarray(2);
  expect(checksumOf(bytes, 1, 10, 0)).toBe(checkValue);
  expect(checksumOf(bytes, 5, 10, checksumOf(bytes, 1, 5, 0))).toBe(checkValue);
});

test('an empty part leaves the checksum unchanged', () => {
  expect(checksumOf(new Uint8Array(), 0, 0, checkValue)).toBe(checkValue);
});

test("the checksum equals zlib's at every length, from any seed", () => {
  const bytes = Uint8Array.from({ length: 400 }, (_, i) => 131 * i + (i >> 3));
  for (const seed of [0, 1, checkValue, 2 ** 32 - 1])
    for (let to = 4; to <= bytes.length; to++)
      expect(checksumOf(bytes, 3, to, seed)).toBe(crc32(bytes.subarray(3, to), seed));
});
