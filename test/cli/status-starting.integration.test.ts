/** `status` while a new cluster waits for its last node. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { systemDisk } from '../../src/host/disk.js';
import { markDiverged } from '../../src/node/storage/divergence.js';
import { protocolVersion } from '../../src/replication/shared/messages.js';
import { Bench } from './command-line.js';

it('counts a node that is starting as one that answered', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const config = await bench.cluster(2);
  bench.startNode(config, 'a');
  const status = async (): Promise<string> => (await bench.run('status', '--config', config)).stderr;
  await expect.poll(status, { timeout: 30_000 }).toContain('no quorum: 1 of 2 nodes answered (1 still starting)');
}, 60_000);

it('--wait names the nodes that are not ready in time, and returns once a new cluster has its version and quota', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const config = await bench.cluster(2);
  const status = (...flags: string[]) => bench.run('status', '--config', config, ...flags);
  const first = bench.startNode(config, 'a');
  const expired = await status('--wait', '200ms', '--timeout', '200');
  expect(expired.code).toBe(4);
  expect(expired.stderr).toMatch(/not ready after 0.2 s: .*node b does not answer/);
  bench.startNode(config, 'b', '--max-memory', '5MiB');
  const { code, stdout } = await status('--wait', '--json');
  const settled = { state: 'up', protocolVersion, quota: { limitBytes: 5 * 2 ** 20, setBy: 'b' } };
  expect([code, JSON.parse(stdout).rows]).toMatchObject([0, [settled, settled]]);
  await first.printed('"event":"ready"');
  const events = first.stderr.match(/(?<="event":")(versionActive|quota|ready)(?=")/g);
  expect(events).toEqual(['versionActive', 'quota', 'ready']);
}, 120_000);

it('gives the advice for STATE_DIFFERS only if a node reports it', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const module = bench.file(
    'idle.mjs',
    "import { service } from 'ironkeel';\nexport default service({ name: 'idle', init: 0, requests: { add: { apply: (n) => [n + 1, 'ok'] } } });",
  );
  const config = await bench.cluster(3, `system: ironrsm\napplication: ${module}\n`);
  const start = (id: string) =>
    bench.start('serve', '--config', config, '--node', id, '--data-dir', join(bench.folder, id));
  const status = async (): Promise<string> => (await bench.run('status', '--config', config)).stdout;
  const nodes = ['a', 'b', 'c'].map(start);
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
  for (const { child } of nodes) child.kill('SIGKILL');
  await Promise.all(nodes.map(({ ended }) => ended));
  const stopped = await status();
  expect(stopped).toContain('No node answers');
  expect(stopped).not.toMatch(/STATE_DIFFERS|--repair/);
  markDiverged(systemDisk, join(bench.folder, 'a'));
  await start('a').printed('STATE_DIFFERS');
  await expect.poll(status, { timeout: 30_000 }).toMatch(/repair of a needs a running majority.*do not use --repair/);
}, 120_000);

it.each([
  [['--wait', 'soon'], '--wait takes a whole number'],
  [['--wait', '--watch'], '--watch'],
])('refuses %j', async (flags, words) => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const refused = await bench.run('status', '--config', await bench.cluster(1), ...flags);
  expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining(words) });
});
