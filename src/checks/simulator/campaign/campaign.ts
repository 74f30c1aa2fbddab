/** Campaigns: many seeds, their sums, and whether they reached what makes them worth something. */

import { OutOfTime, type RunOptions } from '../run-result.js';
import { patienceOf, runsOf, type Seeds, seedsOf } from './plan.js';
import { runOnceOrTwice } from './run.js';
import { runSelfTests, type SelfTestCache } from './self-test-cache.js';
import type { Simulation } from './simulation.js';
import { type CampaignResult, CampaignSums } from './sums.js';

export { CampaignFailure, SilentCanaries } from './failure.js';
export { type Shard, seedsOf } from './plan.js';
export { type Simulation, simulationOf } from './simulation.js';
export { type CampaignResult, CampaignSums } from './sums.js';

/** What a campaign is asked for. */
export interface CampaignOptions extends RunOptions, Seeds {
  /** Real time after which the campaign ends, incomplete. */
  readonly timeLimitMs?: number | undefined;
  /** Runs every seed twice, and compares the traces. */
  readonly twice?: boolean | undefined;
  /** Skips the self-tests if this build has passed them. Without it, they always run. */
  readonly selfTestCache?: SelfTestCache | undefined;
  /** Told after each run how far the sums are. */
  readonly onRun?: (sums: CampaignSums) => void;
}

/** Runs the canaries, then seeds until a violation or the end, in this thread. Throws `CampaignFailure`. */
export const campaign = async (simulation: Simulation, options: CampaignOptions): Promise<CampaignResult> => {
  const patience = patienceOf(options);
  let sums = new CampaignSums(seedsOf(options).length);
  try {
    const { silent, untried, violating, cached } = await runSelfTests(simulation, patience, options.selfTestCache);
    const runs = runsOf(options, silent, violating);
    sums = new CampaignSums(runs.length + (violating === undefined ? 0 : 1), untried, cached);
    if (violating !== undefined) sums.add(runs.length, { ...violating, same: undefined });
    for (const [place, run] of runs.entries()) {
      const order = { options: { ...run, ...patience }, twice: options.twice === true };
      sums.add(place, { ...(await runOnceOrTwice(simulation, order)), options: run });
      options.onRun?.(sums);
      if (sums.complete) break;
      // Lets signals in.
      await new Promise(setImmediate);
    }
  } catch (error) {
    if (!(error instanceof OutOfTime)) throw error;
    sums.giveUp(error.message);
  }
  return sums.result();
};
