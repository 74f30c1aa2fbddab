/** At each crash point, the simulator also recovers while one read fails. */
import { afterEach, expect, it, vi } from 'vitest';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { SimulatedDisk } from '../../../src/checks/simulator/storage/simulated-disk.js';
import { lock } from '../../../systems/lock/system.js';
import { runOf } from '../../transformers/runs.js';

const system = await lock.simulated();
const run = runOf(1, ['restart'], { steps: 15, nodes: 2, strengths: { restart: 0.1 }, everyCrashPoint: true });

afterEach(() => void vi.restoreAllMocks());

it('a node neither loses steps nor blames its files', async () => {
  const read = vi.spyOn(SimulatedDisk.prototype, 'read');
  expect((await simulate(system, run)).found).toBeUndefined();
  expect(read.mock.results.filter(({ type }) => type === 'throw').length).toBeGreaterThan(10);
});

it('finds a reader that takes an error for the end of its file', async () => {
  const { read } = SimulatedDisk.prototype;
  vi.spyOn(SimulatedDisk.prototype, 'read').mockImplementation(function (this: SimulatedDisk, ...args) {
    try {
      return read.apply(this, args);
    } catch {
      return 0;
    }
  });
  expect((await simulate(system, run)).found).toMatchObject({ code: 'NOT_RECOVERED' });
});
