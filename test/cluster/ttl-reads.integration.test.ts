/** A read that reveals how far a TTL has run is not contradicted after a reboot, which pauses TTLs. */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { StoreNode } from './store-node.js';

const stores = [
  { system: 'ironkv', group: 'g1' },
  ...campaignOnly(
    { system: 'ironkv' },
    ...['ironrsm', 'raft', 'wormpaxos'].map((system) => ({ system, application: 'kv' })),
  ),
];

it.runIf(isCampaign).for(stores)('%j reports no longer TTL after a reboot than before', async ({ group, ...store }) => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const [port] = await bench.ports(1);
  const nodes = [{ id: 'a', address: `127.0.0.1:${port}`, group }];
  bench.file('store.yaml', JSON.stringify({ cluster: 'store', ...store, nodes }));
  const first = await new StoreNode(bench, 'store', 'a').serving();
  expect(await first.ask('SET', 'lock', 'mine', 'EX', '600')).toBe('+OK');
  // An idle store logs the time once a second.
  await sleep(800);
  const before = await first.leftMs('lock');
  await first.kill();
  rmSync(`${bench.folder}/store-a/clock.json`);
  const second = await new StoreNode(bench, 'store', 'a').serving();
  const after = await second.leftMs('lock');
  expect(after).toBeGreaterThan(0);
  expect(after).toBeLessThanOrEqual(before);
  await second.kill();
});
