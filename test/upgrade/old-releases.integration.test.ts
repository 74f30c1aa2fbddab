/** Nodes and clients of the releases before 0.8.0, beside those of this one. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, onTestFailed } from 'vitest';
import { earlierBuild, lastRelease, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { campaignOnly, isCampaign, sized } from '../campaign-size.js';
import { Bench, type RunOptions } from '../cli/command-line.js';
import { end } from '../cluster/durable-clusters.js';
import { patiently, StoreNode } from '../cluster/store-node.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const withHistory = it.skipIf(whyNoBuild(releases['0.2.0']) !== undefined);
const built = (commit: string): RunOptions => ({ program: earlierBuild(commit).bin });
const systems = ['raft', ...campaignOnly('ironrsm', 'ironkv')];

/** Release 0.7.0 is recognized by its report, and earlier ones by their status. */
const outdatedReleases = [
  ...systems.map((system) => [system, '0.7.0'] as const),
  ...campaignOnly(['raft', '0.6.0'] as const),
];

const clusterOf = async (system: string, members = 'abc') => {
  const [administrator, ...ports] = await bench.ports(members.length + 1);
  const nodes = [...members].map((id, i) => ({ id, address: `127.0.0.1:${ports[i]}` }));
  const application = system === 'ironkv' ? undefined : 'kv';
  const administrators = [`127.0.0.1:${administrator}`];
  const config = bench.file(
    'store.yaml',
    JSON.stringify({ cluster: 'store', system, application, nodes, administrators }),
  );
  const start = (id: string, options: RunOptions = {}, ...flags: string[]): StoreNode => {
    const node = new StoreNode(bench, 'store', id, flags, options);
    onTestFailed(() => console.error(node.process.stderr.slice(-2000)));
    return node;
  };
  const serve = (ids: string, options?: RunOptions): Promise<StoreNode[]> =>
    Promise.all([...ids].map((id) => start(id, options).serving()));
  const client = async (options: RunOptions, ...words: string[]): Promise<string> =>
    (await bench.startWith(options, ['client', '--config', config, '--timeout=60000', ...words]).ended).stdout.trim();
  return { start, serve, client };
};

const ignored = (id: string): string => `node ${id} is ignored: it runs a release before 0.8.0`;

withHistory.each(outdatedReleases)(
  '%s ignores a node of %s until its upgrade, and keeps its data',
  async (system, release) => {
    const { start, serve } = await clusterOf(system);
    const old = built(releases[release]);
    const before = await serve('abc', old);
    for (const node of before) await node.switched();
    expect(await before[0].ask('SET', 'n', '1')).toBe('+OK');
    for (const node of before) await node.kill();

    // Node a sees the old node start, and b finds it running.
    const a = start('a');
    await a.process.printed('"event":"access"');
    const outdated = start('c', old);
    await a.process.printed(ignored('c'));
    const b = await start('b').serving();
    await b.process.printed(ignored('c'));
    expect(await b.ask('INCR', 'n')).toBe(':2');
    await outdated.kill();

    const [c] = await serve('c');
    await c.switched();
    expect(await c.ask('INCR', 'n')).toBe(':3');
    for (const node of [a, b, c]) await node.kill();
  },
);

withHistory.each(outdatedReleases.filter(([system]) => system !== 'ironkv'))(
  'a new node of %s exchanges no protocol message with %s',
  async (system, release) => {
    const { start, serve } = await clusterOf(system);
    const [a, b, c] = await serve('abc', built(releases[release]));
    await c.switched();
    expect(await c.ask('SET', 'n', '1')).toBe('+OK');
    await end([c.process], 'SIGTERM');
    const upgraded = start('c');
    for (const id of 'ab') await upgraded.process.printed(ignored(id));
    for (let n = 2; n < 50; n++) expect(await b.ask('INCR', 'n')).toBe(`:${n}`);
    await end([upgraded.process], 'SIGTERM');
    expect(upgraded.process.stderr).toMatch(/"messagesReceived":0\b/);
    for (const node of [a, b]) await node.kill();
  },
);

// IronKV's gateways are clients, whose messages count too. Its hosts exchange messages when a range moves.
withHistory.runIf(isCampaign)('a new host of ironkv takes no keys from 0.7.0 until that host is upgraded', async () => {
  const { start, serve, client } = await clusterOf('ironkv');
  const old = built(releases['0.7.0']);
  const [a, b, c] = await serve('abc', old);
  await c.switched();
  expect(await c.ask('SET', 'n', '1')).toBe('+OK');
  await end([c.process], 'SIGTERM');
  const upgraded = start('c');
  for (const id of 'ab') await upgraded.process.printed(ignored(id));
  void client(old, 'shard', 'm', 'o', 'c');
  await expect.poll(() => a.metric('moves'), patiently).toBe(1);
  // The old host has given up the key, and sends it again and again.
  await sleep(3000);
  expect([await a.metric('moves'), await a.metric('keys'), await upgraded.metric('keys')]).toEqual([1, 0, 0]);

  for (const node of [a, b]) await node.kill();
  const others = await serve('ab');
  await expect.poll(() => upgraded.metric('keys'), patiently).toBe(1);
  expect(await others[1].ask('INCR', 'n')).toBe(':2');
  for (const node of [...others, upgraded]) await node.kill();
});

withHistory.each(systems)('a new cluster of %s takes no node of 0.8.0 for outdated, even if held', async (system) => {
  const { start } = await clusterOf(system);
  const held = ['--hold-version', '1'];
  const started = [start('a', built(lastRelease), ...held), start('b', {}, ...held), start('c')];
  const nodes = await Promise.all(started.map((node) => node.serving()));
  await nodes[2].process.printed('"event":"versionWaiting"');
  for (const [i, node] of nodes.entries()) expect(await node.ask('INCR', 'n')).toBe(`:${i + 1}`);
  for (const node of nodes) await node.kill();
  for (const { process } of nodes) expect(process.stderr).not.toContain('peerOutdated');
});

withHistory.each(systems)(
  '%s on the files of 0.7.0 can return to 0.8.0 while held, but not to 0.7.0',
  async (system) => {
    const { start, serve } = await clusterOf(system, 'a');
    const held = ['--hold-version', system === 'ironkv' ? '4' : '7'];
    const files = (): readonly unknown[] =>
      readdirSync(join(bench.folder, 'store-a'))
        .filter((name) => /^(state\.|node\.json|.*\.journal)/.test(name))
        .map((name) => [name, readFileSync(join(bench.folder, 'store-a', name), 'base64')]);
    const [first] = await serve('a', built(releases['0.7.0']));
    expect(await (await first.switched()).ask('SET', 'n', '0')).toBe('+OK');
    await first.kill();
    let n = 0;
    for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
      for (const options of [built(lastRelease), {}]) {
        const node = await start('a', options, ...held).serving();
        expect(await node.ask('INCR', 'n')).toBe(`:${++n}`);
        await end([node.process], signal);
      }
      const before = files();
      expect(await start('a', built(releases['0.7.0'])).process.ended).toMatchObject({ code: 2 });
      expect(files()).toEqual(before);
    }
    const last = await start('a', built(lastRelease), ...held).serving();
    expect(await last.ask('INCR', 'n')).toBe(':5');
    await last.kill();
  },
);

withHistory.each(systems)('a client of an old release reads and writes correctly on %s', async (system) => {
  const { serve, client } = await clusterOf(system);
  const nodes = await serve('abc');
  await nodes[0].switched();
  for (const release of sized<readonly (keyof typeof releases)[]>(['0.7.0'], ['0.7.0', '0.2.0'])) {
    await client(built(releases[release]), 'set', 'release', release);
    expect(await client({}, 'get', 'release')).toBe(release);
    expect(await client(built(releases[release]), 'get', 'release')).toBe(release);
  }
  for (const node of nodes) await node.kill();
});
