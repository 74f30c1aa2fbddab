/** A catch says nothing about a bug if its hunt makes correct code fail too, as a timeout below the round trip does. */
import { describe, expect, it } from 'vitest';
import { recordedSeedOf } from '../../src/tools/campaign/plants/seeds.js';
import { runTrial } from '../../src/tools/campaign/plants/trial-runs.js';
import { seeded } from './corpus.js';

/** Without patches, the trials can share this process and its compiled code. */
const runUnplanted = ({ registry, system }, hunt, seeds) =>
  runTrial({ registry, system, hunt, steering: hunt, patches: [], selfTests: 'never', ...seeds });

const bugs = seeded.filter(({ plant, bug }) => plant === bug);
const searchOf = ({ system, plant }) => [system, plant.hunt];
const oneEach = (keyOf) => new Map(bugs.map((located) => [JSON.stringify(keyOf(located)), located])).values();

/** Without their patches, two bugs with the same hunt and seed have the same run. */
const runOf = (located) => [...searchOf(located), recordedSeedOf(located).seed, recordedSeedOf(located).scope];

describe('without its bug', () => {
  for (const { registry, system, plant } of oneEach(searchOf))
    it(`the search for ${system}/${plant.id} finds nothing`, async () => {
      const answer = await runUnplanted({ registry, system }, plant.hunt, { seed: 1000, runs: 2, drawChecks: true });
      expect(answer).toMatchObject({ runs: 2, found: undefined });
    });

  for (const located of oneEach(runOf))
    it(`the recorded seed of ${located.system}/${located.plant.id} finds nothing`, async () => {
      const { seed, scope } = recordedSeedOf(located);
      const answer = await runUnplanted(located, located.plant.hunt, { seed, scope, runs: 1 });
      expect(answer).toMatchObject({ runs: 1, found: undefined });
    });
});
