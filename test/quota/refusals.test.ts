/** When a store counts as refusing writes. */
import { expect, it } from 'vitest';
import { QuotaRefusals } from '../../src/node/quota-refusals.js';

const MiB = 2 ** 20;

/** The verdicts on a store of 8 MiB. Each observation is the MiB used, the refusals so far, and the ticks before it. */
const verdicts = (...observations: readonly (readonly [number, number | undefined, number?])[]): boolean[] => {
  const watch = new QuotaRefusals();
  return observations.map(([used, refusals, ticks = 1]) => {
    for (let tick = 0; tick < ticks; tick++) watch.tick();
    return watch.observe({ limitBytes: 8 * MiB, usedBytes: used * MiB, ...(refusals !== undefined && { refusals }) });
  });
};

it('goes by refusals, until the store has gained room', () => {
  expect(verdicts([7.9, 0], [7, 0], [7, 1], [7, 1, 10_000], [6, 1])).toEqual([false, false, true, true, false]);
});

it('keeps the verdict while refusals go on between deletions', () => {
  expect(verdicts([7.9, 1], [7.8, 2], [7.9, 2])).toEqual([true, true, true]);
});

it('forgets one huge write to a store that has room', () => {
  expect(verdicts([1, 1], [1, 1, 100], [1, 1, 300])).toEqual([true, true, false]);
});

it('needs no refusal if nothing fits, as after a restart', () => {
  expect(verdicts([8, 0], [9, 0])).toEqual([true, true]);
});

it('goes by the sizes only for a store that reports nothing else', () => {
  expect(verdicts([7, undefined], [7.5, undefined])).toEqual([false, true]);
  const full = { limitBytes: MiB, usedBytes: MiB };
  expect([true, false].map((isRefusing) => new QuotaRefusals().observe({ ...full, isRefusing }))).toEqual([
    true,
    false,
  ]);
});
