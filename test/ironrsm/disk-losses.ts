/** Simulations of IronRSM in which every run has disks that lose durable data, and wrong dates. */
import { expect } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { storageGoals } from '../../src/checks/simulator/storage/storage-goals.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';

export const simulateDiskLosses = (seed: number, steps: number) =>
  simulate(ironrsmSimulation, {
    seed,
    steps,
    faults: faultNames.filter((name) => name !== 'forget'),
    strengths: { rollback: 1, truncate: 0.5, date: 0.3 },
    systemOptions: { changes: false },
  });

/** Expects no violation in any of the runs, and that together they reach every goal. Seeds draw the other faults. */
export const expectToSurviveDiskLosses = async (firstSeed: number, runs: number, steps: number): Promise<void> => {
  const goals = new Set<string>();
  for (let seed = firstSeed; seed < firstSeed + runs; seed++) {
    const { found, inconclusive, reached } = await simulateDiskLosses(seed, steps);
    expect({ seed, found, inconclusive }).toEqual({ seed });
    for (const [goal, count] of Object.entries(reached)) if (count > 0) goals.add(goal);
  }
  expect([...goals]).toEqual(expect.arrayContaining(Object.values(storageGoals)));
};
