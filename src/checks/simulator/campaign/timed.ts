/** A campaign that lasts for a given time instead of a number of runs. Its runs depend only on the first seed. */
import { Guide } from '../guidance/guide.js';
import { type Found, OutOfTime, type RunOptions } from '../run-result.js';
import type { Patience } from '../watchdog.js';
import type { CampaignOptions } from './campaign.js';
import { SilentCanaries } from './failure.js';
import { runAt, runsPerFullRun } from './mix.js';
import { sharedOptionsOf } from './plan.js';
import { runConfirmed, runOnceOrTwice } from './run.js';
import { runSelfTests } from './self-test-cache.js';
import type { Simulation } from './simulation.js';
import { type CampaignResult, CampaignSums } from './sums.js';

/** When the parts of a campaign end, as readings of `clock`. */
export interface TimeLimits {
  readonly clock: () => number;
  /** No run starts after this, unless a later limit applies. */
  readonly endMs: number;
  /** Applies until the first full run has been made. */
  readonly fullRunEndMs: number;
  /** Applies while no run or some kind of request has not completed. It also aborts the run in flight. */
  readonly runsEndMs: number;
  readonly selfTestsEndMs: number;
}

/** `undefined` if the work ran out of time. */
const inTime = <A>(work: Promise<A>): Promise<A | undefined> =>
  work.catch((error: unknown) => (error instanceof OutOfTime ? undefined : Promise.reject(error)));

/**
 * Runs seeds until a violation, or until the time has passed. The self-tests come last, because only a pass depends on
 * them. Throws `CampaignFailure`.
 */
export const timedCampaign = async (
  simulation: Simulation,
  options: Omit<CampaignOptions, 'runs'>,
  { clock, endMs, fullRunEndMs, runsEndMs, selfTestsEndMs }: TimeLimits,
): Promise<CampaignResult> => {
  const first = sharedOptionsOf(options);
  const patienceUntil = (ms: number): Patience => ({ stepMsMax: options.stepMsMax, isLate: () => clock() >= ms });
  const guide = new Guide();
  const sums = new CampaignSums(Number.POSITIVE_INFINITY);
  const lastStartMs = (): number => {
    if (sums.runs === 0 || Object.values(sums.result().completed ?? {}).includes(0)) return runsEndMs;
    return sums.runs < runsPerFullRun ? fullRunEndMs : endMs;
  };
  while (!sums.complete && clock() < lastStartMs()) {
    const place = sums.runs;
    const tier = (place + 1) % runsPerFullRun === 0 ? {} : { tier: 'light' as const };
    const plain = runAt({ ...first, ...tier }, place, { drawLightSteps: true, runs: place + 1 });
    const run = guide.plan(place, plain) ?? plain;
    const order = { options: { ...run, ...patienceUntil(runsEndMs) }, twice: place === 0 };
    const done = await inTime(runOnceOrTwice(simulation, order));
    if (done === undefined) {
      sums.giveUp(`seed ${run.seed}`);
      break;
    }
    sums.add(place, { ...done, options: run });
    guide.add(place, run, done.result.coverage);
    options.onRun?.(sums);
    // Yield to the event loop, so that signal handlers can run.
    await new Promise(setImmediate);
  }
  if (sums.complete) return sums.result();
  const unfinished = (what: string): CampaignResult => ({
    ...sums.result(),
    inconclusive: `${what} within the time limit; raise --seconds`,
  });
  if (sums.runs === 0) return unfinished('no simulated run finished');
  const report = await inTime(runSelfTests(simulation, patienceUntil(selfTestsEndMs), options.selfTestCache));
  if (report === undefined) return unfinished("the checkers' self-tests did not finish");
  const { silent, untried, violating } = report;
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
