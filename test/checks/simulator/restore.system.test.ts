/** Hosts go on from the states of their protocol: of every system, and under faults that make states large. */
import { describe, expect, it } from 'vitest';
import { ironkv } from '../../../systems/ironkv/system.js';
import { ironrsm } from '../../../systems/ironrsm/system.js';
import { lockServ, lockServSeqNum } from '../../../systems/lockserv/system.js';
import { primaryBackup } from '../../../systems/primary-backup/system.js';
import { campaignOnly, isCampaign, sized } from '../../campaign-size.js';
import { lockSimulation } from '../../lock/lock.js';
import { restoredIn } from './restoring.js';

const systems = [
  ['the lock', async () => restoredIn(lockSimulation, [1, ...campaignOnly(2, 3)])],
  ['primary and backup', async () => restoredIn(await primaryBackup.simulated(), [1, ...campaignOnly(2, 3)])],
  ['LockServ', async () => restoredIn(await lockServ.simulated(), [1, 2, ...campaignOnly(3, 4, 5, 6, 7, 8)], {})],
  [
    'LockServ with numbers on its packets',
    async () => restoredIn(await lockServSeqNum.simulated(), [1, 2, ...campaignOnly(3, 4, 5, 6, 7, 8)], {}),
  ],
  ['IronRSM', async () => restoredIn(await ironrsm.simulated(), [1, ...campaignOnly(2)])],
  ['IronKV', async () => restoredIn(await ironkv.simulated(), [1, ...campaignOnly(2, 3)])],
] as const;

describe('a host resumes from a protocol state', () => {
  it.each(systems)('%s', async (_, runs) => {
    const { restored, restarts } = await runs();
    expect(restored).toBeGreaterThan(sized(10, 100));
    expect(restarts).toBeGreaterThan(sized(0, 1));
  });
});

const seeds = Array.from({ length: 20 }, (_, i) => i + 1);
const strengths = { loss: 0.5, delay: 0.5, reorder: 0.5, partition: 0.7, pause: 0.5, jump: 0.3 };

const cases = [
  ['IronRSM', async () => restoredIn(await ironrsm.simulated(), seeds, strengths)],
  ['IronKV', async () => restoredIn(await ironkv.simulated(), seeds, strengths)],
] as const;

describe.runIf(isCampaign)('a host resumes from a protocol state under any network faults', () => {
  it.each(cases)('%s', { timeout: 300_000 }, async (_, runs) => {
    const { restored, restarts } = await runs();
    expect(restored).toBeGreaterThan(2_000);
    expect(restarts).toBeGreaterThan(40);
  });
});
