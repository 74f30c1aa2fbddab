/** Backups with one copy of the data, the clusters that begin from them, and snapshots of an incomplete WAL. */
import { existsSync, readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { systemDisk } from '../../src/host/disk.js';
import { markDiverged } from '../../src/node/storage/divergence.js';
import { isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { end } from './durable-clusters.js';
import { OperatedCluster, type Store } from './operated-cluster.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const secret = 'card-4111-1111-1111-1111';

it.runIf(isCampaign).for(['ironrsm' as const, 'raft', 'groups'])(
  'a backup of %s has the data once, and a later member of the restored cluster never sees deleted data',
  { timeout: 300_000 },
  async (store) => {
    const old = await new OperatedCluster(bench, 'old', store).list('ab');
    const nodes = await Promise.all([old.start('a').serving(), old.start('b').serving()]);
    for (const node of nodes) await node.switched();
    expect(await nodes[0].ask('MSET', 'secret', secret, 'count', '41')).toBe('+OK');
    const backup = join(bench.folder, 'backup');
    expect(await old.run('snapshot', 'save', backup)).toMatchObject({ code: 0, stderr: '' });
    for (const node of nodes) await node.kill();
    const files = ['a', 'b'].map((id) => join(backup, `${id}.snapshot`));
    const withData = files.filter((file) => readFileSync(file).includes(secret));
    expect(withData).toHaveLength(1);
    const log = files.find((file) => file !== withData[0]) as string;

    const cluster = await new OperatedCluster(bench, 'new', store).list('a');
    await cluster.restore('a', log);
    rmSync(withData[0] as string);
    expect(await bench.run('snapshot', 'check', log)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('has only a log'),
    });
    const first = await cluster.start('a').serving();
    expect(await first.ask('DEL', 'secret')).toBe(':1');
    const added = await cluster.add('b');
    expect(await added.ask('INCR', 'count')).toBe(':42');
    await end([first.process, added.process], 'SIGTERM');
    for (const id of 'ab') {
      const stored = Object.values(cluster.filesOf(id)).join();
      expect([stored.includes('count'), stored.includes(secret)]).toEqual([true, false]);
    }
  },
);

/** A running cluster of one node that was restored with `count` at 41, and its backup. */
const restoredAlone = async (store: Store) => {
  const old = await new OperatedCluster(bench, 'old', store).list('a');
  const node = await old.start('a').serving();
  expect(await node.ask('SET', 'count', '41')).toBe('+OK');
  const backup = join(bench.folder, 'backup');
  expect(await old.run('snapshot', 'save', backup)).toMatchObject({ code: 0 });
  await node.kill();
  const cluster = await new OperatedCluster(bench, 'new', store).list('a');
  await cluster.restore('a', backup);
  await cluster.start('a').serving();
  return { cluster, backup };
};

it.runIf(isCampaign).for(['ironrsm', 'raft'] as const)(
  'a node of %s that is restored later joins',
  { timeout: 300_000 },
  async (store) => {
    const { cluster, backup } = await restoredAlone(store);
    await cluster.list('b', { joined: true });
    await cluster.restore('b', backup);
    const added = cluster.start('b', ['--join']);
    await added.process.printed('"event":"returning"');
    expect(await cluster.run('member', 'add', 'b', '--timeout', '30000')).toMatchObject({ code: 0 });
    expect(await (await added.serving()).ask('INCR', 'count')).toBe(':42');
  },
);

it.runIf(isCampaign)('a later group forms from an empty node and a restored one', { timeout: 300_000 }, async () => {
  const { cluster, backup } = await restoredAlone('groups');
  await cluster.list('bc', { joined: true, group: 'g2' });
  await cluster.restore('c', backup);
  const nodes = [...'bc'].map((id) => cluster.start(id, ['--join']));
  for (const { process } of nodes) await process.printed('"event":"returning"');
  const added = await cluster.run('group', 'add', 'g2', '--timeout', '30000');
  expect(added.code, added.stderr + nodes[1]?.process.stderr).toBe(0);
  expect(await cluster.run('client', 'shard', 'a', '', 'g2')).toMatchObject({ code: 0 });
  expect(await cluster.run('client', 'get', 'count')).toMatchObject({ stdout: '41\n' });
});

it('a WAL that was cut short is saved and restored only with --accept-loss, and fails the check', async () => {
  const old = await new OperatedCluster(bench, 'old', 'raft').list('a');
  const node = await old.start('a').serving();
  expect(await node.ask('SET', 'key', secret)).toBe('+OK');
  await node.kill();
  const save = (name: string, ...flags: string[]) =>
    bench.run('snapshot', 'save', '--data-dir', old.pathOf('a'), join(bench.folder, name), ...flags);
  expect(await save('whole')).toMatchObject({ code: 0, stderr: '' });
  const wal = old.pathOf(
    'a',
    readdirSync(old.pathOf('a'))
      .sort()
      .findLast((name) => name.endsWith('.journal')),
  );
  truncateSync(wal, readFileSync(wal).indexOf(secret));
  const short = join(bench.folder, 'short');
  expect(await save('short')).toMatchObject({ code: 2, stderr: expect.stringMatching(/durable up to.*--accept-loss/) });
  expect(existsSync(short)).toBe(false);
  expect(await save('short', '--accept-loss')).toMatchObject({ code: 0 });
  const lacks = expect.stringContaining('may be missing the writes in the lost part of the WAL of a');
  expect(await bench.run('snapshot', 'check', short)).toMatchObject({ code: 4, stdout: lacks });
  const cluster = await new OperatedCluster(bench, 'new', 'raft').list('a');
  const restore = (...flags: string[]) =>
    cluster.run('snapshot', 'restore', '--node', 'a', '--data-dir', cluster.pathOf('a'), short, ...flags);
  expect(await restore()).toMatchObject({ code: 2, stderr: lacks });
  expect(existsSync(cluster.pathOf('a'))).toBe(false);
  expect(await restore('--accept-loss')).toMatchObject({ code: 0, stdout: lacks });
});

it.runIf(isCampaign)('a restore leaves out a diverged replica although it is the most advanced', async () => {
  const old = await new OperatedCluster(bench, 'old', 'raft').list('abc');
  const nodes = await Promise.all([...'abc'].map((id) => old.start(id).serving()));
  const [a, b, c] = [...'abc'].map((id) => join(bench.folder, `${id}.snapshot`)) as [string, string, string];
  const save = (id: string, file: string) => bench.run('snapshot', 'save', '--data-dir', old.pathOf(id), file);
  expect(await nodes[1].ask('SET', 'key', 'agreed')).toBe('+OK');
  await Promise.all([save('b', b), save('c', c)]);
  expect([await nodes[0].ask('SET', 'key', secret), await nodes[0].ask('SET', 'next', '1')]).toEqual(['+OK', '+OK']);
  for (const node of nodes) await node.kill();
  for (const id of 'ab') markDiverged(systemDisk, old.pathOf(id));
  expect(await save('a', a)).toMatchObject({ code: 0, stderr: expect.stringContaining('STATE_DIFFERS') });
  await save('b', `${b}.diverged`);
  const cluster = await new OperatedCluster(bench, 'new', 'raft').list('a');
  const restore = (...words: string[]) =>
    cluster.run('snapshot', 'restore', '--node', 'a', '--data-dir', cluster.pathOf('a'), ...words);
  const refused = (words: RegExp) => ({ code: 2, stderr: expect.stringMatching(words) });
  expect(await restore(a, b)).toMatchObject(refused(/leaves out \S+a.snapshot.*--accept-loss/));
  expect(await restore(a, `${b}.diverged`, '--accept-loss')).toMatchObject(refused(/Pass only the one/));
  expect(await restore(a)).toMatchObject(refused(/diverged replica a.*--accept-loss/));
  expect(await bench.run('snapshot', 'check', a, b)).toMatchObject({ code: 4 });
  expect(await restore(a, b, c)).toMatchObject({ code: 0, stderr: expect.stringContaining(`leaves out ${a}`) });
  expect(await (await cluster.start('a').serving()).ask('STRLEN', 'key')).toBe(':6');
});
