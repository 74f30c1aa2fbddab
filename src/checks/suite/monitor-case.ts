/** The suite's report on the link of a system's monitor. */
import { addedCoverage, type MonitorCoverage, monitorWarnings } from '../simulator/checkers/monitor-coverage.js';
import { adoptionCaseName, type Runs } from './runs.js';
import type { SuiteCase } from './suite-case.js';

/** Fails if a monitor refuses a step after an adoption, and otherwise prints the warnings that `check` would. */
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
    for (const warning of monitorWarnings(sum)) console.warn(`${system}: warning: ${warning}`);
  },
});
