/** Which commands start from the bundle, and that they behave as they do from the plain build. */
import { appendFileSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runInThisContext } from 'node:vm';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { LinkedChunks } from '../../src/cli/bundle/chunks.js';
import { isBundled } from '../../src/cli/bundle/commands.js';
import { needsOnlyBundle } from '../../src/cli/bundle/entry.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { applications } from '../../src/replication/applications.js';
import { changedPackage } from './changed-package.js';
import { Bench, type RunOptions } from './command-line.js';

const dist = join(packageRoot, 'dist');

let bench: Bench;
let config: string;
beforeEach(async () => {
  bench = new Bench();
  config = await bench.cluster(1);
});
afterEach(() => bench.clean());

const start = (args: readonly string[], { env, ...options }: RunOptions = {}) =>
  bench.startWith({ ...options, env: { IRONKEEL_CACHE_DIR: bench.folder, ...env } }, args);

/** Runs `config check`, and reads from the log of Node's module loader which build it used. */
const buildUsed = async ({ env, ...options }: RunOptions = {}): Promise<string> => {
  const ended = await start(['config', 'check', config], { ...options, env: { NODE_DEBUG: 'esm', ...env } }).ended;
  expect(ended).toMatchObject({ code: 0, stdout: expect.stringContaining('is valid') });
  return ended.stderr.includes('/dist/src/cli/main.js') ? 'plain' : 'bundle';
};

const entries = (): string[] => readdirSync(join(bench.folder, 'code')).map((name) => join(bench.folder, 'code', name));
const writeTimes = (): number[] => entries().map((path) => statSync(path).mtimeMs);

it('reuses the cache, replaces a damaged one, and runs without one', async () => {
  expect(await buildUsed()).toBe('bundle');
  const first = writeTimes();
  expect(first).toHaveLength(1);
  await buildUsed();
  expect(writeTimes()).toEqual(first);

  const [entry = ''] = entries();
  const damaged = readFileSync(entry).fill(0xff, 50_000, 60_000);
  writeFileSync(entry, damaged);
  expect(await buildUsed()).toBe('bundle');
  expect(readFileSync(entry).equals(damaged)).toBe(false);
  expect(await buildUsed({ env: { IRONKEEL_CACHE_DIR: config } })).toBe('bundle');
});

it('saves a cache that the next node accepts, although a node changes V8 flags', async () => {
  const serve = async (): Promise<number[]> => {
    const node = start(['serve', '--config', config, '--node', 'a', '--in-memory', '--forget']);
    await node.printed('"event":"ready"');
    node.child.kill('SIGTERM');
    expect((await node.ended).code).toBe(0);
    return writeTimes();
  };
  expect(await serve()).toEqual(await serve());
});

it('uses the plain build on request, and with preloaded code', async () => {
  expect(await buildUsed({ env: { IRONKEEL_BUNDLE: 'off' } })).toBe('plain');
  expect(await buildUsed({ env: { NODE_OPTIONS: '--import=node:os' } })).toBe('plain');
});

it('never runs a bundle that differs from the plain build, even with a warm cache', async () => {
  const program = changedPackage(bench.folder, 'src/cli/commands/explore.js', (source) => `${source}\n`);
  const copy = (file: string): string => join(program, '../../dist', file);
  expect(await buildUsed({ program })).toBe('bundle');
  const command = copy('src/cli/commands/config.js');
  const source = readFileSync(command, 'utf8');
  writeFileSync(command, source.replace('is valid', 'is VALID'));
  expect((await start(['config', 'check', config], { program }).ended).stdout).toContain('is VALID');
  writeFileSync(command, source);
  expect(await buildUsed({ program })).toBe('bundle');
  appendFileSync(copy('bundle/chunks.js'), ')');
  expect(await buildUsed({ program })).toBe('plain');
  rmSync(copy('bundle/manifest.json'));
  expect(await buildUsed({ program })).toBe('plain');
});

it.each([
  ['system: raft\napplication: kv', true],
  ['system: ./queue.tla\ndeployment: { resources: { net: mailbox } }', true],
  ['system: ./system.ts', false],
  ['system: some-package', false],
  ['system: ironrsm\napplication: ./bank', false],
  ['system: ./queue.tla\ndeployment: { host: generated }', false],
  ['system: ./queue.tla\ndeployment: { resources: { files: { kind: ./files.js } } }', false],
  ['system: [', false],
])('decides whether %j needs only the bundle: %s', (text, expected) => {
  expect(needsOnlyBundle(['serve', '--config', bench.file('other.yaml', text)])).toBe(expected);
});

it.each([
  ['snapshot save --config cluster.yaml backup', true],
  ['snapshot save backup --config=cluster.yaml', true],
  ['snapshot save --data-dir data a.snapshot', false],
  ['snapshot save -- --config', false],
  ['snapshot restore --config cluster.yaml --node a backup', false],
  ['snapshot check backup', false],
])('decides whether only a configuration chooses the code of "%s": %s', (line, expected) => {
  expect(isBundled(line.split(' '))).toBe(expected);
});

it('backs up a cluster from the bundle, and the plain build accepts the backup', async () => {
  const dataDir = ['--data-dir', join(bench.folder, 'a')];
  await start(['init', '--config', config, ...dataDir]).ended;
  await start(['serve', '--config', config, '--node', 'a', ...dataDir]).printed('"event":"ready"');
  const backup = join(bench.folder, 'backup');
  const saved = await start(['snapshot', 'save', '--config', config, backup], { env: { NODE_DEBUG: 'esm' } }).ended;
  expect(saved.code).toBe(0);
  expect(saved.stderr).not.toContain('/dist/src/cli/main.js');
  expect((await start(['snapshot', 'check', backup]).ended).code).toBe(0);
});

it.skipIf(process.platform === 'win32')('leaves a configuration in a pipe for the command to read', async () => {
  const under = ['sh', '-c', 'cat "$0" | "$@"', config];
  expect((await start(['config', 'check', '/dev/stdin'], { under }).ended).stdout).toContain('is valid');
});

it('names the same source line in a stack trace as the plain build', async () => {
  const preload = bench.file('fail.cjs', 'process.stdout.write = () => { throw new Error("no output"); };');
  const traceOf = async (choice: string): Promise<string> => {
    const options = { env: { IRONKEEL_BUNDLE: choice }, execArgv: ['--require', preload] };
    return (await start(['config', 'check', config], options).ended).stderr;
  };
  const [position] = /file:\S+\/commands\/config\.js:\d+:\d+/.exec(await traceOf('off')) as RegExpExecArray;
  const trace = await traceOf('on');
  expect(entries()).toHaveLength(1);
  expect(trace).toContain(position);
  expect(trace).not.toContain('chunks.js');
});

it('gives host and judge their own instance of each application, and refuses modules from outside', async () => {
  const read = (name: string): string => readFileSync(join(dist, 'bundle', name), 'utf8');
  const script = runInThisContext(read('chunks.js'));
  const chunks = new LinkedChunks(dist, script, JSON.parse(read('manifest.json')).copies);
  for (const name of Object.keys(applications)) {
    const url = chunks.urlOf(`src/replication/shared/applications/${name}.js`);
    const load = async (side: string) => (await chunks.importUrl(`${url}?apart=${side}`))[name];
    expect((await load('host')).name).toBe(name);
    expect(await load('host')).toBe(await load('host'));
    expect(await load('host')).not.toBe(await load('judge'));
  }
  await expect(chunks.importUrl(pathToFileURL(config).href)).rejects.toThrow('is not in the bundle');
  // Rarely used chunks must link too.
  for (const name of Object.keys(script)) expect(chunks.require(name), name).toBeDefined();
});
