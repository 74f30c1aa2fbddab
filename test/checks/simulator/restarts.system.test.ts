/** Hosts that cannot go on from the states of their protocol, in the place of one whose process ended. */
import { describe, expect, it } from 'vitest';
import { noFaults } from '../../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import type { SystemDefinition } from '../../../src/refinement/definition.js';
import { type LockTypes, lockSimulation, lockSystem } from '../../lock/lock.js';

describe('a restarted node', () => {
  const run = { seed: 1, steps: 300, nodes: 3, faults: [], strengths: { ...noFaults(), restart: 1 } };
  const runWith = (definition: SystemDefinition<LockTypes>) => simulate({ ...lockSimulation, definition }, run);

  it('is rejected if its host does not resume from the recovered state', async () => {
    const restore: typeof lockSystem.restore = (host, state) => {
      lockSystem.restore?.(host, state);
      host.epoch++;
    };
    const { found } = await runWith({ ...lockSystem, restore });
    expect(found).toMatchObject({ code: 'STATE_MISMATCH', evidence: { component: 'epoch' } });
  });

  it('runs its protocol if the host code cannot be restored', async () => {
    const { restore: _, ...definition } = lockSystem;
    const { found, understudies } = await runWith(definition);
    expect(found).toBeUndefined();
    expect(understudies).toBeGreaterThan(0);
  });
});
