import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Durations, durationBounds } from '../../src/host/durations.js';

test('a duration is counted in the first bucket that holds it', async () => {
  await fc.assert(
    fc.property(fc.double({ min: 0, max: 1e6, noNaN: true }), (ms) => {
      const durations = new Durations();
      durations.add(ms);
      const at = durations.counts.indexOf(1);
      const expected = durationBounds.findIndex((bound) => Math.ceil(ms * 1000) <= Math.round(bound * 1e6));
      expect(at).toBe(expected < 0 ? durationBounds.length : expected);
      expect(durations.sumMs).toBe(ms);
    }),
  );
});
