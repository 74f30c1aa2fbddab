/** A folder that is not whole, or not this node's, is refused in one sentence: nobody goes on from a part of it. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, logLines, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const at = (...names: readonly string[]): string => join(bench.folder, ...names);

const start = (config: string, id: string, folder: string): Running =>
  bench.start('serve', '--config', config, '--node', id, '--data-dir', at(folder), '--trace-dir', bench.folder);

/** Runs the nodes, each in the folder of `prefix` and its id, until they are ready. */
const begin = async (config: string, ids: readonly string[], prefix: string): Promise<readonly Running[]> => {
  const nodes = ids.map((id) => start(config, id, prefix + id));
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
  return nodes;
};

const kill = async (nodes: readonly Running[]): Promise<void> => {
  for (const { child } of nodes) child.kill('SIGKILL');
  await Promise.all(nodes.map(({ ended }) => ended));
};

const client = async (config: string, ...words: readonly string[]): Promise<string> =>
  (await bench.run('client', '--config', config, ...words, '--timeout', '30000')).stdout;

const contents = (folder: string) =>
  readdirSync(at(folder)).map((name) => [
    name,
    createHash('sha256')
      .update(readFileSync(at(folder, name)))
      .digest('hex'),
  ]);

/** Runs a command with mounts of its own. */
const alone = ['unshare', '--map-root-user', '--mount'] as const;
const mayMount = spawnSync(alone[0], [...alone.slice(1), 'mount', '-t', 'tmpfs', 'x', '/tmp']).status === 0;

describe('a durable node', () => {
  it("refuses a data directory with a missing file or another incarnation's file, and changes nothing", async () => {
    const config = await bench.cluster(1);
    for (const prefix of ['other-', 'own-']) {
      for (const key of ['in the state', 'in the records']) {
        const nodes = await begin(config, ['a'], prefix);
        await client(config, 'set', key, prefix);
        await kill(nodes);
      }
    }
    const [journal, state] = ['a.2.000001.journal', 'state.2.1'];
    const without =
      (...names: readonly string[]) =>
      () =>
        names.map((name) => rmSync(at('tried', name)));
    const foreign = (name: string) => () => cpSync(at('other-a', name), at('tried', name));
    const renamed = (a: string, toA: string, b: string, toB: string) => () => {
      renameSync(at('tried', a), at('tried', toA));
      renameSync(at('tried', b), at('tried', toB));
    };
    for (const [spoil, why] of [
      [without(state), `${state} is missing`],
      [without(journal), `${journal} is missing`],
      [without(state, journal), 'journal is missing'],
      [foreign(state), `${state} was written by another node or incarnation`],
      [foreign(journal), `${journal} was written by another node`],
      [renamed(state, 'state.2.2', journal, 'a.2.000002.journal'), `was written as ${journal}`],
      [foreign('node.json'), 'was written by another node'],
    ] as const) {
      rmSync(at('tried'), { recursive: true, force: true });
      cpSync(at('own-a'), at('tried'), { recursive: true });
      spoil();
      const before = contents('tried');
      const { code, stderr } = await bench.run('serve', '--config', config, '--node', 'a', '--data-dir', at('tried'));
      expect([code, stderr.trimEnd().split('\n')]).toEqual([2, [expect.stringContaining(why)]]);
      expect(contents('tried')).toEqual(before);
    }
    await begin(config, ['a'], 'own-');
    expect(await client(config, 'get', 'in the records')).toContain('own-');
  });

  it.skipIf(!mayMount).each([
    ['read-only', 'mount -o remount,ro disk', 'the file system is read-only', 2],
    ['full', 'cat /dev/zero > disk/filler 2> /dev/null', 'the disk is full', 3],
  ])('exits on a disk that is %s, and overwrites nothing (unshare)', async (_, spoil, why, exitCode) => {
    const config = await bench.cluster(1);
    const nodes = await begin(config, ['a'], '');
    await client(config, 'set', 'k', 'kept');
    await kill(nodes);
    // With its reserve, the node would start on a full disk.
    rmSync(at('a', 'disk-reserve'));
    const script = `cd "$0"; mkdir disk; mount -t tmpfs -o size=2m x disk; cp -r a disk; ${spoil}
      "$@"; code=$?; cp -r disk/a after-a; exit $code`;
    const serve = ['serve', '--config', config, '--node', 'a', '--data-dir', at('disk', 'a')];
    const { code, stderr } = await bench.startWith({ under: [...alone, 'sh', '-c', script, bench.folder] }, serve)
      .ended;
    const said = stderr.split('\n').filter((line) => line !== '' && !/"event":"(access|stopped)"/.test(line));
    expect([code, said]).toEqual([exitCode, [expect.stringContaining(why)]]);
    expect(contents('after-a')).toEqual(expect.arrayContaining(contents('a')));
    await begin(config, ['a'], 'after-');
    expect(await client(config, 'get', 'k')).toContain('kept');
  });

  it('locks a second process out of a data directory, even if it can bind the address', async () => {
    const config = await bench.cluster(1);
    await begin(config, ['a'], '');
    const [port] = await bench.ports(1);
    const elsewhere = bench.file('elsewhere.yaml', readFileSync(config, 'utf8').replace(/(0\.1):\d+/, `$1:${port}`));
    const { code, stderr } = await start(elsewhere, 'a', 'a').ended;
    expect([code, stderr]).toEqual([2, expect.stringContaining('is in use by another process')]);
  });

  it('stops a node whose data directory belongs to another node or to an earlier bootstrap', async () => {
    const config = await bench.cluster(3);
    const earlier = await begin(config, ['a', 'b', 'c'], 'earlier-');
    await client(config, 'set', 'k', 'earlier');
    await kill(earlier);
    const mixedUp = await start(config, 'b', 'earlier-a').ended;
    expect([mixedUp.code, mixedUp.stderr]).toEqual([2, expect.stringContaining('belongs to the node "a"')]);
    const nodes = await begin(config, ['a', 'b', 'c'], '');
    await kill(nodes.slice(2));
    const before = contents('earlier-c');
    const { code, stderr } = await start(config, 'c', 'earlier-c').ended;
    expect(contents('earlier-c')).toEqual(before);
    expect(logLines(stderr).filter(({ event }) => event === 'excluded')).toMatchObject([
      { message: expect.stringContaining('its data directory has a different cluster ID from that of a, b') },
    ]);
    expect(code).toBe(2);
    // The others have not ended for it, and it has lost nothing.
    expect(nodes.slice(0, 2).map(({ child }) => child.exitCode)).toEqual([null, null]);
    await kill(nodes);
    await begin(config, ['a', 'b', 'c'], 'earlier-');
    expect(await client(config, 'get', 'k')).toContain('earlier');
  });
});
