/** The simulator checks the watches of a service. */
import { fileURLToPath } from 'node:url';
import { afterEach, expect, it, vi } from 'vitest';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { WatchClient } from '../../src/services/watch/watch-client.js';
import { ironrsm } from '../../systems/ironrsm/system.js';
import { isCampaign } from '../campaign-size.js';
import { firstReaching, goodRuns } from '../transformers/runs.js';

const gauge = fileURLToPath(new URL('./gauge.ts', import.meta.url));

afterEach(() => vi.restoreAllMocks());

it('a run passes with watchers, and fails if they miss their notifications', async () => {
  const system = await ironrsm.simulated(gauge);
  // Every third light run checks liveness.
  const options = { tier: 'light', steps: 150, nodes: 3, systemOptions: { changes: false } } as const;
  const run = await firstReaching(system, 'watcher woken', ['loss'], options, 3);
  vi.spyOn(WatchClient.prototype, 'receive').mockReturnValue();
  vi.spyOn(WatchClient.prototype, 'renew').mockReturnValue();
  expect((await simulate(system, run)).found).toMatchObject({ rule: 'a watcher is notified of a new result' });
});

it.runIf(isCampaign)('watchers follow a switch of versions and timers under all faults', async () => {
  const reached = await goodRuns(await ironrsm.simulated(`${gauge}#timed`), 20, faultNames);
  expect(reached['watcher woken']).toBeGreaterThan(0);
});
