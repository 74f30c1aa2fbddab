/** The simulator checks the watches of a service. */
import { fileURLToPath } from 'node:url';
import { afterEach, expect, it, vi } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { WatchClient } from '../../src/system/watch/watch-client.js';
import { ironrsm } from '../../systems/ironrsm/system.js';
import { sized } from '../campaign-size.js';
import { firstFound, goodRuns } from '../transformers/runs.js';

const gauge = fileURLToPath(new URL('./gauge.ts', import.meta.url));
const light = { tier: 'light', steps: 250 } as const;

afterEach(() => vi.restoreAllMocks());

it('watchers get the current result once the faults heal', async () => {
  const reached = await goodRuns(await ironrsm.simulated(gauge), sized(7, 300), faultNames, light);
  expect(reached['watcher woken']).toBeGreaterThan(0);
});

it('a client that never renews its watches misses a result', async () => {
  vi.spyOn(WatchClient.prototype, 'renew').mockReturnValue();
  expect(await firstFound(await ironrsm.simulated(gauge), faultNames, light)).toMatchObject({
    code: 'NO_PROGRESS',
    evidence: { waitingFor: expect.arrayContaining([expect.stringContaining('the watch of')]) },
  });
});
