/** Runs use the settings of real nodes and clients. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { runAt } from '../../../src/checks/simulator/campaign/mix.js';
import { drawNodeSettings, type NodeSettings } from '../../../src/checks/simulator/node-settings.js';
import { type RunOptions, simulate } from '../../../src/checks/simulator/simulator.js';
import { SimulatedDisk } from '../../../src/checks/simulator/storage/simulated-disk.js';
import { CongestionControl } from '../../../src/client/congestion-control.js';
import { Sealing } from '../../../src/network/encryption/sealing.js';
import { DurableClock } from '../../../src/node/durable-clock.js';
import { ClientCore } from '../../../src/replication/client/core.js';
import { ironkvSimulation } from '../../../systems/ironkv/checks/simulation/simulation.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import { sized } from '../../campaign-size.js';
import { lockSimulation } from '../../lock/lock.js';

afterEach(() => vi.restoreAllMocks());

const seedWith = (wanted: (settings: NodeSettings) => boolean): number =>
  Array.from({ length: 500 }, (_, seed) => seed).findIndex((seed) => wanted(drawNodeSettings({ seed })));

const base: RunOptions = { seed: 3, steps: 150, faults: [], nodes: 3, drawChecks: true };
const light: RunOptions = { ...base, tier: 'light' };
const withKeys: RunOptions = {
  ...base,
  seed: seedWith(({ keys }) => keys),
  faults: ['loss'],
  strengths: { loss: 0.2 },
};
const durable: RunOptions = {
  ...base,
  seed: seedWith(({ fullStart }) => fullStart),
  faults: ['restart'],
  strengths: { restart: 1 },
};

const lock = (run: RunOptions) => simulate(lockSimulation, run);
const ironrsm = (run: RunOptions) => simulate(ironrsmSimulation, run);
const ironkv = (run: RunOptions) => simulate(ironkvSimulation, run);

it.each([
  ["IronRSM's congestion control", ironrsm, light, () => vi.spyOn(CongestionControl.prototype, 'allows')],
  ["IronKV's congestion control", ironkv, light, () => vi.spyOn(CongestionControl.prototype, 'allows')],
  ['batching in clients', ironrsm, light, () => vi.spyOn(ClientCore.prototype, 'flush')],
  ['encryption', lock, withKeys, () => vi.spyOn(Sealing.prototype, 'open')],
  ['the full start', lock, durable, () => vi.spyOn(DurableClock.prototype, 'start')],
])('a run has %s', async (_, simulated, run, spyOn) => {
  const spy = spyOn();
  expect((await simulated(run)).found).toBeUndefined();
  expect(spy).toHaveBeenCalled();
});

it('an encrypted run replays', async () => {
  expect(await lock(withKeys)).toEqual(await lock(withKeys));
});

describe('a seed that injects an exception into hosts', () => {
  const seed = seedWith(({ hostFailsAt: [first = 0] }) => first > 5 && first < 20);
  const run: RunOptions = { ...base, seed, faults: ['restart'], strengths: { restart: 0 } };

  it('goes on with the understudy, unless the system states an exception', async () => {
    const { found, understudies } = await lock(run);
    expect(found).toBeUndefined();
    expect(understudies).toBeGreaterThan(0);
    const excepted = { ...lockSimulation, exceptions: { understudy: 'The protocol has no timers.' } };
    expect((await simulate(excepted, run)).understudies).toBe(0);
  });

  it("still reports the host's own exception", async () => {
    const { definition } = lockSimulation;
    const next = (): never => {
      throw new Error('a real bug');
    };
    const createHost: typeof definition.createHost = (constants, me) =>
      Object.assign(definition.createHost(constants, me), me.startsWith('10.0.0.1:') ? { next } : {});
    const { found } = await simulate({ ...lockSimulation, definition: { ...definition, createHost } }, run);
    expect(found).toMatchObject({ code: 'HOST_THREW', evidence: { message: 'a real bug' } });
  });
});

describe('the simulated disk', () => {
  it.each(['read', 'write'] as const)('exposes code that takes a short %s for a whole one', async (call) => {
    const real = SimulatedDisk.prototype[call];
    vi.spyOn(SimulatedDisk.prototype, call).mockImplementation(function (
      this: SimulatedDisk,
      ...args: Parameters<SimulatedDisk['read']>
    ) {
      const [file, , , length, position] = args;
      real.apply(this, args);
      return call === 'write' ? length : Math.max(0, Math.min(length, this.size(file) - position));
    });
    const run = { ...durable, steps: 400, strengths: { restart: 3 } };
    expect((await lock(run)).found).toMatchObject({ check: 'DUR' });
  });

  it('fails reads, and nodes recover afterwards', async () => {
    const read = vi.spyOn(SimulatedDisk.prototype, 'read');
    for (let seed = 1; seed <= sized(4, 100); seed++)
      expect((await lock({ ...base, seed, faults: ['disk'], strengths: { disk: 8 } })).found).toBeUndefined();
    expect(read.mock.results.some(({ type }) => type === 'throw')).toBe(true);
  });
});

it.each([
  [1, 1],
  [40, 30],
  [240, 30],
  [801, 101],
])('a campaign of %i runs spreads its %i full runs over its length and its shards', (runs, count) => {
  const full = Array.from({ length: runs }, (_, i) => i).filter((i) => !runAt(base, i, { mixed: true, runs }).tier);
  expect(full).toHaveLength(count);
  expect(full.filter((index, i) => index >= 8 * (i + 1))).toEqual([]);
  expect(new Set(full.map((index) => index % 4)).size).toBe(Math.min(4, runs));
});
