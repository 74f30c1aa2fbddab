/** The monitor, `status`, `client keys` and `member` against real nodes. */
import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { loadAsClient } from '../../../src/cli/client-flags.js';
import { openMonitor } from '../../../src/cluster/registry/tool-context.js';
import { packageRoot } from '../../../src/platform/package-root.js';
import { releasePorts } from '../../../src/tools/processes/free-ports.js';
import type { ClusterMonitor } from '../../../src/tools/status/cluster-monitor.js';
import type { ClusterView } from '../../../src/tools/status/cluster-view.js';
import { Bench, lastJson } from '../../cli/command-line.js';
import { command, RawClient } from '../../redis/raw-client.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const patient = ['--timeout', '60000'];

const monitorOf = async (config: string, userData = true, key?: string): Promise<ClusterMonitor> => {
  const monitor = await openMonitor(await loadAsClient({ config, ...(key && { key }) }), { userData });
  onTestFinished(() => monitor.close());
  return monitor;
};

const waiting = { timeout: 60_000, interval: 100 };

/** The first view that satisfies `isDone`. */
const viewWhere = (monitor: ClusterMonitor, isDone: (view: ClusterView) => boolean): Promise<ClusterView> =>
  vi.waitFor(async () => {
    const view = await monitor.poll(1000);
    if (!isDone(view)) throw new Error(`the last view was ${JSON.stringify(view)}`);
    return view;
  }, waiting);

const hasEvent = (name: string) => (view: ClusterView) => view.events.some(({ event }) => event === name);

/** A busy node may miss the short timeout that a stopped one makes necessary, so this repeats the command. */
const statusMatching = (config: string, pattern: RegExp): Promise<void> =>
  expect.poll(async () => (await bench.run('status', '--config', config)).stdout, waiting).toMatch(pattern);

it('follows an IronRSM cluster as a member is added, the leader is removed, and a member crashes', async () => {
  const [administrator, port] = await bench.ports(2);
  const config = await bench.cluster(
    2,
    `system: ironrsm\napplication: kv\nadministrators: ["127.0.0.1:${administrator}"]\n`,
  );
  appendFileSync(config, `  - { id: c, address: "127.0.0.1:${port}", joined: true }\n`);
  const monitor = await monitorOf(config);
  expect(await monitor.poll(1)).toMatchObject({
    health: 'unavailable',
    problems: [expect.stringMatching(/^no node answers/)],
  });
  await bench.serveAll(config, ['a', 'b']);
  for (const key of ['user:2', 'other', 'user:1'])
    await bench.run('client', '--config', config, ...patient, 'set', key, 'v');
  expect(await bench.run('client', '--config', config, ...patient, 'keys', 'user:')).toMatchObject({
    code: 0,
    stdout: 'user:1\nuser:2\n',
  });
  await statusMatching(
    config,
    /^[ab] +\S+ +up +leader +\d+\.\d+\.\d+\S* +10 +0 batches +3 keys +0% of .*\n[\s\S]*^c +\S+ +not a member$/m,
  );

  const [resp = 0] = await bench.ports(1);
  releasePorts([resp]);
  const added = bench.startNode(config, 'c', '--resp', String(resp));
  await viewWhere(monitor, ({ nodes }) => nodes[2]?.state === 'joining' && nodes[2].gatewayLoading !== undefined);
  await added.printed('"event":"returning"');
  const redis = new RawClient(resp);
  onTestFinished(() => void redis.socket.destroy());
  // On a busy machine the command may give up on a node's answer before it has changed anything.
  const member = (...words: readonly string[]): Promise<void> =>
    expect.poll(() => bench.run('member', ...words, '--config', config), waiting).toMatchObject({ code: 0 });
  await member('add', 'c');
  await redis.says(command('GET', 'other'), '$1\r\nv\r\n');
  await viewWhere(monitor, ({ health, requestsPerSecond }) => health === 'healthy' && requestsPerSecond !== undefined);

  await member('remove', 'a');
  await statusMatching(config, /^a +\S+ +removed$/m);
  const after = await viewWhere(
    monitor,
    ({ health, leader }) => health === 'healthy' && leader !== undefined && leader !== 'a',
  );
  expect(after.nodes.map(({ state }) => state)).toEqual(['removed', 'up', 'up']);
  added.child.kill('SIGKILL');
  const last = await viewWhere(monitor, ({ nodes }) => nodes[1]?.state !== 'down' && nodes[2]?.state === 'down');
  expect(last.health).toBe('unavailable');
  expect(last.events.map(({ text }) => text)).toEqual(
    expect.arrayContaining(['Node a was removed.', 'Node c does not answer.']),
  );
}, 240_000);

it("shows IronKV's ranges and moves, lists keys across hosts, and watches", async () => {
  const [administrator] = await bench.ports(1);
  const config = await bench.cluster(2, `system: ironkv\nadministrators: ["127.0.0.1:${administrator}"]\n`);
  const client = async (...words: readonly string[]): Promise<string> =>
    (await bench.run('client', '--config', config, ...patient, ...words)).stdout;
  const [, b] = await bench.serveAll(config, ['a', 'b']);
  const [monitor, discreet] = [await monitorOf(config), await monitorOf(config, false)];
  for (const key of ['j', 'k1', 'k\n', 'k3', 'l']) await client('set', key, 'v');
  await viewWhere(monitor, ({ shards }) => shards?.ranges[0]?.keys === 5);
  await client('shard', 'k2', '', 'b');
  const moved = await viewWhere(
    monitor,
    (view) => hasEvent('rangeMoved')(view) && view.shards?.ranges[1]?.keys === 2 && view.shards.ranges[0]?.keys === 3,
  );
  expect(moved.shards?.ranges).toMatchObject([
    { lo: '', hi: 'k2', owner: 'a' },
    { lo: 'k2', hi: null, owner: 'b' },
  ]);
  expect(JSON.stringify(await viewWhere(discreet, ({ shards }) => shards?.ranges.length === 2))).not.toContain('k2');
  expect([await client('keys', 'k'), await client('keys', 'x'), await client('--hex', 'keys', '6c')]).toEqual([
    '0x6b0a\nk1\nk3\n',
    '',
    '6c\n',
  ]);
  expect(lastJson(await client('--json', 'keys')).keys).toHaveLength(5);

  const watch = bench.start('status', '--config', config, '--watch', '--interval', '200');
  await watch.printed('requests/s');
  b?.child.kill('SIGKILL');
  await watch.printed('no reachable host owns the keys from k2');
  watch.child.stdout?.destroy();
  expect((await watch.ended).stderr).not.toContain('internal error');
  expect(await client('keys', 'j')).toBe('j\n');
  const view = await viewWhere(
    monitor,
    ({ nodes, shards }) => nodes[0]?.state === 'up' && shards?.ranges[0]?.owner === 'a',
  );
  expect(view).toMatchObject({ health: 'unavailable', shards: { ranges: [{}, { lo: 'k2', owner: null }] } });
}, 240_000);

it("gives a refused step's details, and admin commands, only to an administrator's key", async () => {
  const keyOf = (name: string): string => join(bench.folder, `${name}.key`);
  const newKey = async (name: string): Promise<string> =>
    (await bench.run('keys', 'new', keyOf(name))).stdout.slice(5, -1);
  const [a, web, ops] = [await newKey('a'), await newKey('web'), await newKey('ops'), await newKey('unknown')];
  const [port, administrator] = await bench.ports(2);
  const config = bench.file(
    'cluster.yaml',
    `cluster: test\nsystem: ironrsm\napplication: counter\nadministrators: ["127.0.0.1:${administrator}"]
keys: { clients: { web: "${web}" }, administrators: { ops: "${ops}" } }
nodes: [{ id: a, address: "127.0.0.1:${port}", key: "${a}" }]\n`,
  );
  const loader = pathToFileURL(join(packageRoot, 'dist/src/cli/plants/plant-loader.js')).href;
  const flags = ['--config', config, '--node', 'a', '--data-dir', join(bench.folder, 'a'), '--trace-dir', bench.folder];
  const node = bench.startWith({ env: { IRONKEEL_PLANT: 'ironrsm/R47' }, execArgv: ['--import', loader] }, [
    'serve',
    ...flags,
  ]);
  await bench.run('client', '--config', config, '--key', keyOf('web'), ...patient, 'increment');
  await node.printed('"event":"violation"');

  const refusalFor = async (name: string) => {
    const view = await viewWhere(
      await monitorOf(config, true, keyOf(name)),
      (seen) => seen.health === 'degraded' && hasEvent('violation')(seen),
    );
    expect(view.nodes).toMatchObject([{ violations: 1, understudy: { code: 'REDUCTION_OBLIGATION' } }]);
    expect(view.nodes[0]?.storageBytes).toBeGreaterThan(0);
    return view.events.find(({ event }) => event === 'violation')?.refusal;
  };
  const full = await refusalFor('ops');
  expect([full?.difference, existsSync(full?.traceFile ?? '')]).toEqual([expect.any(String), true]);
  expect(await refusalFor('web')).toEqual({ step: full?.step, code: 'REDUCTION_OBLIGATION', rule: full?.rule });
  await viewWhere(
    await monitorOf(config, true, keyOf('unknown')),
    ({ problems }) => problems[0]?.includes('--key') === true,
  );

  // With this timeout, a command that waited for it would fail the test.
  const errorOf =
    (key: string, ...words: readonly string[]) =>
    async (): Promise<string> => {
      const { code, stderr } = await bench.run(
        ...words,
        '--config',
        config,
        '--key',
        keyOf(key),
        '--timeout',
        '3600000',
      );
      return `${code} ${stderr}`;
    };
  const notAdministrator = /^2 .*do not accept admin commands from the key in \S+web\.key\. Pass --key /;
  await expect.poll(errorOf('web', 'member', 'remove', 'a'), { timeout: 60_000 }).toMatch(notAdministrator);
  await expect
    .poll(errorOf('web', 'parameter', 'set', 'sessionsMax', '20000'), { timeout: 60_000 })
    .toMatch(notAdministrator);
  await expect
    .poll(errorOf('unknown', 'member', 'list'), { timeout: 60_000 })
    .toMatch(/^2 .*reject the key in \S+ Pass --key /s);
}, 240_000);
