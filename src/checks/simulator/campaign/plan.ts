/** Which runs a campaign makes, in their order, and how long it has for them. */
import type { RunOptions, RunResult } from '../run-result.js';
import { withAliases } from '../system-options.js';
import { type Patience, realNowMs } from '../watchdog.js';
import { SilentCanaries } from './failure.js';
import { type Mix, runAt } from './mix.js';

/** A part of a campaign: of every `count` seeds the one at `index`, from 0. */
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

/** The seeds of a campaign, in their order. Shards of one campaign have no seed in common, and together all of them. */
export const seedsOf = ({ seed, runs, shard = { index: 0, count: 1 } }: Seeds): readonly number[] => {
  const seeds: number[] = [];
  for (let i = shard.index; i < runs; i += shard.count) seeds.push(seed + i);
  return seeds;
};

/** The patience of every run of a campaign that begins now. */
export const patienceOf = (options: Patience & { readonly timeLimitMs?: number | undefined }): Patience => ({
  stepMsMax: options.stepMsMax,
  untilMs: options.timeLimitMs === undefined ? options.untilMs : realNowMs() + options.timeLimitMs,
});

/**
 * The runs of a campaign after its canaries. Where the unchanged system violates something in their clusters, the
 * campaign is all but over: only its first seed is run, which may be asked for by itself; and not even that where the
 * violation is a step without an end, since it would take as long again. Throws `SilentCanaries`.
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
  const { everyCrashPoint, holdVersion, workloadVersion, triggers, drawChecks, mutations, reboots } = options;
  const ofCluster = { nodes, rate, clients, requests, ...withAliases(options) };
  return {
    seed: options.seed,
    steps,
    simulatedMs,
    faults,
    strengths,
    triggers,
    everyCrashPoint,
    holdVersion,
    workloadVersion,
    ...ofCluster,
    ...(options.tier === 'light' && { tier: options.tier }),
    ...(reboots === true && { reboots }),
    ...(drawChecks === true && { drawChecks }),
    ...(mutations && { mutations }),
  };
};
