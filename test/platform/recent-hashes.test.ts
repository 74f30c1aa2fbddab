import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sha256Text } from '../../src/platform/recent-hashes.js';

const expected = (bytes: Uint8Array): string => hash('sha256', bytes, 'binary');

test('every input gets its own SHA-256, whichever inputs came before', () => {
  const input = fc.tuple(fc.constantFrom(0, 1, 32, 33, 256, 257, 5000), fc.nat(2), fc.nat(1));
  const property = fc.property(fc.array(input, { maxLength: 40, size: 'max' }), (inputs) => {
    for (const [length, third, byte] of inputs) {
      const bytes = new Uint8Array(length);
      bytes[Math.floor((third * (length - 1)) / 2)] = byte;
      expect(sha256Text(bytes)).toBe(expected(bytes));
    }
  });
  fc.assert(property, { seed: 1, numRuns: 50 });
});

test.each([8, 200, 5000, 2 * 2 ** 20, 2 * 2 ** 20 + 1])('%i bytes that change in place get a new digest', (length) => {
  const bytes = new Uint8Array(length).fill(7);
  expect(sha256Text(bytes)).toBe(expected(bytes));
  bytes[length - 1] = 8;
  expect(sha256Text(bytes)).toBe(expected(bytes));
});
