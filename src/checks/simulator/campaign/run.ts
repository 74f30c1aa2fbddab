/** Executes one run of a campaign, optionally twice to check determinism. */
import { OutOfTime, type RunOptions, type RunResult } from '../run-result.js';
import { CampaignFailure } from './failure.js';
import type { Simulation } from './simulation.js';
import type { CampaignRun } from './sums.js';

/** What to run. */
export interface RunOrder {
  readonly options: RunOptions;
  /** Whether to run it again, and compare the traces. */
  readonly twice: boolean;
}

/**
 * Runs a seed. A run that fails with a subset of the checks is repeated with all of them. An omitted check may report
 * the bug closer to its cause, and a failing seed then has the same result in both modes.
 */
export const runConfirmed = async ({ run }: Simulation, options: RunOptions): Promise<RunResult> => {
  const result = await run(options);
  if (options.drawChecks !== true || result.found === undefined || result.endless === true) return result;
  // A violation must not be lost because the budget ends during its repeat.
  const thorough = await run({ ...options, drawChecks: false, isLate: undefined });
  // A system that is not deterministic may pass the second time, but it has failed once.
  return thorough.found === undefined ? result : thorough;
};

/** Runs a seed. Wraps any exception except `OutOfTime` in a `CampaignFailure` that names the seed. */
export const runOnceOrTwice = async (
  simulation: Simulation,
  { options, twice }: RunOrder,
): Promise<Omit<CampaignRun, 'options'>> => {
  try {
    const result = await runConfirmed(simulation, options);
    const repeat = result.found === undefined ? options : { ...options, isLate: undefined };
    const again = twice ? await runConfirmed(simulation, repeat) : undefined;
    return { result, same: again === undefined ? undefined : again.traceHash === result.traceHash };
  } catch (error) {
    if (error instanceof OutOfTime) throw error;
    const why = error instanceof Error ? (error.stack ?? error.message) : String(error);
    throw new CampaignFailure(`the run of seed ${options.seed} did not finish: ${why}`, { cause: error });
  }
};
