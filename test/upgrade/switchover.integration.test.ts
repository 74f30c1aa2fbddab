/** Upgrades of tally from version 1 to version 2, on real processes. */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson, logLines, type Running } from '../cli/command-line.js';

const modules = {
  v1: './tally/v1.ts#v1',
  v2: './tally/v2.ts#v2',
  v2Eager: './tally/v2.ts#v2Eager',
  v2WithoutRules: './tally/v2.ts#v2WithoutRules',
} as const;

type Build = keyof typeof modules;

let bench: Bench;
let nodes: string;

beforeEach(() => {
  bench = new Bench();
  const source = fileURLToPath(new URL('./tally/', import.meta.url));
  mkdirSync(join(bench.folder, 'tally'));
  for (const name of readdirSync(source)) {
    const text = readFileSync(join(source, name), 'utf8').replaceAll('../../../src/index.js', 'ironkeel');
    writeFileSync(join(bench.folder, 'tally', name), text);
  }
});
afterEach(() => bench.clean());

const clusterOf = async (size: number): Promise<void> => {
  const ports = await bench.ports(size);
  nodes = ports.map((port, i) => `  - { id: ${'abc'[i]}, address: "127.0.0.1:${port}" }\n`).join('');
};

const config = (build: Build, cluster = 'tally'): string => {
  const name = `${cluster}-${build}.yaml`;
  // Nodes that are starting may be reading it.
  if (readdirSync(bench.folder).includes(name)) return join(bench.folder, name);
  return bench.file(name, `cluster: ${cluster}\nsystem: "${modules[build]}"\nnodes:\n${nodes}`);
};

const dataDir = (id: string): string => join(bench.folder, id);

const start = (build: Build, id: string, ...flags: readonly string[]): Running =>
  bench.start(
    'serve',
    '--config',
    config(build),
    '--node',
    id,
    '--data-dir',
    dataDir(id),
    '--trace-dir',
    bench.folder,
    ...flags,
  );

const ready = async (node: Running): Promise<Running> => {
  await node.printed('"event":"ready"');
  return node;
};

const end = async (node: Running, signal: NodeJS.Signals): Promise<void> => {
  node.child.kill(signal);
  expect((await node.ended).code).toBe(signal === 'SIGTERM' ? 0 : null);
};

/** Appends an entry through a client of version 1; the new total. */
const add = async (cluster?: string): Promise<number> => {
  const { code, stdout, stderr } = await bench.run(
    'client',
    '--config',
    config('v1', cluster),
    '--timeout',
    '60000',
    'add',
  );
  expect([code, stderr]).toEqual([0, '']);
  return Number(stdout);
};

const allReach = (total: number): Promise<void> =>
  vi.waitFor(
    async () => {
      const { stdout } = await bench.run('status', '--config', config('v1'), '--json');
      const totals = [...stdout.matchAll(/"total":(\d+)/g)].map(([, found]) => Number(found));
      expect(totals).toEqual([total, total, total]);
    },
    { timeout: 120_000, interval: 100 },
  );

const contents = (id: string) =>
  readdirSync(dataDir(id)).map((name) => [name, readFileSync(join(dataDir(id), name), 'latin1')]);

const refusal = async (build: Build, id: string): Promise<string> => {
  const before = contents(id);
  const { code, stderr } = await start(build, id).ended;
  expect(code).toBe(2);
  expect(contents(id)).toEqual(before);
  return stderr;
};

const events = (node: Running): readonly unknown[] => logLines(node.stderr).map(({ event }) => event);

describe('a rolling upgrade to a version with new semantics', () => {
  it.runIf(isCampaign)('switches only after the last member, and survives SIGKILL before and after', async () => {
    await clusterOf(3);
    let [a, b, c] = await Promise.all([ready(start('v1', 'a')), ready(start('v1', 'b')), ready(start('v1', 'c'))]);
    expect(await add()).toBe(1);
    await allReach(1);

    await Promise.all([end(a, 'SIGKILL'), end(b, 'SIGTERM')]);
    [a, b] = await Promise.all([ready(start('v2', 'a', '--metrics', '0')), ready(start('v2', 'b'))]);
    await a.printed('"for":["c"]');
    expect(await add()).toBe(2);
    await allReach(2);
    const port = logLines(a.stderr).find(({ event }) => event === 'metrics')?.port;
    const metrics = async (): Promise<string> => (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    expect(await metrics()).toContain('ironkeel_protocol_version_waiting{peer="c"} 1');
    expect(await metrics()).toContain('ironkeel_protocol_version{kind="active"} 1');

    // Until the switch, a member can go back to version 1, even after a crash.
    await end(b, 'SIGKILL');
    b = await ready(start('v1', 'b'));
    expect(await add()).toBe(3);
    await allReach(3);

    // A member that is told to hold the version keeps the whole cluster on it.
    await Promise.all([end(b, 'SIGKILL'), end(c, 'SIGKILL')]);
    [b, c] = await Promise.all([
      ready(start('v2', 'b', '--check', 'off')),
      ready(start('v2', 'c', '--hold-version', '1')),
    ]);
    await b.printed('"for":["c"]');
    expect(await add()).toBe(4);
    expect(events(a)).not.toContain('versionAgreed');

    await end(c, 'SIGTERM');
    c = await ready(start('v2', 'c'));
    await Promise.all([a, b, c].map((node) => node.printed('"event":"versionActive","version":2')));
    expect(await metrics()).toContain('ironkeel_protocol_version{kind="active"} 2');
    expect(await add()).toBe(14);
    await allReach(14);

    await Promise.all([a, b, c].map((node) => end(node, 'SIGKILL')));
    expect(await refusal('v1', 'c')).toContain(
      'has moved to version 2 of the tally protocol, and this build supports versions up to 1: use a newer build',
    );
    // The leader is alone at first, so it must remember the switch by itself.
    await Promise.all([ready(start('v2', 'a')), ready(start('v2', 'b'))]);
    expect(await add()).toBe(24);
    await ready(start('v2', 'c'));
    await allReach(24);
  });

  it('is recorded in the journals, and passes an audit', async () => {
    await clusterOf(2);
    const journal = join(bench.folder, 'journal');
    const both = [start('v2', 'a', '--journal', journal), start('v2', 'b', '--journal', journal)];
    await Promise.all(both.map(ready));
    expect(await add()).toBe(10);
    await Promise.all(both.map((node) => end(node, 'SIGTERM')));
    const audit = (build: Build) =>
      bench.run('audit', journal, '--system', join(bench.folder, modules[build]), '--json');
    expect(lastJson((await audit('v2')).stdout)).toMatchObject({ ok: true, violations: 0 });
    const old = await audit('v1');
    expect([old.code, old.stderr]).toEqual([
      2,
      expect.stringContaining('was written under version 2 of the tally protocol'),
    ]);
  });
});

describe('a member that is rolled back to a copy of its data directory from before the switch', () => {
  it.runIf(isCampaign)('is refused by the other members', async () => {
    await clusterOf(2);
    const [a, b] = await Promise.all([ready(start('v1', 'a')), ready(start('v2', 'b'))]);
    expect(await add()).toBe(1);
    await end(a, 'SIGKILL');
    cpSync(dataDir('a'), dataDir('before'), { recursive: true });

    const upgraded = start('v2', 'a');
    await b.printed('"event":"versionActive"');
    await end(upgraded, 'SIGKILL');
    rmSync(dataDir('a'), { recursive: true });
    cpSync(dataDir('before'), dataDir('a'), { recursive: true });
    // With its marks, b would refuse the copy as outdated before the versions are compared.
    await end(b, 'SIGTERM');
    rmSync(join(dataDir('b'), 'peer-marks'), { force: true });
    start('v2', 'b');
    const excluded = await start('v1', 'a').ended;
    expect(excluded.code).toBe(2);
    expect(excluded.stderr).toContain(
      'node b reports that the cluster has switched to version 2 of the tally protocol',
    );
  });
});

describe('a node that was killed under version 1', () => {
  it.runIf(isCampaign)('starts under a version that refuses its steps, and its snapshots are migrated', async () => {
    await clusterOf(2);
    const [a, b] = await Promise.all([ready(start('v1', 'a')), ready(start('v1', 'b'))]);
    expect([await add(), await add()]).toEqual([1, 2]);
    await end(a, 'SIGKILL');
    expect(await refusal('v2WithoutRules', 'a')).toMatch(
      /SENDS_MISMATCH .* declare the earlier rules in versions\.earlier/,
    );

    const snapshot = (build: Build): string => join(bench.folder, `${build}.snapshot`);
    for (const build of ['v1', 'v2Eager'] as const) {
      const system = join(bench.folder, modules[build]);
      const saved = await bench.run(
        'snapshot',
        'save',
        '--data-dir',
        dataDir('a'),
        '--system',
        system,
        snapshot(build),
      );
      expect([saved.code, saved.stdout]).toEqual([0, expect.stringContaining('a total of 2')]);
    }

    const upgraded = await ready(start('v2Eager', 'a'));
    await upgraded.printed('"event":"migrated","from":1,"to":2');
    expect(await add()).toBe(3);
    await Promise.all([end(upgraded, 'SIGKILL'), end(b, 'SIGKILL')]);
    expect(await refusal('v1', 'a')).toContain('was written under version 2 of the tally protocol');

    await clusterOf(1);
    rmSync(dataDir('a'), { recursive: true });
    const restore = (build: Build, from: Build) =>
      bench.run(
        'snapshot',
        'restore',
        '--config',
        config(build, 'new'),
        '--node',
        'a',
        '--data-dir',
        dataDir('a'),
        snapshot(from),
      );
    expect((await restore('v1', 'v2Eager')).stderr).toContain('was written under version 2 of the tally protocol');
    expect(await restore('v2Eager', 'v1')).toMatchObject({ code: 0 });
    const flags = ['--config', config('v2Eager', 'new'), '--node', 'a', '--data-dir', dataDir('a')];
    await ready(bench.start('serve', ...flags));
    expect(await add('new')).toBe(12);
  });
});
