/** The link to a proved module catches bugs that are in both protocol and host, without the system's own invariants. */
import { describe, expect, it } from 'vitest';
import { locatedPlants } from '../../src/cli/plants/plants.js';
import type { LocatedPlant } from '../../src/tools/campaign/plants/located-plant.js';
import { tryInChild } from '../../src/tools/campaign/plants/trial.js';
import { ironrsmInvariants } from '../../systems/ironrsm/refinement/invariants/invariants.js';
import { campaignOnly } from '../campaign-size.js';

describe.each([
  ...campaignOnly(['ironrsm', 'MultiPaxos', ironrsmInvariants, ['M1', 'R21', 'R22', 'M2']]),
  ['ironrsm', 'Execution', ironrsmInvariants, ['R51']],
])('the link from %s to %s', (system, module, invariants, ids) => {
  it.each(ids)('refuses the plant %s', async (id) => {
    const located = (await locatedPlants(system))?.find(({ plant }) => plant.id === id) as LocatedPlant;
    const { registry, patches, plant } = located;
    const hunt = {
      ...plant.hunt,
      provedModules: true,
      monitored: false,
      withoutInvariants: invariants.map(({ name }) => name),
    };
    const run = { runs: hunt.runs, drawChecks: true, expected: ['REF'], selfTests: 'never' } as const;
    const foundFrom = async (seed) =>
      (await tryInChild({ registry, system, patches, hunt, steering: hunt, seed, ...run })).found;
    const rule = `every protocol step is allowed by the proved module ${module}`;
    let found = await foundFrom(1);
    // In some runs, the spec reports the bug before the module does.
    for (let tries = 1; tries < 10 && found && found.rule !== rule; tries++) found = await foundFrom(found.seed + 1);
    expect(found).toMatchObject({ check: 'REF', rule });
  });
});
