/** Key snapshots in simulated clusters. */
import { afterEach, expect, test, vi } from 'vitest';
import type { RunResult } from '../../src/checks/simulator/run-result.js';
import { simulationNamed } from '../../src/cluster/registry/systems.js';
import { snapshotGoals } from '../../systems/ironkv/checks/simulation/key-snapshots.js';
import { KeySpace } from '../../systems/ironkv/client/key-space.js';
import { campaignOnly, isCampaign, sized } from '../campaign-size.js';

afterEach(() => void vi.restoreAllMocks());

const faults = ['loss', 'duplicate', 'reorder', 'partition'] as const;

/** Runs the seeds from `first` on, every `period`, until one fails or `isEnough`. */
const firstViolation = async (
  system: string,
  [first, period]: readonly [number, number],
  isEnough: (result: RunResult, runs: number) => boolean,
): Promise<RunResult['found']> => {
  const { run } = await simulationNamed(system, 'host');
  for (let runs = 1; runs <= 200; runs++) {
    const seed = first + period * (runs - 1);
    const result = await run({ seed, steps: 800, faults, nodes: undefined, tier: 'light' });
    if (result.found !== undefined || isEnough(result, runs)) return result.found;
  }
  return undefined;
};

/** The first seed of each suffices in CI, unless a change to the system alters its run. */
const snapshotSeeds = [22, 13] as const;
const redisSeeds = [61, 7] as const;

test.each([
  ['ironkv', snapshotGoals.filter((goal) => isCampaign || goal !== 'delete executed in a drain')],
  ...campaignOnly(['ironkv-replicated', snapshotGoals]),
])('%s keeps every check while a client takes and abandons snapshots', async (system, goals) => {
  let unreached: readonly string[] = goals;
  const found = await firstViolation(system, snapshotSeeds, ({ reached }, runs) => {
    unreached = unreached.filter((goal) => !reached[goal]);
    return unreached.length === 0 && runs >= sized(1, 40);
  });
  expect([found, unreached]).toEqual([undefined, []]);
});

test('the Redis model explains the commands that take snapshots', async () => {
  const spies = sized(['list'], ['list', 'count', 'clear']).map((name) => vi.spyOn(KeySpace.prototype, name));
  const areAllCalled = (): boolean => spies.every(({ mock }) => mock.calls.length >= sized(1, 5));
  expect(await firstViolation('ironkv', redisSeeds, areAllCalled)).toBeUndefined();
  expect(areAllCalled()).toBe(true);
});
