/** Restores that must respect the memory quota. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { DurableClusters, ironkv } from './durable-clusters.js';
import { StoreNode } from './store-node.js';

const quota = ['--max-memory', '64KiB'];
const keys = ['a', 'b', 'n', 'o'];

/** A backup of four values of 20,000 bytes. With two hosts, the second has only the last key. */
const backedUp = async (system: string, ids: string, flags: readonly string[] = []) => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const clusters = new DurableClusters(bench);
  await clusters.add('old', ids.length, system);
  const nodes = await Promise.all([...ids].map((id) => new StoreNode(bench, 'old', id, flags).serving()));
  const config = ['--config', clusters.configOf('old')];
  if (ids.length > 1) expect(await bench.run('client', ...config, 'shard', 'o', '', 'b')).toMatchObject({ code: 0 });
  for (const key of keys) expect(await nodes[0]?.ask('SET', key, 'x'.repeat(20_000))).toBe('+OK');
  const backup = join(bench.folder, 'backup');
  expect(await bench.run('snapshot', 'save', ...config, backup)).toMatchObject({ code: 0 });
  await Promise.all(nodes.map((node) => node.kill()));
  await clusters.add('small', 1, system);
  const expectRefusal = async (): Promise<void> => {
    expect(await clusters.restore('small', 'a', [backup, ...quota])).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(
        `${4 * (system.includes('application: kv') ? 20_177 : 20_258) - 65_536} bytes .* are missing`,
      ),
    });
    expect(existsSync(clusters.folderOf('small', 'a'))).toBe(false);
  };
  return { bench, clusters, backup, expectRefusal };
};

it('a replicated store is not restored to a node that is too small', async () => {
  await (await backedUp('system: raft\napplication: kv\n', 'a')).expectRefusal();
});

it.each(['raft', ...campaignOnly('ironrsm', 'wormpaxos')])(
  'a restore measures a store of %s that never had a quota',
  async (system) => {
    await (await backedUp(`system: ${system}\napplication: kv\n`, 'a', ['--hold-version', '2'])).expectRefusal();
  },
);

it.runIf(isCampaign).each(['groups', 'hosts'])(
  'shards that need two %s are restored to two, which must agree on the placement',
  { timeout: 240_000 },
  async (kind) => {
    const { bench, clusters, backup, expectRefusal } = await backedUp(ironkv, 'ab');
    await expectRefusal();
    const nodes = (await bench.ports(2)).map((port, i) => ({
      id: 'ab'[i],
      address: `127.0.0.1:${port}`,
      ...(kind === 'groups' && { group: `g${i}` }),
    }));
    for (const cluster of ['new', 'mixed'])
      bench.file(`${cluster}.yaml`, JSON.stringify({ cluster, system: 'ironkv', nodes }));
    await clusters.restoreAll('new', 'ab', [backup]);
    const running = await Promise.all([...'ab'].map((id) => new StoreNode(bench, 'new', id, quota).serving()));
    for (const key of keys) expect(await running[1]?.ask('APPEND', key, 'y')).toBe(':20001');
    await Promise.all(running.map((node) => node.kill()));

    await clusters.restoreAll('mixed', 'a', [backup]);
    await clusters.restoreAll('mixed', 'b', [backup, '--placement', 'spread']);
    await Promise.any([...'ab'].map((id) => clusters.start('mixed', id).printed('the same --placement')));
  },
);
