/** The link to a proved module catches bugs that are in both protocol and host, without the system's own invariants. */
import { describe, expect, it } from 'vitest';
import type { LocatedPlant } from '../../src/campaign/plants/located-plant.js';
import { type RecordedSeed, recordedSeedOf } from '../../src/campaign/plants/seeds.js';
import { tryInChild } from '../../src/campaign/plants/trial.js';
import { locatedPlants } from '../../src/cli/plants/plants.js';
import { ironrsmInvariants } from '../../systems/ironrsm/refinement/invariants/invariants.js';
import { campaignOnly } from '../campaign-size.js';

/** The recorded seed of R51 ends at an unjustified reply, which the spec reports first. */
const ownRuns = { R51: { seed: 1, steps: 1274, scope: { faultKinds: 17, protocolVersion: 1 } } };

describe.each([
  ['ironrsm', 'MultiPaxos', ironrsmInvariants, ['M1', ...campaignOnly('R21', 'R22', 'M2')]],
  ['ironrsm', 'Execution', ironrsmInvariants, ['R51']],
])('the link from %s to %s', (system, module, invariants, ids) => {
  it.each(ids)('refuses the plant %s', async (id) => {
    const located = (await locatedPlants(system))?.find(({ plant }) => plant.id === id) as LocatedPlant;
    const { registry, patches, plant } = located;
    const { seed, scope, steps } = ownRuns[id] ?? (recordedSeedOf(located) as RecordedSeed);
    const hunt = {
      ...plant.hunt,
      steps: steps + 10,
      provedModules: true,
      withoutInvariants: invariants.map(({ name }) => name),
    };
    const run = { seed, scope, runs: 1, drawChecks: true, selfTests: 'never' } as const;
    expect(await tryInChild({ registry, system, patches, hunt, steering: hunt, ...run })).toMatchObject({
      found: { check: 'REF', rule: `every protocol step is allowed by the proved module ${module}` },
    });
  });
});
