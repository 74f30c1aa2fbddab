/** A campaign that lasts for a given time instead of a number of runs. Its runs depend only on the first seed. */
import { Guide } from '../guidance/guide.js';
import type { Found, RunOptions } from '../run-result.js';
import type { CampaignOptions } from './campaign.js';
import { SilentCanaries } from './failure.js';
import { runAt, runsPerFullRun } from './mix.js';
import { sharedOptionsOf } from './plan.js';
import { runConfirmed, runOnceOrTwice } from './run.js';
import { runSelfTests } from './self-test-cache.js';
import type { Simulation } from './simulation.js';
import { type CampaignResult, CampaignSums } from './sums.js';

/** A campaign may take this many times as long while some kind of request has not completed. */
const overtime = 3;

/**
 * Runs seeds until a violation, or until `spent()`, the share of the time that has passed, reaches 1. It makes at least
 * one full run. The self-tests come last, because only a pass depends on them. Throws `CampaignFailure`.
 */
export const timedCampaign = async (
  simulation: Simulation,
  options: Omit<CampaignOptions, 'runs'>,
  spent: () => number,
): Promise<CampaignResult> => {
  const first = sharedOptionsOf(options);
  const patience = { stepMsMax: options.stepMsMax };
  const guide = new Guide();
  const sums = new CampaignSums(Number.POSITIVE_INFINITY);
  const lacksReplies = (): boolean => Object.values(sums.result().completed ?? {}).includes(0);
  while (!sums.complete && (sums.runs < runsPerFullRun || spent() < (lacksReplies() ? overtime : 1))) {
    const place = sums.runs;
    const tier = (place + 1) % runsPerFullRun === 0 ? {} : { tier: 'light' as const };
    const plain = runAt({ ...first, ...tier }, place, { drawLightSteps: true, runs: place + 1 });
    const run = guide.plan(place, plain) ?? plain;
    const done = await runOnceOrTwice(simulation, { options: { ...run, ...patience }, twice: place === 0 });
    sums.add(place, { ...done, options: run });
    guide.add(place, run, done.result.coverage);
    options.onRun?.(sums);
    // Yield to the event loop, so that signal handlers can run.
    await new Promise(setImmediate);
  }
  if (sums.complete) return sums.result();
  const { silent, untried, violating } = await runSelfTests(simulation, patience, options.selfTestCache);
  if (silent.length > 0) throw new SilentCanaries(silent);
  if (violating !== undefined) sums.add(sums.runs, { ...violating, same: undefined });
  return { ...sums.result(), untried, complete: true };
};

/** A run and its violation. */
export interface FailingRun {
  readonly run: RunOptions;
  readonly found: Found;
}

/** A run of this length shrinks quickly. */
const stepsShortEnough = 60;
const stepsFirstTried = 200;

/** Tries the next seeds for an earlier violation of the same rule. That is much faster than shrinking a long run. */
export const earlierFailure = async (
  simulation: Simulation,
  first: FailingRun,
  goesOn: () => boolean,
): Promise<FailingRun> => {
  // A liveness violation shows only at its deadline, so a run that stalls earlier would not be much shorter.
  if (first.run.tier !== 'light' || first.found.check === 'LIVE') return first;
  let best = first;
  let { steps: length } = await simulation.run(first.run);
  for (let seed = first.run.seed + 1; length > stepsShortEnough && goesOn(); seed++) {
    const run = { ...first.run, seed, steps: Math.min(stepsFirstTried, length >> 1) };
    const { found, steps } = await runConfirmed(simulation, run);
    if (found?.rule === first.found.rule && steps < length) [best, length] = [{ run, found }, steps];
  }
  return best;
};
