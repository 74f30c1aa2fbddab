/** A failing disk can recover, so `serve` exits with the code on which a supervisor restarts it. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { end } from '../cluster/durable-clusters.js';
import { OperatedCluster } from '../cluster/operated-cluster.js';

const bench = new Bench();
afterAll(() => bench.clean());

/** Linux answers a read at its start with EIO. */
const failing = '/proc/self/mem';

const flagsOf = {
  'a configuration': (file) => ['--config', file],
  'a certificate': (file) => ['--resp', '0', '--resp-cert', file, '--resp-key', file],
};

describe.runIf(existsSync(failing)).each(Object.entries(flagsOf))('serve with %s', (_, flags) => {
  const serve = async (file) => {
    const node = ['--config', await bench.cluster(1), '--node', 'a', '--in-memory', '--trace-dir', bench.folder];
    return bench.start('serve', ...node, ...flags(file)).ended;
  };

  it('exits with 3 if the disk fails', async () => {
    expect(await serve(failing)).toMatchObject({ code: 3, stderr: expect.stringContaining('(EIO)') });
  });

  it('exits with 2 if the file is missing, whatever its name', async () => {
    expect(await serve(join(bench.folder, '(EIO)'))).toMatchObject({ code: 2 });
  });
});

const hasStrace = spawnSync('strace', ['-e', 'trace=none', 'true']).status === 0;

const failingReadsOf = (file) => [
  ...['strace', '-f', '--seccomp-bpf', '-qq', '-o', '/dev/null', '-P', file],
  ...['-e', 'trace=read,pread64', '-e', 'inject=read,pread64:error=EIO'],
];

it.runIf(hasStrace).each([
  ['app.mjs', 'app.mjs'],
  ['app.ts', 'app.ts'],
  ['app.mjs', 'part.mjs'],
])('serve with the application %s exits with 3 if the disk fails to give %s', async (name, unreadable) => {
  bench.file('part.mjs', 'export const initial = 0;');
  const application = bench.file(name, "export * from './part.mjs';");
  const config = await bench.cluster(1, `system: ironrsm\napplication: ${application}\n`);
  const args = ['serve', '--config', config, '--node', 'a', '--in-memory', '--trace-dir', bench.folder];
  const under = failingReadsOf(join(bench.folder, unreadable));
  expect(await bench.startWith({ under }, args).ended).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('EIO'),
  });
  expect(await bench.start(...args).ended).toMatchObject({ code: 2 });
});

it.runIf(hasStrace)('a joining node exits with 3 if its disk fails to give the origin that it copied', async () => {
  const old = await new OperatedCluster(bench, 'old', 'ironrsm').list('a');
  await end([(await old.ready('a')).process], 'SIGTERM');
  const backup = join(bench.folder, 'backup');
  expect(await bench.run('snapshot', 'save', '--data-dir', old.pathOf('a'), backup)).toMatchObject({ code: 0 });
  const cluster = await new OperatedCluster(bench, 'new', 'ironrsm').list('a');
  await cluster.restore('a', backup);
  await cluster.ready('a');
  await cluster.list('b', { joined: true });

  const copy = cluster.pathOf('b', 'origin.download/origin');
  const under = failingReadsOf(copy);
  const { code, stderr } = await cluster.start('b', ['--join'], { under }).process.ended;
  expect(code, stderr).toBe(3);
  expect(stderr).toContain(`their copy in ${copy} cannot be used (it cannot be read (EIO))`);

  await cluster.start('b', ['--join']).process.printed('"event":"returning"');
  await expect.poll(() => existsSync(cluster.pathOf('b', 'origin'))).toBe(true);
});
