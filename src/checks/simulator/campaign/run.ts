/** One run of a campaign, done twice where its determinism is in question. */
import { OutOfTime, type RunOptions } from '../run-result.js';
import { CampaignFailure } from './failure.js';
import type { Simulation } from './simulation.js';
import type { CampaignRun } from './sums.js';

/** What to run. */
export interface RunOrder {
  readonly options: RunOptions;
  /** Whether to run it again, and compare the traces. */
  readonly twice: boolean;
}

/** Runs a seed. An exception, other than that it is out of time, says which seed it was. */
export const runOnceOrTwice = async (
  { run }: Simulation,
  { options, twice }: RunOrder,
): Promise<Omit<CampaignRun, 'options'>> => {
  try {
    const result = await run(options);
    const again = twice ? await run(options) : undefined;
    return { result, same: again === undefined ? undefined : again.traceHash === result.traceHash };
  } catch (error) {
    if (error instanceof OutOfTime) throw error;
    const why = error instanceof Error ? (error.stack ?? error.message) : String(error);
    throw new CampaignFailure(`the run of seed ${options.seed} did not finish: ${why}`, { cause: error });
  }
};
