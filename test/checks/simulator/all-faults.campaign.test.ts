/** IronRSM holds under every fault, at other seeds than those of its refinement suite. */
import { describe, expect, it } from 'vitest';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';

const seeds = Array.from({ length: 20 }, (_, i) => i + 1);

describe('IronRSM under all faults', () => {
  const reached = new Map<string, number>();
  const fired = new Map<string, number>();

  it.each(seeds)('holds in 600 steps of seed %i', async (seed) => {
    const result = await simulate(ironrsmSimulation, { seed, steps: 600, faults: faultNames, nodes: undefined });
    expect(result.found).toBeUndefined();
    for (const [goal, count] of Object.entries(result.reached)) reached.set(goal, (reached.get(goal) ?? 0) + count);
    for (const [fault, count] of Object.entries(result.faultsFired)) fired.set(fault, (fired.get(fault) ?? 0) + count);
  });

  it('met every fault, and executed requests across view changes and truncations', () => {
    for (const fault of faultNames) expect(fired.get(fault), fault).toBeGreaterThan(0);
    for (const goal of ['executed request', 'view change', 'truncation'])
      expect(reached.get(goal), goal).toBeGreaterThan(0);
  });
});
