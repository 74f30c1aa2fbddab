/** Which commands start from the bundle, and that they behave as they do from the plain build. */
import { appendFileSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runInThisContext } from 'node:vm';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { LinkedChunks } from '../../src/cli/bundle/chunks.js';
import type { Manifest } from '../../src/cli/bundle/manifest.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { applications } from '../../src/replication/applications.js';
import { isCampaign } from '../campaign-size.js';
import { changedPackage } from './changed-package.js';
import { Bench, type RunOptions } from './command-line.js';

const dist = join(packageRoot, 'dist');
const manifest = (): Manifest => JSON.parse(readFileSync(join(dist, 'bundle/manifest.json'), 'utf8'));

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

it.runIf(isCampaign)('saves a cache that the next node accepts, although a node changes V8 flags', async () => {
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

it("gives a user's module the bundle's instance of each module, however it is reached", async () => {
  const own = (file: string): string => JSON.stringify(pathToFileURL(join(dist, file)).href);
  bench.file('required.cjs', "'use strict'; module.exports = require('ironkeel');");
  bench.file(
    'service.ts',
    `import { strictEqual } from 'node:assert';
    import { createRequire } from 'node:module';
    import { ModuleFault, PersistentMap, S, service } from 'ironkeel';
    import * as protocol from 'ironkeel/protocol';
    import required from './required.cjs';
    import * as byUrl from ${own('src/services/modules/modules.js')};
    strictEqual(protocol.PersistentMap, PersistentMap);
    strictEqual(required.PersistentMap, PersistentMap);
    strictEqual(createRequire(import.meta.url)('ironkeel/protocol').PersistentMap, PersistentMap);
    strictEqual(byUrl.ModuleFault, ModuleFault);
    // The instance that all of them share must be the bundle's.
    const callers = process.getBuiltinModule('node:util').getCallSites;
    protocol.firstViolation([() => (console.error('called from', callers()[1].scriptName), protocol.holds)]);
    export default service({ name: 'count', init: 0, requests: { get: { returns: S.nat, apply: (n) => [n, n] } } });`,
  );
  const cluster = await bench.cluster(1, 'system: ironrsm\napplication: ./service.ts\n');
  const node = start(['serve', '--config', cluster, '--node', 'a', '--in-memory']);
  await node.printed('"event":"ready"');
  expect(node.stderr).toMatch(/called from .*chunks\.js/);
});

it('runs a module outside the bundle on the instances inside it', async () => {
  const outside = 'src/cli/commands/lincheck.js';
  expect(manifest().files).not.toContain(outside);
  const program = changedPackage(
    bench.folder,
    outside,
    (source) => `${source}\nexport { ModuleFault } from '../../services/modules/modules.js';`,
  );
  const url = pathToFileURL(join(program, '../../dist', outside));
  bench.file(
    'system.mjs',
    `import { ModuleFault } from 'ironkeel';
    import * as outside from '${url}';
    export { lock as default } from 'ironkeel/systems/lock';
    console.error('one class:', outside.ModuleFault === ModuleFault);`,
  );
  const other = bench.file('other.yaml', 'cluster: c\nsystem: ./system.mjs\nnodes: [{ id: a, address: 127.0.0.1:1 }]');
  const { stderr } = await start(['config', 'check', other], { program, env: { NODE_DEBUG: 'esm' } }).ended;
  expect(stderr).toContain('one class: true');
  expect(stderr).not.toContain('/dist/src/cli/main.js');
});

it.runIf(isCampaign)('backs up a cluster from the bundle, and the plain build accepts the backup', async () => {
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

const linked = (): LinkedChunks =>
  new LinkedChunks(dist, runInThisContext(readFileSync(join(dist, 'bundle/chunks.js'), 'utf8')), manifest().files);

it('gives host and judge their own instance of each application', () => {
  const chunks = linked();
  for (const name of Object.keys(applications)) {
    const url = chunks.urlOf(`src/replication/shared/applications/${name}.js`);
    const load = (side: string) => chunks.exportsAt(`${url}?apart=${side}`)[name];
    expect(load('host').name).toBe(name);
    expect(load('host')).toBe(load('host'));
    expect(load('host')).not.toBe(load('judge'));
  }
  expect(chunks.exportsAt(pathToFileURL(config).href)).toBeUndefined();
});

it('links every module, and its entry points export the same names as those of the plain build', async () => {
  const chunks = linked();
  const namesIn = (exports: object): string[] => Object.keys(exports).sort();
  for (const file of manifest().files.filter((one) => !one.startsWith('bundle/'))) {
    const bundled = chunks.exportsAt(chunks.urlOf(file));
    expect(bundled, file).toBeDefined();
    if (!/\/(index|prelude)\.js$/.test(file)) continue;
    const plain = await import(chunks.urlOf(file));
    expect(namesIn(bundled), file).toEqual(namesIn(plain));
    for (const name of ['E', 'O', 'temporal'].filter((one) => one in plain))
      expect(namesIn(bundled[name]), `${name} of ${file}`).toEqual(
        namesIn(plain[name]).filter((one) => !['default', '__esModule', 'module.exports'].includes(one)),
      );
  }
});
