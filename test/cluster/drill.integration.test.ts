/** The operations drill at a small size. */
import { expect, test } from 'vitest';
import { needlessElections } from '../../bench/drill/elections.js';
import { Writes } from '../../bench/drill/writes.js';
import { whyNoLinks } from '../../bench/links/network.js';
import { isCampaign } from '../campaign-size.js';
import { runBench } from '../run-bench.js';

test.skipIf(!isCampaign || whyNoLinks() !== undefined)(
  'a store keeps its writes through kills, replacements and a restore',
  { timeout: 300_000 },
  async () => {
    // Other tests share the cores, so an election would say nothing.
    const flags = '--store raft --values 300 --mbit 50 --from none --allow-elections';
    const output = await runBench('drill', ...flags.split(' '));
    expect(output).toContain('Every acknowledged write was read back.');
  },
);

test('the drill fails if a store loses an acknowledged write', async () => {
  const writes = new Writes({ write: async (batch) => batch, read: async () => [], close: () => undefined }, 10);
  await writes.fill(1);
  await expect(writes.verify()).rejects.toThrow('was acknowledged, but is missing');
});

test('the drill fails if a step has an election although the leader kept running', () => {
  expect(needlessElections('back up', 1)).toEqual([expect.stringContaining('"back up" had an election')]);
  expect([needlessElections('back up', 0), needlessElections('kill the leader', 1)]).toEqual([[], []]);
});
