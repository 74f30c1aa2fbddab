/** Runs whose seed, length and faults fast-check generates, and shrinks on failure. */

import * as fc from 'fast-check';
import { selectFaults } from '../simulator/faults/faults.js';
import type { RunOptions } from '../simulator/run-result.js';
import { realNowMs } from '../simulator/watchdog.js';
import { reportingErrors } from './property-report.js';
import type { Runs, RunsPlan } from './runs.js';
import type { SuiteCase } from './suite-case.js';

/** The time for shrinking. It starts at the first failure, so a slow system still gets all of its runs. */
const shrinkingMs = 10_000;

export const scheduleCase = (
  runs: Pick<Runs, 'passes' | 'keep'>,
  { seed, steps, scheduleRuns, faults: claimed }: Pick<RunsPlan, 'seed' | 'steps' | 'scheduleRuns' | 'faults'>,
  nowMs: () => number = realNowMs,
): SuiteCase => ({
  name: 'runs of random length pass under random sets of faults',
  run: async () => {
    let untilMs = Infinity;
    let smallest: RunOptions | undefined;
    const checked = fc.assert(
      fc.property(
        fc.integer({ min: 0, max: 2 ** 31 - 1 }),
        fc.integer({ min: 1, max: steps }),
        fc.subarray([...claimed]),
        async (drawn, length, faults) => {
          // Out of time: let all further candidates pass, so that fast-check reports the smallest failure so far.
          if (nowMs() > untilMs) return;
          const options = { seed: drawn, steps: length, ...selectFaults(faults), nodes: undefined };
          try {
            await runs.passes(options);
          } catch (error) {
            smallest = options;
            untilMs = Math.min(untilMs, nowMs() + shrinkingMs);
            throw error;
          }
        },
      ),
      { seed, numRuns: scheduleRuns, ...reportingErrors },
    );
    await checked.finally(() => smallest && runs.keep(smallest));
  },
});
