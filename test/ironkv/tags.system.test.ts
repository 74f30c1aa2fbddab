/** Simulated runs whose keys have tags. */
import { afterEach, expect, test, vi } from 'vitest';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { SimulatedAdministrator } from '../../systems/ironkv/checks/simulation/administrator.js';
import { ironkvSimulation } from '../../systems/ironkv/checks/simulation/simulation.js';
import { ironkvSnapshots } from '../../systems/ironkv/refinement/snapshots.js';

afterEach(() => void vi.restoreAllMocks());

const run = async (seed: number) => {
  const systemOptions = { tags: true, busyAdministrators: true, changingShare: 0 };
  return (await simulate(ironkvSimulation, { seed, steps: 400, faults: ['loss', 'delay'], systemOptions })).found;
};

const firstFailure = async () => {
  for (let seed = 1; seed <= 30; seed++) {
    const found = await run(seed);
    if (found !== undefined) return found;
  }
  return undefined;
};

test('a run fails if a tag stays split after a take-back', async () => {
  vi.spyOn(SimulatedAdministrator.prototype, 'move').mockImplementation(() => undefined);
  const found = await firstFailure();
  expect(found).toMatchObject({
    code: 'NO_PROGRESS',
    evidence: { waitingFor: [expect.stringContaining('inside tags')] },
  });
  vi.restoreAllMocks();
  expect(await run(found?.seed ?? 0)).toBeUndefined();
});

test.each(['keep', 'spread'] as const)('a run fails if a restore ignores tags in the placement %s', async (plain) => {
  const portable = ironkvSnapshots.portable as Required<NonNullable<typeof ironkvSnapshots.portable>>;
  const { placed } = portable;
  vi.spyOn(portable, 'placed').mockImplementation((initial, data, request) => {
    const wholeTags = request.placements.includes(plain) ? undefined : request.wholeTags;
    return placed(initial, data, { ...request, wholeTags });
  });
  expect(await firstFailure()).toMatchObject({ code: 'RESTORE_WRONG', rule: 'a restore puts no bound inside a tag' });
});
