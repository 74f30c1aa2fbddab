/** Every store passes the simulator's checks while it is full. */
import { expect, it } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { loadSystem } from '../../src/cluster/registry/systems.js';
import { campaignOnly, sized } from '../campaign-size.js';
import type { AnySystem } from '../upgrade/behavior.js';

/** Runs with wrong dates have the TTL probe, and no quota. */
const faults = faultNames.filter((name) => name !== 'date');

it.each<[string, readonly string[]]>([
  ['ironkv', ['full', 'piece refused']],
  ...campaignOnly<[string, readonly string[]]>(
    ['ironrsm', ['full']],
    ['raft', ['full']],
    ['wormpaxos', ['full']],
    ['ironkv-replicated', ['full']],
  ),
])('%s refines its spec under small quotas', async (name, goals) => {
  const system = await ((await loadSystem(name)) as AnySystem).simulated();
  const missing = new Set(goals);
  const draw: typeof system.draw = (random, options) => {
    const cluster = system.draw(random, options);
    return cluster.hasQuotas ? cluster : draw(random, options);
  };
  const reached: typeof system.reached = (transition) => {
    const { usedBytes = 0, limitBytes = Infinity } = system.definition.health?.state?.(transition.after).memory ?? {};
    if (usedBytes > limitBytes) missing.delete('full');
    if (transition.sends.some(({ message }) => 'full' in message)) missing.delete('piece refused');
    return system.reached(transition);
  };
  for (let seed = 1; seed <= sized(1, 3) || (missing.size > 0 && seed <= 20); seed++) {
    const { found } = await simulate(
      { ...system, draw, reached },
      { seed, steps: 1200, nodes: undefined, faults, drawChecks: true },
    );
    expect(found && { ...found, trace: [] }).toBeUndefined();
  }
  expect([...missing]).toEqual([]);
});
