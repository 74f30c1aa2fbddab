/** Hunts for one plant: replaying its recorded seed, searching, and finding a seed to record. */

import { existsSync } from 'node:fs';
import { type Hunt, kindOf, type Plant, steeredHunt } from '../../../checks/plants/plant.js';
import type { CheckKind } from '../../../spec/check.js';
import type { LocatedPlant } from './located-plant.js';
import { type Catch, isCaughtBy, type Trial, type TrialAnswer, tryInChild } from './trial.js';

/** How a hunt ended. */
export interface Verdict {
  /** A bug was caught by a named check, a control stayed green, or a check fault was noticed. */
  readonly asExpected: boolean;
  readonly answer: TrialAnswer;
  /** The first seed that was tried. */
  readonly seed: number;
  /** After a successful replay: the run in which the bug was caught, which can be recorded. */
  readonly replayed?: Catch;
  /** The seeds missed the bug while they drew their checks, so they were repeated with every check. */
  readonly neededThorough?: boolean;
}

/** Seeds that a recording tries to confirm before it gives up. */
const candidatesMax = 5;

/** What the expensive checks report. */
const ofExpensiveChecks: readonly CheckKind[] = ['RC', 'SEC', 'DUR'];

const foundIn = (answer: TrialAnswer): Catch | undefined => ('failure' in answer ? undefined : answer.found);

const isAsExpected = (plant: Plant, answer: TrialAnswer): boolean => {
  if ('failure' in answer) return false;
  const { found, selfTestFailed } = answer;
  switch (kindOf(plant)) {
    case 'bug':
      return isCaughtBy(plant.checks, found);
    case 'control':
      return found === undefined && !selfTestFailed;
    case 'check fault':
      // A checker that crashed has not missed the bug: it has shown nothing.
      return selfTestFailed || (found?.check !== 'JUDGE' && !isCaughtBy(plant.checks, found));
  }
};

type Seeds = Omit<Trial, 'registry' | 'system' | 'steering'>;

const attempt = async (located: LocatedPlant, plant: Plant, seeds: Seeds): Promise<Verdict> => {
  const missing = located.patchedFiles.find((file) => !existsSync(file));
  const answer =
    missing === undefined
      ? await tryInChild({
          registry: located.registry,
          system: located.system,
          steering: steeredHunt(located.bug),
          ...seeds,
        })
      : { failure: `a patch names the file ${missing}, which does not exist` };
  return { asExpected: isAsExpected(plant, answer), answer, seed: seeds.seed };
};

/**
 * Tries the plant's number of seeds from `seed` on. The first violation decides, whichever check reports it. Unless
 * `thorough`, the search is guided and draws its expensive checks. If it misses a bug that one of those checks could
 * report, the plain seeds are tried with all of them.
 */
export const search = async (located: LocatedPlant, seed: number, thorough = false): Promise<Verdict> => {
  const { plant, patches } = located;
  const kind = kindOf(plant);
  // One seed that catches the bug without the fault and misses it with the fault shows more than many quiet seeds.
  if (kind === 'check fault' && !thorough) return findSeed(located, seed);
  const seeds = { patches, hunt: plant.hunt, seed, runs: plant.hunt.runs, expected: plant.checks };
  // A bug that is reported proves that its checker works. A run without a report means little without the self-tests.
  if (kind !== 'bug') return attempt(located, plant, { ...seeds, selfTests: 'first', drawChecks: !thorough });
  if (!thorough) {
    const mayNeedMore = plant.checks.some((check) => ofExpensiveChecks.includes(check));
    const drawn = await attempt(located, plant, {
      ...seeds,
      selfTests: mayNeedMore ? 'never' : 'last',
      drawChecks: true,
      guided: true,
    });
    if (!mayNeedMore || 'failure' in drawn.answer || drawn.answer.found !== undefined) return drawn;
  }
  return { ...(await attempt(located, plant, { ...seeds, selfTests: 'last' })), neededThorough: !thorough };
};

/** More runs than any CPU limit allows. */
const defaultHunt: Hunt = { runs: 1e9, steps: 1000, mixed: true, monitored: true };

/** Searches as `ironkeel simulate` does, without the plant's hunt. Any check may report the bug, unless it crashed. */
export const searchWithDefaults = async (
  located: LocatedPlant,
  seed: number,
  cpuSecondsMax: number,
): Promise<Verdict> => {
  const { patches, plant } = located;
  // A bug in an application shows only in runs of that application.
  const { application } = plant.hunt;
  const hunt = { ...defaultHunt, ...(application && { application }) };
  const verdict = await attempt({ ...located, bug: { ...plant, hunt } }, plant, {
    patches,
    hunt: defaultHunt,
    seed,
    runs: defaultHunt.runs,
    cpuSecondsMax,
    expected: plant.checks,
    selfTests: 'never',
    drawChecks: true,
    guided: true,
  });
  const found = foundIn(verdict.answer);
  return { ...verdict, asExpected: found !== undefined && found.check !== 'JUDGE' };
};

/** Runs one seed. For a check fault, the seed must catch the bug alone, and must not once the fault is added. */
export const replay = async (
  located: LocatedPlant,
  { seed, scope }: Pick<Catch, 'seed' | 'scope'>,
  checksTrace = false,
): Promise<Verdict> => {
  const { plant, bug, patches } = located;
  const run = { hunt: bug.hunt, seed, scope, runs: 1 };
  const alone = await attempt(located, bug, { ...run, patches: bug.patches, selfTests: 'never', checksTrace });
  const replayed = foundIn(alone.answer);
  if (!alone.asExpected || replayed === undefined) return alone;
  let verdict = plant === bug ? alone : await attempt(located, plant, { ...run, patches, selfTests: 'never' });
  // The self-tests cost many runs, so they only get their turn if the seed does not show the fault.
  if (!verdict.asExpected) verdict = await attempt(located, plant, { ...run, patches, selfTests: 'first' });
  return verdict.asExpected ? { ...verdict, replayed } : verdict;
};

/**
 * Searches for a short run that catches the plant, and replays it in a new process: a catch that depended on earlier
 * runs of the search must not be recorded.
 */
export const findSeed = async (located: LocatedPlant, firstSeed: number): Promise<Verdict> => {
  const { bug } = located;
  const { patches, hunt, checks } = bug;
  const end = firstSeed + hunt.runs;
  for (let seed = firstSeed, candidates = 1; ; candidates++) {
    const seeds: Seeds = { patches, hunt, seed, runs: end - seed, selfTests: 'never', cheapestOf: checks };
    const searched = await attempt(located, bug, seeds);
    const found = foundIn(searched.answer);
    if (!searched.asExpected || found === undefined) return searched;
    // The first run of a process needs no confirmation.
    if (located.plant === bug && found.seed === seed) return { ...searched, replayed: found };
    const confirmed = await replay(located, found);
    seed = found.seed + 1;
    if (confirmed.asExpected || candidates === candidatesMax || seed === end) return confirmed;
  }
};
