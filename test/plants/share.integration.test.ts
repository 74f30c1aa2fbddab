/** CI's share of the plants: CONTRIBUTING.md, "Continuous integration". */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'vitest';
import { packageRoot } from '../../src/platform/package-root.js';
import type { LocatedPlant } from '../../src/tools/campaign/plants/located-plant.js';
import { hasChanged, recordedSeedOf } from '../../src/tools/campaign/plants/seeds.js';
import { Bench } from '../cli/command-line.js';
import { expectExplored, expectReplayed, explored, seeded } from './corpus.js';
import { inShare, select, shareOf } from './selection.js';

/** The cost of starting a process, in simulated steps. */
const startCost = 600;

/** For changed plants: about two replays. */
const changedBudget = 2_500;

/** Each of these takes half a minute or more. The campaign tier runs them. */
const largeExplorations = [
  'ironkv/ironkv/K11',
  'ironkv/ironkv/K12',
  'ironrsm/acceptor-crashes/U1',
  'ironrsm/acceptor-crashes/U2',
];

const costOf = (located: LocatedPlant): number => {
  const run = startCost + (recordedSeedOf(located)?.steps ?? 0);
  return located.plant.breaks === undefined ? run : 2 * run;
};

/** The digest of the source, so that a change of the manual replays the same plants as its parent. */
const revision = readFileSync(join(packageRoot, 'dist/.inputs-sha256'), 'utf8');
const share = shareOf(process.env.IRONKEEL_PLANT_SHARE, revision);
const candidates = seeded.map((located) => ({
  name: `${located.system}/${located.plant.id}`,
  cost: costOf(located),
  changed: hasChanged(located),
  located,
}));
const { rotating, changed, deferred } = select(candidates, share, revision, changedBudget);

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const run = (...args: readonly string[]) => bench.run(...args);

describe(`IRONKEEL_PLANT_SHARE=${share.index}/${share.count}`, () => {
  for (const { name, located } of rotating) it(`${name} is caught by its seed`, () => expectReplayed(run, located));

  for (const { name, located } of changed)
    it(`${name} has changed, and is still caught by its seed`, () => expectReplayed(run, located));

  for (const { name } of deferred)
    it(`${name} has changed, but exceeds CI's budget`, ({ skip }) => skip('run: ironkeel plants --record --changed'));

  const small = explored.filter(({ model, id }) => !largeExplorations.includes(`${model}/${id}`));
  for (const { model, id } of inShare(small, share))
    it(`${id} is found in the model ${model}`, () => expectExplored(run, model, id));
});
