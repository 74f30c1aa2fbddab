/** Every start of these nodes has the same command line, with `--auto-join`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { expectRefused, OperatedCluster, type Store } from './operated-cluster.js';
import type { StoreNode } from './store-node.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const auto = ['--auto-join'];

const backupOf = async (store: Store): Promise<string> => {
  const old = await new OperatedCluster(bench, 'old', store).list('a');
  const node = await old.start('a', auto).serving();
  expect(await node.ask('SET', 'count', '41')).toBe('+OK');
  const backup = join(bench.folder, 'backup');
  expect(await old.run('snapshot', 'save', backup)).toMatchObject({ code: 0 });
  await node.kill();
  return backup;
};

it.runIf(isCampaign).for([['raft', 'a'] as const, ['raft', 'abca'], ['ironrsm', 'abca'], ['groups', 'abca']])(
  'a restored, encrypted cluster of %s replaces the disks of %s, restarts and grows',
  { timeout: 300_000 },
  async ([store, lost]) => {
    const backup = await backupOf(store);
    const cluster = new OperatedCluster(bench, 'new', store);
    await cluster.useKeys();
    await cluster.list('abc');
    for (const id of 'abc') await cluster.restore(id, backup);
    const nodes = new Map<string, StoreNode>();
    await Promise.all([...'abc'].map(async (id) => nodes.set(id, await cluster.ready(id, auto))));
    // A node of a group must then also learn the initial administrators from its peers.
    if (store === 'groups') await cluster.replaceAdministrator();
    for (const id of lost) {
      await nodes.get(id)?.kill();
      cluster.wipe(id);
      nodes.set(id, await cluster.ready(id, auto));
      expect(nodes.get(id)?.process.stderr).toContain('"event":"returning"');
      expect(existsSync(cluster.pathOf(id, 'joining'))).toBe(false);
    }
    await nodes.get('a')?.kill();
    const resumed = await cluster.start('a', auto).serving();
    expect(await resumed.ask('INCR', 'count')).toBe(':42');
    expect(await (await cluster.add('d', undefined, '--auto-join')).ask('INCR', 'count')).toBe(':43');
  },
);

it.runIf(isCampaign)(
  'the only founder rejoins the nodes that it added, and waits while they stall',
  async () => {
    const cluster = await new OperatedCluster(bench, 'grown', 'groups').list('a');
    const first = await cluster.start('a', auto).serving();
    const others = [await cluster.add('b', undefined, '--auto-join'), await cluster.add('c', undefined, '--auto-join')];
    await cluster.add('d', 'g2', '--auto-join');
    expect(await first.ask('SET', 'count', '41')).toBe('+OK');
    await first.kill();
    cluster.wipe('a');
    const second = await cluster.start('a', auto).serving();
    expect(await second.ask('INCR', 'count')).toBe(':42');
    await second.kill();
    cluster.wipe('a');
    cluster.set({ bootstrap: false });
    for (const { process } of others) process.child.kill('SIGSTOP');
    const third = cluster.start('a', auto);
    await third.process.printed('"event":"waiting"');
    for (const { process } of others) process.child.kill('SIGCONT');
    expect(await (await third.serving()).ask('INCR', 'count')).toBe(':43');
  },
  300_000,
);

it.runIf(isCampaign)(
  '"bootstrap: false" keeps a node from founding a cluster until the setting is removed',
  async () => {
    const cluster = await new OperatedCluster(bench, 'new', 'ironrsm').list('a');
    cluster.set({ bootstrap: false });
    await expectRefused(cluster.start('a', auto), '"bootstrap: false"');
    await cluster.list('b', { joined: true });
    const waiting = cluster.start('a', auto);
    await waiting.process.printed('is waiting for a member. If the cluster is new');
    await waiting.kill();
    cluster.set({ bootstrap: true });
    await cluster.ready('a', auto);
  },
);

it.runIf(isCampaign)('a node with other settings is refused, before and after the bootstrap', async () => {
  const cluster = await new OperatedCluster(bench, 'new', 'ironrsm').list('abc');
  const others = [...'ab'].map((id) => cluster.start(id, auto).process);
  const expectMismatch = async (): Promise<void> => {
    cluster.set({ parameters: { sessionsMax: 77 } });
    await expectRefused(cluster.start('c', auto), 'in sessionsMax');
    cluster.set({ parameters: {} });
    cluster.wipe('c');
  };
  for (const other of others) await other.printed('"event":"waiting"');
  await expectMismatch();
  await (await cluster.ready('c', auto)).kill();
  cluster.wipe('c');
  await expectMismatch();
});

it('refuses a system that cannot rejoin, and --join, before it writes anything', async () => {
  const cluster = await new OperatedCluster(bench, 'new', 'ironkv').list('abc');
  await expectRefused(cluster.start('a', auto), '--auto-join needs a system that can rejoin');
  await expectRefused(cluster.start('a', [...auto, '--join']), 'cannot be combined with --join');
  expect(existsSync(cluster.pathOf('a'))).toBe(false);
  expect(await cluster.run('serve', '--node', 'a', '--in-memory', ...auto)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--auto-join cannot be combined with --in-memory'),
  });
});
