/** Default runs transfer leadership, also in a system that wraps another. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/platform/random.js';
import { systemNamed } from '../../../src/registry/systems.js';

it.each(['ironrsm', 'raft', 'vard', 'wormpaxos', 'ironkv-replicated'])('%s', async (name) => {
  const { draw } = await (await systemNamed(name)).simulated();
  const transfers = (workloadVersion?: number) =>
    Array.from({ length: 40 }, (_, seed) => draw(new Random(seed), { workloadVersion }).handsOver === true);
  expect(new Set(transfers())).toEqual(new Set([true, false]));
  // Runs that earlier releases saved must stay the same.
  expect(transfers(1)).not.toContain(true);
});
