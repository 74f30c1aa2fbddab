import { expect, it } from 'vitest';
import { scheduleCase } from '../../../src/checks/suite/schedule-case.js';

/** Each run takes a minute on the case's clock, and fails from the run `failsFrom` on. */
const slowCase = (failsFrom: number) => {
  const made = { runs: 0 };
  const passes = async (): Promise<void> => {
    if (++made.runs >= failsFrom) throw new Error('a violation');
  };
  const plan = { seed: 1, steps: 100, scheduleRuns: 10, faults: ['loss'] } as const;
  return { made, run: scheduleCase({ keep: async () => undefined, passes }, plan, () => made.runs * 60_000).run };
};

it('a slow system gets all of its generated runs', async () => {
  const { made, run } = slowCase(Infinity);
  await run();
  expect(made.runs).toBe(10);
});

it('a late failure is reported, and shrinking stops at its time limit', async () => {
  const { made, run } = slowCase(9);
  await expect(run()).rejects.toThrow('a violation');
  expect(made.runs).toBe(10);
});
