/** Default runs transfer leadership, also in a system that wraps another. */
import { expect, it } from 'vitest';
import { systemNamed } from '../../../src/cluster/registry/systems.js';
import { Random } from '../../../src/platform/random.js';

it.each(['ironrsm', 'raft', 'vard', 'wormpaxos', 'ironkv-replicated'])('%s', async (name) => {
  const { draw } = await (await systemNamed(name)).simulated();
  const transfers = Array.from({ length: 40 }, (_, seed) => draw(new Random(seed), {}).handsOver === true);
  expect(new Set(transfers)).toEqual(new Set([true, false]));
});
