/** `status` while a new cluster waits for its last node. */
import { expect, it, onTestFinished } from 'vitest';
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

it.each([
  [['--wait', 'soon'], '--wait takes a whole number'],
  [['--wait', '--watch'], '--watch'],
])('refuses %j', async (flags, words) => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const refused = await bench.run('status', '--config', await bench.cluster(1), ...flags);
  expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining(words) });
});
