/** Replicas without host code, in the place of the host and under the same faults: the protocol runs them by itself. */
import { describe, expect, it } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import type { SimulatedSystem } from '../../src/checks/simulator/simulated-system.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { type Alone, alone } from '../../src/refinement/run/alone.js';
import { ironrsmSimulation } from '../../systems/ironrsm/checks/simulation/simulation.js';
import { ironrsmNodes } from '../../systems/ironrsm/nodes.js';
import type { RsmTypes } from '../../systems/ironrsm/refinement/types.js';
import { campaignOnly, sized } from '../campaign-size.js';

// The rest of a simulation looks at clients and at protocol states, which are the same.
const simulationOf = (nodes: typeof ironrsmNodes) =>
  ({ ...ironrsmSimulation, definition: alone(nodes) }) as unknown as SimulatedSystem<Alone<RsmTypes>>;

describe.each([
  ['with default settings', simulationOf(ironrsmNodes)],
  // Batches of a simulation are short. And whatever a system says here must cost neither safety nor progress.
  ...campaignOnly([
    'deferring all work that can be deferred',
    simulationOf({ ...ironrsmNodes, answersFirst: () => true }),
  ]),
])('replicas that run their protocol without host code, %s', (_, simulation) => {
  const reached = new Map<string, number>();

  // Without progress after the faults a run finds something, too.
  it.each(Array.from({ length: sized(3, 8) }, (_, i) => i + 1))(
    'are safe and live in 600 steps of seed %i',
    async (seed) => {
      const run = await simulate(simulation, { seed, steps: 600, faults: faultNames, nodes: undefined });
      expect(run.found).toBeUndefined();
      expect(run.livenessSteps).toBeGreaterThan(0);
      for (const [goal, count] of Object.entries(run.reached)) reached.set(goal, (reached.get(goal) ?? 0) + count);
    },
  );

  it("executed requests, changed views, re-proposed an earlier ballot's value, and caught up in both ways", () => {
    const goals = ['executed request', 'view change', 'inherited vote or filled gap', 'truncation'];
    for (const goal of [...goals, 'catch-up from the log', 'state transfer'])
      expect(reached.get(goal), goal).toBeGreaterThan(0);
  });
});
