/** Runs in which a correct cluster once missed a liveness goal of the simulator. */
import { expect, test } from 'vitest';
import { allFaultNames, selectFaults } from '../../src/checks/simulator/faults/faults.js';
import { safeFaults } from '../../src/checks/simulator/faults/faults-of-network.js';
import { simulationNamed } from '../../src/cluster/registry/systems.js';

const run = async (seed: number) => {
  const simulation = await simulationNamed('ironkv', 'host');
  const faults = selectFaults(safeFaults(simulation.claims, allFaultNames));
  return simulation.run({ seed, tier: 'full', steps: 2000, drawChecks: true, ...faults });
};

test('demands no progress from IronKV if a rolled-back host refuses to start after the heal', async () => {
  const { found, faultsFired, checked } = await run(7380055);
  expect([found, faultsFired.rollback, checked?.liveness]).toEqual([undefined, 1, false]);
});

test('joins the next tag although no host takes a step after the last move', async () => {
  const { found, checked } = await run(7380065);
  expect([found, checked?.liveness]).toEqual([undefined, true]);
});
