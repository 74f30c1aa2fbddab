import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ReplayWindow, windowSize } from '../../../src/network/encryption/replay-window.js';

test('a counter is accepted once, in any order, and never if it is behind the window', async () => {
  const jump = fc.oneof(fc.integer({ min: -40, max: 40 }), fc.integer({ min: -3 * windowSize, max: 3 * windowSize }));
  await fc.assert(
    fc.property(fc.array(jump, { maxLength: 200 }), (jumps) => {
      const window = new ReplayWindow();
      const seen = new Set<number>();
      let counter = 0;
      let last = -1;
      for (const by of jumps) {
        counter = Math.max(0, counter + by);
        expect(window.isNew(counter)).toBe(!seen.has(counter) && last - counter < windowSize);
        if (!window.isNew(counter)) continue;
        window.see(counter);
        seen.add(counter);
        last = Math.max(last, counter);
      }
    }),
  );
});

test('counters beyond 32 bits are distinguished', () => {
  const window = new ReplayWindow();
  window.see(2 ** 40);
  expect([2 ** 40, 2 ** 40 + 1, 2 ** 40 - 1, 2 ** 40 - 2 ** 32].map((n) => window.isNew(n))).toEqual([
    false,
    true,
    true,
    false,
  ]);
});
