/** The suite's case for a system that declares `eventually`. */
import { type DeclaredLiveness, livenessDoubt } from '../simulator/checkers/declared-liveness.js';
import type { Runs } from './runs.js';
import { type SuiteCase, SuiteFailure } from './suite-case.js';

/** Fails if the runs have not examined the `declared` properties. Another case reports their violations. */
export const livenessCase = (declared: DeclaredLiveness, runs: Runs): SuiteCase => ({
  name: 'the runs check "eventually"',
  run: async () => {
    const results = await runs.all();
    // A run that failed has ended before it could require progress.
    if (results.some(({ found }) => found !== undefined)) return;
    const livenessRuns = results.filter(({ checked }) => checked?.liveness === true).length;
    const doubt = livenessDoubt(declared, 'set safetyOnly', { runs: results.length, livenessRuns });
    if (doubt !== undefined) throw new SuiteFailure(doubt);
  },
});
