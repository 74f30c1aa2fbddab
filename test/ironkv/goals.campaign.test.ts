/** IronKV in many simulated clusters. */
import { expect, test } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { ironkvSimulation } from '../../systems/ironkv/checks/simulation/simulation.js';

const faults = faultNames.filter((name) => name !== 'crash');

test('clusters keep every check while ranges move, and reach every goal', async () => {
  const reached = new Map<string, number>();
  for (let seed = 500; seed < 524; seed++) {
    const result = await simulate(ironkvSimulation, {
      seed,
      steps: 300,
      faults,
      nodes: undefined,
    });
    expect(result.found, `seed ${seed}`).toBeUndefined();
    expect(result.inconclusive, `seed ${seed}`).toBeUndefined();
    expect(result.stepsChecked).toBe(result.steps);
    for (const [goal, count] of Object.entries(result.reached)) reached.set(goal, (reached.get(goal) ?? 0) + count);
  }
  for (const goal of ironkvSimulation.goals) expect(reached.get(goal), goal).toBeGreaterThan(0);
});
