/**
 * Decides which runs of a campaign are light (without transport and disk) and which are full. The choice depends on a
 * run's index and the number of runs, and never on timing or threads.
 */

import { lightStepsOf } from '../light/light-run.js';
import { campaignLinks } from '../links/link.js';
import type { RunOptions } from '../run-result.js';

/** How a campaign chooses the tier and the length of its runs. */
export interface Mix {
  /** Mixes light and full runs. By default, every run has the campaign's `tier`. */
  readonly mixed?: boolean | undefined;
  /** Whether each light run's seed decides its length, instead of `steps`. */
  readonly drawLightSteps?: boolean | undefined;
  /** Further full runs, which are made only while some goal is unreached. */
  readonly spareRuns?: number | undefined;
  /** Whether a few runs have links with a delay and a rate, in place of faults. */
  readonly someLinks?: boolean | undefined;
}

/** Only full runs reach the goals of storage and transport, so a campaign of up to this many runs has no light runs. */
export const fullRunsMin = 30;

/** At this ratio, the two tiers take similar CPU time. */
export const runsPerFullRun = 8;

/** With `someLinks`, one run in this many is on links. A default campaign thus uses each of `campaignLinks`. */
const runsPerLinkRun = 75;

/** The campaign is cut into equal blocks with one full run each, so any part of it has both tiers. */
const isFull = (index: number, runs: number): boolean => {
  if (index >= runs) return true;
  const blocks = Math.min(runs, Math.max(fullRunsMin, Math.ceil(runs / runsPerFullRun)));
  const block = Math.floor((index * blocks) / runs);
  const start = Math.ceil((block * runs) / blocks);
  const end = Math.ceil(((block + 1) * runs) / blocks);
  // Vary the position within the block. With a fixed position and 2, 4 or 8 shards, one shard would get every full run.
  return index === end - 1 - (block % (end - start));
};

/**
 * Fault strengths for every other spare run, which aim at the coverage goals of `rollback` and `truncate`. Few ordinary
 * seeds reach these goals, because the `forget` fault turns both faults off.
 */
const forStorageGoals = ({ faults, strengths }: RunOptions): Pick<RunOptions, 'strengths'> => {
  const wanted = Object.entries({ forget: 0, rollback: 1, truncate: 0.3 });
  const allowed = wanted.filter(([name]) => faults.some((fault) => fault === name));
  return allowed.some(([, strength]) => strength > 0)
    ? { strengths: { ...Object.fromEntries(allowed), ...strengths } }
    : {};
};

/** The run at `index` of a campaign, from 0. `first` has the first seed, and the options that all runs share. */
export const runAt = (first: RunOptions, index: number, mix: Mix & { readonly runs: number }): RunOptions => {
  const seed = first.seed + index;
  if (mix.someLinks === true && index < mix.runs && (index + 1) % runsPerLinkRun === 0) {
    const link = campaignLinks[Math.floor(index / runsPerLinkRun) % campaignLinks.length];
    return { ...first, seed, link, faults: [], reboots: false };
  }
  const isLight = mix.mixed === true ? !isFull(index, mix.runs) : first.tier === 'light';
  if (index >= mix.runs && index % 2 === 0) return { ...first, seed, ...forStorageGoals(first) };
  if (!isLight) return { ...first, seed };
  return { ...first, seed, tier: 'light', steps: mix.drawLightSteps === true ? lightStepsOf(seed) : first.steps };
};
