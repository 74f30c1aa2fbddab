/** A campaign runs many seeds, adds up their results, and reports which coverage goals they reached. */

import { Guide } from '../guidance/guide.js';
import { OutOfTime, type RunOptions } from '../run-result.js';
import type { Mix } from './mix.js';
import { patienceOf, runsOf, type Seeds, seedsOf } from './plan.js';
import { runOnceOrTwice } from './run.js';
import { runSelfTests, type SelfTestCache } from './self-test-cache.js';
import type { Simulation } from './simulation.js';
import { type CampaignResult, CampaignSums } from './sums.js';

export { CampaignFailure, SilentCanaries } from './failure.js';
export { type Shard, seedsOf } from './plan.js';
export { type Simulation, simulationOf } from './simulation.js';
export { type CampaignResult, CampaignSums } from './sums.js';

/** Options for a campaign. */
export interface CampaignOptions extends RunOptions, Seeds, Mix {
  /** Real time after which the campaign ends, incomplete. */
  readonly timeLimitMs?: number | undefined;
  /** Runs every seed twice, and compares the traces. */
  readonly twice?: boolean | undefined;
  /**
   * After the first 16 full runs, replaces most full runs by mutations of runs that reached rare coverage. Light runs
   * are never mutated. By default, every run is an independent, plain seed.
   */
  readonly guided?: boolean | undefined;
  /** Skips the self-tests if this build has passed them. Without it, they always run. */
  readonly selfTestCache?: SelfTestCache | undefined;
  /** Called after each run with the totals so far. */
  readonly onRun?: (sums: CampaignSums) => void;
}

/** Runs the checker self-tests, then the seeds up to the first violation, in this thread. Throws `CampaignFailure`. */
export const campaign = async (simulation: Simulation, options: CampaignOptions): Promise<CampaignResult> => {
  const patience = patienceOf(options);
  const guide = options.guided === true ? new Guide() : undefined;
  let sums = new CampaignSums(seedsOf(options).length);
  try {
    const { silent, untried, violating, cached } = await runSelfTests(simulation, patience, options.selfTestCache);
    const runs = runsOf(options, silent, violating);
    const ofSelfTests = violating === undefined ? 0 : 1;
    sums = new CampaignSums(runs.length + ofSelfTests, untried, cached, seedsOf(options).length + ofSelfTests);
    if (violating !== undefined) sums.add(runs.length, { ...violating, same: undefined });
    for (const [place, plain] of runs.entries()) {
      const run = guide?.plan(place, plain) ?? plain;
      const order = { options: { ...run, ...patience }, twice: options.twice === true };
      const done = await runOnceOrTwice(simulation, order);
      sums.add(place, { ...done, options: run });
      guide?.add(place, run, done.result.coverage);
      options.onRun?.(sums);
      if (sums.complete) break;
      // Yield to the event loop, so that signal handlers can run.
      await new Promise(setImmediate);
    }
  } catch (error) {
    if (!(error instanceof OutOfTime)) throw error;
    sums.giveUp(error.message);
  }
  return { ...sums.result(), ...(guide && { guidance: guide.result(sums.runs) }) };
};
