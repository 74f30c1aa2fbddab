/** A restored cluster replaces disks and takes members after its backup is gone. */
import { renameSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { end } from './durable-clusters.js';
import { expectRefused, OperatedCluster, type Store } from './operated-cluster.js';
import { patiently, type StoreNode } from './store-node.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** Together they take several rounds of a copy. */
const keys = Array.from({ length: 40 }, (_, i) => `key-${i}`);
const lengthOf = (i: number): number => 4000 + i;

const save = async (old: OperatedCluster, name: string): Promise<string> => {
  const backup = join(bench.folder, name);
  const words = ['snapshot', 'save', '--data-dir', old.pathOf('a'), backup];
  expect(await bench.run(...words)).toMatchObject({ code: 0 });
  return backup;
};

const oldCluster = async (store: Store): Promise<OperatedCluster> => {
  const old = await new OperatedCluster(bench, 'old', store).list('a');
  const node = await old.start('a').serving();
  await node.switched();
  const replies = await node.askAll(keys.map((key, i) => ['SET', key, 'v'.repeat(lengthOf(i))]));
  expect(replies).toEqual(keys.map(() => '+OK'));
  await end([node.process], 'SIGTERM');
  return old;
};

const expectAllKeys = async (node: StoreNode): Promise<void> => {
  const lengths = (): Promise<readonly string[]> => node.askAll(keys.map((key) => ['STRLEN', key]));
  await expect.poll(lengths, patiently).toEqual(keys.map((_, i) => `:${lengthOf(i)}`));
};

it.for([
  ['raft', 'with'] as const,
  ...campaignOnly(
    ['ironrsm', 'with'],
    ['groups', 'with'],
    ['ironkv', 'with'],
    ['raft', 'without'],
    ['ironkv', 'without'],
  ),
])('a restored cluster of %s %s keys moves to a new member', { timeout: 300_000 }, async ([store, withKeys]) => {
  const backup = await save(await oldCluster(store), 'backup');
  const cluster = new OperatedCluster(bench, 'new', store);
  if (withKeys === 'with') await cluster.useKeys();
  await (await cluster.list('a')).restore('a', backup);
  rmSync(backup);
  const first = await cluster.ready('a');
  const added = await cluster.add('b');
  expect(await cluster.run('member', 'remove', 'a', '--timeout', '60000')).toMatchObject({ code: 0 });
  await first.kill();
  await expectAllKeys(added);
  if (store !== 'ironkv') for (const id of 'ab') expect(cluster.filesOf(id).origin).not.toContain('key-1');
});

it.runIf(isCampaign)('each restored group gives a new member its own keys, and a new group gets none', async () => {
  const backup = await save(await oldCluster('ironkv'), 'backup');
  const cluster = await new OperatedCluster(bench, 'new', 'groups').list('a', { group: 'g0' });
  await cluster.list('b');
  for (const id of 'ab') await cluster.restore(id, backup, ['--placement', 'spread']);
  const [, b] = await Promise.all([cluster.ready('a'), cluster.ready('b')]);
  const [c, d] = [await cluster.add('c'), await cluster.add('d', 'g2')];
  expect([await c.metric('keys'), await d.metric('keys')]).toEqual([await b.metric('keys'), 0]);
  expect(await cluster.run('member', 'remove', 'b', '--timeout', '60000')).toMatchObject({ code: 0 });
  await expectAllKeys(d);
});

it('a restored cluster refuses other snapshots and settings, and a node takes only an intact origin', async () => {
  const old = await oldCluster('ironrsm');
  const cluster = await new OperatedCluster(bench, 'new', 'ironrsm').list('ab');
  const backup = await save(old, 'backup');
  for (const id of 'ab') await cluster.restore(id, backup);
  await Promise.all([cluster.ready('a'), cluster.ready('b')]);
  await cluster.list('c', { joined: true });
  await cluster.restore('c', backup);
  const asRestored = cluster.filesOf('c').origin;
  cluster.wipe('c');

  await cluster.restore('c', await save(old, 'another'));
  const before = cluster.filesOf('c');
  await expectRefused(cluster.start('c', ['--join']), 'restored from snapshots');
  expect(cluster.filesOf('c')).toEqual(before);

  cluster.wipe('c');
  cluster.set({ parameters: { sessionsMax: 77 } });
  await expectRefused(cluster.start('c', ['--join']), 'differs from the configuration of node');
  expect(cluster.filesOf('c')).not.toHaveProperty('origin');

  cluster.wipe('c');
  cluster.set({ parameters: {} });
  truncateSync(cluster.pathOf('a', 'origin'), 500);
  renameSync(cluster.pathOf('b', 'origin'), join(bench.folder, 'origin'));
  await expectRefused(cluster.start('c', ['--join']), 'b: there is no such file');
  renameSync(join(bench.folder, 'origin'), cluster.pathOf('b', 'origin'));
  await cluster.start('c', ['--join']).process.printed('"event":"returning"');
  // The node is running, so a file may vanish between the listing and its read.
  await expect.poll(() => cluster.filesOf('c').origin).toBe(asRestored);
}, 300_000);

it.for(['ironkv' as const, ...campaignOnly('groups')])(
  'a node joins %s in one start, although only member add lets it learn the initial administrators',
  async (store) => {
    const cluster = new OperatedCluster(bench, 'new', store);
    await cluster.useKeys();
    const first = await (await cluster.list('a')).ready('a');
    await (await first.switched()).kill();
    await cluster.replaceAdministrator();
    await cluster.ready('a');
    expect(await (await cluster.add('b')).ask('SET', 'key', 'value')).toBe('+OK');
  },
);
