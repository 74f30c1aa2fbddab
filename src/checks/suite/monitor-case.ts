/** The suite's report on the link of a system's monitor. */
import { addedCoverage, type MonitorCoverage, monitorWarnings } from '../simulator/checkers/monitor-coverage.js';
import { adoptionCaseName, type Runs } from './runs.js';
import { type SuiteCase, SuiteFailure } from './suite-case.js';

/** Fails if no node runs the monitor, or if it refuses a step after an adoption. It prints the warnings of `check`. */
export const monitorCase = (system: string, runs: Runs): SuiteCase => ({
  name: adoptionCaseName,
  run: async () => {
    await runs.nothingFoundBy(adoptionCaseName);
    const results = await runs.all();
    // A run that failed has ended early, so its counts would mislead.
    if (results.some(({ found }) => found !== undefined)) return;
    const sum = results.reduce<MonitorCoverage | undefined>(
      (all, { monitor }) => addedCoverage(all, monitor),
      undefined,
    );
    if (sum?.idle !== undefined) throw new SuiteFailure(sum.idle);
    for (const warning of monitorWarnings(sum)) console.warn(`${system}: warning: ${warning}`);
  },
});
