/** What a campaign of IronRSM owes depends on the faults that it is allowed. */
import { expect, test } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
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

// These seeds reach the goals only with these faults and at protocol version 1.
test('five runs reach the rare session and failover goals without a violation', async () => {
  const faults = faultNames.slice(0, faultNames.indexOf('disk') + 1);
  const goals: string[] = [];
  for (let seed = 341; seed <= 345; seed++) {
    const run = { seed, steps: 600, faults, nodes: undefined, holdVersion: 1, drawChecks: true };
    const { found, reached } = await simulate(ironrsmSimulation, run);
    expect(found).toBeUndefined();
    goals.push(...Object.keys(reached).filter((goal) => (reached[goal] ?? 0) > 0));
  }
  const rare = ['session of a key that had its share ended', 'reply gone', 'SEQNO_REUSED refused', 'leader replaced'];
  expect(goals).toEqual(expect.arrayContaining(rare));
});
