/**
 * Runs whose seed, length and faults fast-check draws: where one fails it looks for one with fewer faults and fewer
 * steps.
 */

import * as fc from 'fast-check';
import { selectFaults } from '../simulator/faults/faults.js';
import type { Runs, RunsPlan } from './runs.js';
import type { SuiteCase } from './suite-case.js';

/** Runs tried to make a failing one smaller, at most. */
const shrinkingMs = 10_000;

/** The case of `runs`. */
export const scheduleCase = (runs: Runs, { seed, steps, scheduleRuns, faults: claimed }: RunsPlan): SuiteCase => ({
  name: 'runs of random length pass under random sets of faults',
  run: () =>
    fc.assert(
      fc.asyncProperty(
        fc.integer({ min: 0, max: 2 ** 31 - 1 }),
        fc.integer({ min: 1, max: steps }),
        fc.subarray([...claimed]),
        (drawn, length, faults) =>
          runs.passes({ seed: drawn, steps: length, ...selectFaults(faults), nodes: undefined }),
      ),
      { seed, numRuns: scheduleRuns, interruptAfterTimeLimit: shrinkingMs, includeErrorInReport: true },
    ),
});
