/** Which runs a campaign makes, in their order, and how long it has for them. */
import type { RunOptions, RunResult } from '../run-result.js';
import { systemOptionsOf } from '../system-options.js';
import { type Patience, realNowMs } from '../watchdog.js';
import { SilentCanaries } from './failure.js';
import { type Mix, runAt } from './mix.js';

/** Selects every `count`-th seed of a campaign, starting at the zero-based `index`. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

/** The seeds `seed` to `seed + runs - 1`, or a shard of them. */
export interface Seeds {
  readonly seed: number;
  readonly runs: number;
  readonly shard?: Shard | undefined;
}

/** The seeds of a campaign, in order. Its shards partition the seeds. */
export const seedsOf = ({ seed, runs, shard = { index: 0, count: 1 } }: Seeds): readonly number[] => {
  const seeds: number[] = [];
  for (let i = shard.index; i < runs; i += shard.count) seeds.push(seed + i);
  return seeds;
};

/** The time limits for every run of a campaign that starts now. */
export const patienceOf = (options: Patience & { readonly timeLimitMs?: number | undefined }): Patience => ({
  stepMsMax: options.stepMsMax,
  untilMs: options.timeLimitMs === undefined ? options.untilMs : realNowMs() + options.timeLimitMs,
});

/**
 * The runs that follow the self-tests. If the unmodified system failed during the self-tests, only the first seed is
 * run, since the user may have asked for that seed. If the failure was a hung step, no seed is run, to avoid another
 * timeout. Throws `SilentCanaries`.
 */
export const runsOf = (
  options: Seeds & RunOptions & Mix,
  silent: readonly string[],
  violating: { readonly result: Pick<RunResult, 'endless'> } | undefined,
): readonly RunOptions[] => {
  if (silent.length > 0) throw new SilentCanaries(silent);
  const seeds = seedsOf({ ...options, runs: options.runs + (options.spareRuns ?? 0) });
  const wanted = violating === undefined ? seeds : seeds.slice(0, violating.result.endless === true ? 0 : 1);
  const first = sharedOptionsOf(options);
  return wanted.map((seed) => runAt(first, seed - first.seed, options));
};

/** The options that all runs of a campaign share, with its first seed. */
export const sharedOptionsOf = (options: RunOptions): RunOptions => {
  const { steps, simulatedMs, faults, strengths, nodes, rate, clients, requests } = options;
  const { everyCrashPoint, holdVersion, triggers, drawChecks, mutations, reboots } = options;
  const ofCluster = { nodes, rate, clients, requests, systemOptions: systemOptionsOf(options) };
  return {
    seed: options.seed,
    steps,
    simulatedMs,
    faults,
    strengths,
    triggers,
    everyCrashPoint,
    holdVersion,
    ...ofCluster,
    ...(options.tier === 'light' && { tier: options.tier }),
    ...(reboots === true && { reboots }),
    ...(drawChecks === true && { drawChecks }),
    ...(mutations && { mutations }),
    ...(options.link && { link: options.link }),
  };
};
