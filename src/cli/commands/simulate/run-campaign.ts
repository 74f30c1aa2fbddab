/** Runs a campaign with a progress line, on worker threads if it is large enough. */
import { availableParallelism } from 'node:os';
import {
  type CampaignOptions,
  type CampaignResult,
  type CampaignSums,
  campaign,
} from '../../../checks/simulator/campaign/campaign.js';
import type { Simulation } from '../../../checks/simulator/campaign/simulation.js';
import { campaignInWorkers } from '../../../checks/simulator/campaign/workers.js';
import type { ExecutedScript } from '../../../checks/simulator/line-coverage/recorder.js';
import type { simulationNamed } from '../../../cluster/registry/systems.js';
import { ProgressLine } from '../../output/progress.js';

/** Below this total number of steps, starting threads takes longer than the runs. */
const stepsWorthThreads = 60_000;

/** Workers need built files, which tests that run from source lack. A plant's loader patches only this thread. */
const threadsWork = (): boolean => import.meta.url.endsWith('.js') && process.env.IRONKEEL_PLANT === undefined;

const jobsFor = ({ runs, steps }: CampaignOptions, asked: number | undefined): number => {
  if (!threadsWork()) return 1;
  if (asked !== undefined) return Math.min(asked, runs);
  return runs * steps < stepsWorthThreads ? 1 : Math.min(availableParallelism(), runs);
};

/** Shows how far a campaign of `total` runs is. */
const progressOn = (line: ProgressLine, total: number): ((sums: CampaignSums) => void) => {
  const startMs = performance.now();
  return (sums) =>
    line.show(
      () => {
        const rate = Math.round((1000 * sums.steps) / (performance.now() - startMs));
        return `${sums.runs} of ${Math.max(total, sums.runs)} runs, ${rate} steps/s, ${sums.goals.reached} of ${sums.goals.all} goals`;
      },
      { done: Math.min(sums.runs, total), total },
    );
};

/** Runs a campaign, on `jobs` threads if possible. Workers load the simulation from the arguments in `named`. */
export const runCampaign = async (
  named: Readonly<Parameters<typeof simulationNamed>>,
  simulation: Simulation,
  options: CampaignOptions,
  jobs: number | undefined,
  executedByWorkers?: ExecutedScript[],
): Promise<CampaignResult> => {
  const threads = jobsFor(options, jobs);
  const line = new ProgressLine();
  const watched = { ...options, onRun: progressOn(line, Math.ceil(options.runs / (options.shard?.count ?? 1))) };
  const module = new URL('../../../cluster/registry/systems.js', import.meta.url).href;
  try {
    if (threads === 1) return await campaign(simulation, watched);
    const source = { module, name: 'simulationNamed', args: named };
    return await campaignInWorkers(simulation, source, watched, threads, executedByWorkers);
  } finally {
    line.clear();
  }
};
