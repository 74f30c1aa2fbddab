import { expect, test } from 'vitest';
import { equalBytes } from '../../src/spec/bytes.js';

test('byte strings of every length differ by any one byte, and not by the bytes around their views', () => {
  for (let length = 300; length >= 0; length--) {
    const a = Uint8Array.from({ length }, (_, i) => 7 * i + length);
    const b = Buffer.from([9, ...a, 9]).subarray(1, -1);
    expect(equalBytes(a, b)).toBe(true);
    expect(equalBytes(a, Uint8Array.from([...a, 0]))).toBe(false);
    const unseen = [...a.keys()].filter((i) => equalBytes(a.with(i, (a[i] as number) ^ (1 << (i % 8))), b));
    expect(unseen).toEqual([]);
  }
});
