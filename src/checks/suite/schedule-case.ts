/** Runs whose seed, length and faults fast-check generates, and shrinks on failure. */

import * as fc from 'fast-check';
import { selectFaults } from '../simulator/faults/faults.js';
import type { Runs, RunsPlan } from './runs.js';
import type { SuiteCase } from './suite-case.js';

/** The time limit for the whole case, including shrinking. */
const shrinkingMs = 10_000;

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
