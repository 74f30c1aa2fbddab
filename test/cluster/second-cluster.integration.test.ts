/** A cluster grew from one node, and that node loses its disk while the others stall. */
import { existsSync, readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from '../cli/command-line.js';
import { expectRefused, OperatedCluster } from './operated-cluster.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

it.for(['raft' as const, ...campaignOnly('ironrsm', 'groups')])(
  'the first node of %s does not keep serving a second cluster',
  { timeout: 300_000 },
  async (store) => {
    const cluster = await new OperatedCluster(bench, 'grown', store).list('a');
    const outdated = bench.file('outdated.yaml', readFileSync(`${bench.folder}/grown.yaml`, 'utf8'));
    const first = await cluster.start('a').serving();
    const others = [await cluster.add('b'), await cluster.add('c')];
    // A spare node that never answers must not outweigh the members.
    await cluster.list('def', { joined: true });
    expect(await first.ask('SET', 'count', '41')).toBe('+OK');
    await first.kill();
    cluster.wipe('a');
    for (const { process } of others) process.child.kill('SIGSTOP');

    cluster.set({ bootstrap: false });
    await expectRefused(cluster.start('a'), '"bootstrap: false". Restart it with --join');
    expect(existsSync(cluster.pathOf('a'))).toBe(false);

    cluster.set({ bootstrap: true });
    const second = await cluster.ready('a');
    await second.process.printed('"event":"bootstrapped"');
    for (const { process } of others) process.child.kill('SIGCONT');
    await expectRefused(second, 'bootstrapped a second cluster');

    // With a configuration that lacks the others, the node cannot notice them.
    const unaware = await cluster.ready('a', ['--config', outdated]);
    const split = {
      code: 1,
      stderr: expect.stringContaining('2 clusters have the name "grown": one on a, and one on b, c'),
    };
    await expect.poll(() => cluster.run('status'), { timeout: 60_000 }).toMatchObject(split);
    await unaware.kill();

    cluster.wipe('a');
    cluster.set({ bootstrap: false });
    expect(await (await cluster.start('a', ['--join']).serving()).ask('INCR', 'count')).toBe(':42');
  },
);

it('"bootstrap: false" lets a node restart, but not bootstrap after an interrupted --join', async () => {
  const cluster = await new OperatedCluster(bench, 'grown', 'ironrsm').list('a');
  await (await cluster.ready('a')).kill();
  await cluster.list('b', { joined: true });
  cluster.set({ bootstrap: false });
  await (await cluster.ready('a')).kill();
  cluster.wipe('a');
  const joining = cluster.start('a', ['--join']);
  await expect.poll(() => existsSync(cluster.pathOf('a', 'node.json')), { timeout: 60_000 }).toBe(true);
  await joining.kill();
  await expectRefused(cluster.start('a'), '"bootstrap: false"');
});

it.runIf(isCampaign)('a restore with "bootstrap: false" or --join says what to change', async () => {
  const old = await new OperatedCluster(bench, 'old', 'ironrsm').list('ab');
  const [, b] = await Promise.all([old.ready('a'), old.ready('b')]);
  await expect.poll(() => old.run('member', 'remove', 'b')).toMatchObject({ code: 0 });
  await b.kill();
  const backup = `${bench.folder}/backup`;
  const saved = await old.run('snapshot', 'save', backup, '--timeout', '5000', '--json');
  expect([saved.code, saved.stderr]).toEqual([0, '']);
  expect(lastJson(saved.stdout)).toMatchObject({ skipped: [{ node: 'b', removed: true }] });

  const cluster = await new OperatedCluster(bench, 'restored', 'ironrsm').list('xyz');
  cluster.set({ bootstrap: false });
  for (const id of 'xyz') {
    const { stderr } = await cluster.run('snapshot', 'restore', '--node', id, '--data-dir', cluster.pathOf(id), backup);
    expect(stderr).toContain('Remove that setting');
  }
  await Promise.all([...'xyz'].map((id) => cluster.start(id, ['--join']).process.printed('must start without --join')));
  await expect.poll(async () => (await cluster.run('status')).stderr).toContain('every node runs');
});
