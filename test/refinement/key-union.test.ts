import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { union } from '../../src/refinement/host/key-union.js';

test('no key that was declared or changed goes uncompared, whatever unions were made before', async () => {
  // Those that are 2^32 apart have one hash.
  const key = fc.oneof(
    fc.nat(40),
    fc.nat(5).map((n) => n * 2 ** 32),
    fc.nat(5).map(String),
    fc.maxSafeNat(),
  );
  const keys = fc.array(key, { maxLength: 40, size: 'max' });
  await fc.assert(
    fc.property(keys, keys, (declared, changed) => {
      expect([...new Set(union(declared, changed))]).toEqual([...new Set([...declared, ...changed])]);
    }),
    { numRuns: 1000 },
  );
});

test.each([3, 64])('%i keys that both sides name are compared once', (length) => {
  const numbers = Array.from({ length }, (_, i) => i);
  for (const keys of [numbers, numbers.map(String)]) expect(union(keys, keys.toReversed())).toEqual(keys);
});
