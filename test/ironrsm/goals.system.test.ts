/** What a campaign of IronRSM owes depends on the faults that it is allowed. */
import { expect, test } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { ironrsmGoals } from '../../systems/ironrsm/checks/simulation/goals.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';
import { isCampaign } from '../campaign-size.js';

test.each([
  ['forget', []],
  ['loss', ['forgetful replica let in again']],
] as const)('with only the fault %s, the goals that are not required are %j', async (fault, spared) => {
  const { reached } = await simulate(ironrsmSimulation, { seed: 1, steps: 10, faults: [fault], nodes: 3 });
  expect(ironrsmGoals.filter((goal) => !(goal in reached))).toEqual(spared);
});

/** Only the many runs of a campaign reach these. */
const campaignGoals = ['batch fetched', 'replica removed', 'four members got a fifth', 'one of five members removed'];

test.runIf(isCampaign)('at most 25 runs reach all other goals without a violation', async () => {
  const faults = faultNames.slice(0, faultNames.indexOf('disk') + 1);
  let unreached = ironrsmGoals.filter((goal) => !campaignGoals.includes(goal));
  for (let seed = 341; seed <= 365 && unreached.length > 0; seed++) {
    const run = { seed, steps: 600, faults, nodes: undefined, holdVersion: 1, drawChecks: true };
    const { found, reached } = await simulate(ironrsmSimulation, run);
    expect(found).toBeUndefined();
    unreached = unreached.filter((goal) => (reached[goal] ?? 0) === 0);
  }
  expect(unreached).toEqual([]);
});
