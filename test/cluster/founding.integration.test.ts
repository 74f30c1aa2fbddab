/** A cluster is founded once, with `ironkeel init`. Every node here runs without lasting consent. */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { serve } from '../../src/index.js';
import { Bench, lastJson, type Running } from '../cli/command-line.js';
import { tcpPorts } from '../etcd/processes.js';
import { command, RawClient } from '../redis/raw-client.js';
import { end } from './durable-clusters.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
  vi.stubEnv('IRONKEEL_BOOTSTRAP', '');
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await bench.clean();
});

const at = (name: string): string => join(bench.folder, name);
const start = (config: string, id: string, ...flags: readonly string[]): Running =>
  bench.start('serve', '--config', config, '--node', id, '--data-dir', at(id), '--trace-dir', bench.folder, ...flags);
const init = (config: string, directory = 'a', ...flags: readonly string[]) =>
  bench.run('init', '--config', config, '--data-dir', at(directory), ...flags);
const ready = (...nodes: readonly Running[]) => Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
const client = async (config: string, ...words: readonly string[]): Promise<string> =>
  (await bench.run('client', '--config', config, '--timeout', '60000', ...words)).stdout.trim();
const filesIn = (name: string) => readdirSync(at(name)).map((file) => [file, readFileSync(at(`${name}/${file}`))]);
const refused = (words: string) => ({ code: 2, stderr: expect.stringContaining(words) });

it('a lone node founds its cluster only after init, and not again in another directory', async () => {
  const config = await bench.cluster(1);
  const first = await start(config, 'a').ended;
  expect(first).toMatchObject(refused('Is that the intended directory'));
  expect(first.stderr).toContain(`ironkeel init --config ${config} --data-dir ${at('a')}`);
  expect(existsSync(at('a'))).toBe(false);

  expect(lastJson((await init(config, 'a', '--json')).stdout)).toMatchObject({ ok: true, changed: true });
  expect(lastJson((await init(config, 'a', '--json')).stdout)).toMatchObject({ ok: true, changed: false });
  const node = start(config, 'a');
  await ready(node);
  expect(await client(config, 'set', 'key', 'kept')).toBe('OK');
  await end([node], 'SIGTERM');
  expect(readdirSync(at('a'))).not.toContain('test.init');

  const before = filesIn('a');
  expect(await init(config)).toMatchObject(refused('already holds the state'));
  expect(filesIn('a')).toEqual(before);
  renameSync(at('a'), at('unmounted'));
  expect(await start(config, 'a').ended).toMatchObject(refused('ironkeel init'));
  renameSync(at('unmounted'), at('a'));
  await ready(start(config, 'a'));
  expect(await client(config, 'get', 'key')).toBe('kept');
});

it('under --auto-join the first node waits for init, rejoins without it, and founds no second cluster', async () => {
  const config = await bench.cluster(3);
  const startAll = (): Running[] => ['a', 'b', 'c'].map((id) => start(config, id, '--auto-join'));
  const nodes = startAll();
  await nodes[0]?.printed('ironkeel init');
  await nodes[1]?.printed('waiting for a');
  expect(await init(config, 'b')).toMatchObject(refused('belongs to node "b"'));
  expect((await init(config)).code).toBe(0);
  await ready(...nodes);
  expect(await client(config, 'set', 'key', 'kept')).toBe('OK');

  await end(nodes.slice(0, 1), 'SIGKILL');
  renameSync(at('a'), at('lost'));
  expect(await start(config, 'a').ended).toMatchObject(refused('restart this one with --join'));
  nodes[0] = start(config, 'a', '--auto-join');
  await ready(nodes[0]);
  expect(await client(config, 'get', 'key')).toBe('kept');

  await end(nodes, 'SIGKILL');
  for (const id of ['a', 'b', 'c']) renameSync(at(id), at(`unmounted-${id}`));
  const empty = startAll();
  await empty[0]?.printed('ironkeel init');
  await Promise.all(empty.slice(1).map((node) => node.printed('waiting for a"')));
  await end(empty, 'SIGKILL');
  expect(empty.map(({ stderr }) => stderr).join()).not.toContain('"event":"ready"');
  // The files that the waiting node has left are no consent either.
  expect(await start(config, 'a').ended).toMatchObject(refused('ironkeel init'));
});

it('init refuses foreign files, another node and "bootstrap: false"', async () => {
  const config = await bench.cluster(3);
  mkdirSync(at('photos'));
  writeFileSync(at('photos/cat.jpg'), '');
  expect(await init(config, 'photos')).toMatchObject(refused('is not an Ironkeel data directory'));
  expect(readdirSync(at('photos'))).toEqual(['cat.jpg']);
  expect(await init(config, 'photos/cat.jpg')).toMatchObject(refused('is not a directory'));
  expect(await init(config, 'b', '--node', 'b')).toMatchObject(refused('Only the first node, "a"'));
  const closed = bench.file('closed.yaml', `bootstrap: false\n${readFileSync(config, 'utf8')}`);
  expect(await init(closed)).toMatchObject(refused('"bootstrap: false"'));
  expect([at('a'), at('b')].filter(existsSync)).toEqual([]);
});

it.each([
  ['an engine', 'system: raft\napplication: kv\n', ''],
  ['a group', 'system: ironkv\n', ', group: g'],
])('an embedded node of %s needs the consent for its own cluster', async (_, system, group) => {
  const text = readFileSync(await bench.cluster(1, system), 'utf8').replace('" }', `"${group} }`);
  const config = bench.file('cluster.yaml', text);
  const embed = async (file: string, directory: string): Promise<void> => {
    const node = await serve(file, { node: 'a', dataDir: at(directory), traceDir: bench.folder, onEvent: () => 0 });
    await node.ready.finally(() => node.close());
  };
  await init(bench.file('other.yaml', text.replace('cluster: test', 'cluster: other')));
  await expect(embed(config, 'a')).rejects.toThrow(`ironkeel init --config ${config} --data-dir ${at('a')}`);
  await init(config);
  await embed(config, 'a');
  await embed(bench.file('lasting.yaml', `bootstrap: true\n${text}`), 'by-setting');
  vi.stubEnv('IRONKEEL_BOOTSTRAP', 'maybe');
  await expect(embed(config, 'by-variable')).rejects.toThrow('IRONKEEL_BOOTSTRAP takes true or false');
  vi.stubEnv('IRONKEEL_BOOTSTRAP', 'true');
  await embed(config, 'by-variable');
});

it('a waiting first node shows its paths in its log, and not to Redis clients or probes', async () => {
  const config = await bench.cluster(3);
  const [resp, metrics] = await tcpPorts(2);
  await start(config, 'a', '--auto-join', '--resp', `${resp}`, '--metrics', `${metrics}`).printed('To found a new');
  const probe = await (await fetch(`http://127.0.0.1:${metrics}/readyz`)).text();
  const redis = new RawClient(resp);
  redis.socket.write(command('GET', 'key'));
  const reply = await redis.line();
  redis.socket.destroy();
  expect(reply).toMatch(/^-LOADING .*ironkeel init/);
  expect(probe).toContain('ironkeel init');
  expect(reply + probe).not.toContain(bench.folder);
});
