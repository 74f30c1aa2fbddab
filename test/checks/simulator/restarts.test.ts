/** Hosts go on from the states of their protocol, in the place of one whose process ended. */
import { describe, expect, it } from 'vitest';
import { noFaults } from '../../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import type { SystemDefinition } from '../../../src/refinement/definition.js';
import { ironkv } from '../../../systems/ironkv/system.js';
import { ironrsm } from '../../../systems/ironrsm/system.js';
import { lockServ, lockServSeqNum } from '../../../systems/lockserv/system.js';
import { primaryBackup } from '../../../systems/primary-backup/system.js';
import { type LockTypes, lockSimulation, lockSystem } from '../../lock/lock.js';
import { restoredIn } from './restoring.js';

const cases = [
  ['the lock', async () => restoredIn(lockSimulation, [1, 2, 3])],
  ['primary and backup', async () => restoredIn(await primaryBackup.simulated(), [1, 2, 3])],
  ['LockServ', async () => restoredIn(await lockServ.simulated(), [1, 2, 3, 4, 5], {})],
  [
    'LockServ with numbers on its packets',
    async () => restoredIn(await lockServSeqNum.simulated(), [1, 2, 3, 4, 5, 6, 7, 8], {}),
  ],
  ['IronRSM', async () => restoredIn(await ironrsm.simulated(), [1, 2])],
  ['IronKV', async () => restoredIn(await ironkv.simulated(), [1, 2, 3])],
] as const;

describe('a host goes on from a state of its protocol', () => {
  it.each(cases)('%s', async (_, runs) => {
    const { restored, restarts } = await runs();
    expect(restored).toBeGreaterThan(100);
    expect(restarts).toBeGreaterThan(1);
  });
});

describe('a node that comes back', () => {
  const run = { seed: 1, steps: 300, nodes: 3, faults: [], strengths: { ...noFaults(), restart: 1 } };
  const runWith = (definition: SystemDefinition<LockTypes>) => simulate({ ...lockSimulation, definition }, run);

  it('is refused where its host does not go on from there', async () => {
    const restore: typeof lockSystem.restore = (host, state) => {
      lockSystem.restore?.(host, state);
      host.epoch++;
    };
    const { found } = await runWith({ ...lockSystem, restore });
    expect(found).toMatchObject({ code: 'STATE_MISMATCH', evidence: { component: 'epoch' } });
  });

  it('runs its protocol where nobody can restore host code', async () => {
    const { restore: _, ...definition } = lockSystem;
    const { found, understudies } = await runWith(definition);
    expect(found).toBeUndefined();
    expect(understudies).toBeGreaterThan(0);
  });
});
