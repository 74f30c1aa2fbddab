/** A replica that lost its folder is refused, unless its operator says that the others are to let it in again. */
import { rmSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const start = (config: string, id: string, ...flags: readonly string[]): Running => {
  const place = ['--data-dir', `${bench.folder}/${id}`, '--trace-dir', bench.folder];
  return bench.start('serve', '--config', config, '--node', id, ...place, ...flags);
};

const isReady = (node: Running): Promise<unknown> => node.printed('"event":"ready"');

const killed = async (node: Running | undefined): Promise<void> => {
  node?.child.kill('SIGKILL');
  await node?.ended;
};

describe('a replica that lost its data directory', () => {
  it('rejoins with --join and is durable again, so that others can lose their directories too', async () => {
    const config = await bench.cluster(3);
    const ask = async (...words: readonly string[]): Promise<string> =>
      (await bench.run('client', '--config', config, ...words, '--timeout', '30000')).stdout;
    const nodes = ['a', 'b', 'c'].map((id) => start(config, id));
    await Promise.all(nodes.map(isReady));
    await ask('set', 'x', '1');
    await killed(nodes[2]);
    rmSync(`${bench.folder}/c`, { recursive: true });
    const refused = await start(config, 'c').ended;
    expect([refused.code, refused.stderr]).toEqual([2, expect.stringContaining('Restart it with --join')]);
    const joining = start(config, 'c', '--join');
    await isReady(joining);
    await killed(joining);
    const again = await start(config, 'c', '--join').ended;
    expect([again.code, again.stderr]).toEqual([2, expect.stringContaining('--join needs an empty data directory')]);
    await isReady(start(config, 'c'));
    // What it holds counts: with it alone the third one has a majority.
    await killed(nodes[0]);
    expect(await ask('incr', 'x')).toContain('2');
  });

  it.each([
    ['in a cluster of two', 2, undefined, 'a cluster or group of three or more replicas'],
    ['of another system', 3, 'system: ironkv\n', '--join applies only to nodes marked'],
  ])('cannot rejoin %s', async (_, count, system, why) => {
    const config = await bench.cluster(count, system);
    const { code, stderr } = await start(config, 'a', '--join').ended;
    expect([code, stderr]).toEqual([2, expect.stringContaining(why)]);
  });
});
