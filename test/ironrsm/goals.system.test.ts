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

// These seeds reach the goals only with these faults and versions.
test.runIf(isCampaign)('five runs reach all other goals without a violation', async () => {
  const faults = faultNames.slice(0, faultNames.indexOf('disk') + 1);
  const goals: string[] = [];
  for (let seed = 341; seed <= 345; seed++) {
    const run = { seed, steps: 600, faults, nodes: undefined, holdVersion: 1, drawChecks: true };
    const { found, reached } = await simulate(ironrsmSimulation, run);
    expect(found).toBeUndefined();
    goals.push(...Object.keys(reached).filter((goal) => (reached[goal] ?? 0) > 0));
  }
  expect(ironrsmGoals.filter((goal) => !goals.includes(goal) && !campaignGoals.includes(goal))).toEqual([]);
});
