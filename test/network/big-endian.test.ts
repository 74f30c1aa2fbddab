import { expect, test } from 'vitest';
import { putUint32, putUint48, uint16At, uint32At } from '../../src/network/big-endian.js';

const writers = [
  { put: putUint32, width: 4 },
  { put: putUint48, width: 6 },
];

test.each(writers)('a number of $width bytes is written as a Buffer writes it', ({ put, width }) => {
  const span = 2 ** (8 * width);
  for (const value of [0, 1, 0x0102_0304, 2 ** 31, 2 ** 32 - 1, span / 2 + 0x8182_8384 / 4, span - 1]) {
    const own = Buffer.alloc(8, 0xaa);
    const reference = Buffer.alloc(8, 0xaa);
    expect(put(own, 1, value)).toBe(reference.writeUIntBE(value, 1, width));
    expect(own).toEqual(reference);
    expect(uint16At(own, 1)).toBe(reference.readUInt16BE(1));
    expect(uint32At(own, 1)).toBe(reference.readUInt32BE(1));
  }
});

test.each(writers)('a number that does not fit in $width bytes is refused', ({ put, width }) => {
  for (const value of [-1, 2 ** (8 * width), Number.NaN])
    expect(() => put(new Uint8Array(8), 0, value)).toThrow(RangeError);
});
