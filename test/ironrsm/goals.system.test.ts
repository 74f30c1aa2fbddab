/** What a campaign of IronRSM owes depends on the faults that it is allowed. */
import { expect, test } from 'vitest';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { ironrsmGoals } from '../../systems/ironrsm/checks/simulation/goals.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';

test.each([
  ['forget', []],
  ['loss', ['forgetful replica let in again']],
] as const)('with the fault %s alone, the goals that are not owed are %j', async (fault, spared) => {
  const { reached } = await simulate(ironrsmSimulation, { seed: 1, steps: 10, faults: [fault], nodes: 3 });
  expect(ironrsmGoals.filter((goal) => !(goal in reached))).toEqual(spared);
});
