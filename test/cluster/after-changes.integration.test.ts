/** Durable nodes start, join and lose their folders in clusters whose members are no longer those of the birth. */
import { appendFileSync, existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const ready = '"event":"ready"';

/** A cluster that runs, as its operator handles it. */
const clusterOf = async (system: string, founders: readonly string[]) => {
  const [administrator] = await bench.ports(1);
  const head = `system: ${system}\nadministrators: ["127.0.0.1:${administrator}"]\n`;
  const config = await bench.cluster(founders.length, head);
  const nodes = new Map<string, Running>();
  const start = (id: string, ...flags: readonly string[]): Running => {
    const place = ['--data-dir', join(bench.folder, id), '--trace-dir', bench.folder];
    const node = bench.start('serve', '--config', config, '--node', id, ...place, ...flags);
    nodes.set(id, node);
    return node;
  };
  const run = async (...words: readonly string[]): Promise<string> => {
    const ended = await bench.run(...words, '--config', config, '--timeout', '30000');
    expect({ words, ...ended }).toMatchObject({ code: 0 });
    return ended.stdout.trim();
  };
  const kill = async (id: string): Promise<void> => {
    nodes.get(id)?.child.kill('SIGKILL');
    await nodes.get(id)?.ended;
  };
  await Promise.all(founders.map((id) => start(id).printed(ready)));
  await run('client', 'set', 'k', 'v');
  return {
    ...{ start, run, kill },
    add: async (id: string): Promise<void> => {
      appendFileSync(config, `  - { id: ${id}, address: "127.0.0.1:${(await bench.ports(1))[0]}", joined: true }\n`);
      const node = start(id, '--join');
      await node.printed('"event":"returning"');
      await run('member', 'add', id);
      await node.printed(ready);
    },
    remove: async (id: string): Promise<void> => {
      await run('member', 'remove', id);
      await nodes.get(id)?.ended;
    },
    wipe: async (id: string): Promise<void> => {
      await kill(id);
      rmSync(join(bench.folder, id), { recursive: true });
    },
  };
};

it.runIf(isCampaign)(
  'a sole initial replica that lost its data directory rejoins, and bootstraps no second cluster',
  async () => {
    const { add, wipe, start, run } = await clusterOf('ironrsm\napplication: kv', ['a']);
    await add('b');
    await add('c');
    await wipe('a');
    const again = start('a');
    const { code, stderr } = await Promise.race([
      again.ended,
      again.printed(ready).then(
        () => ({ code: 0, stderr: '' }),
        () => again.ended,
      ),
    ]);
    expect([code, stderr]).toEqual([2, expect.stringContaining('Restart it with --join')]);
    expect(existsSync(join(bench.folder, 'a', 'node.json'))).toBe(false);
    await start('a', '--join').printed(ready);
    expect(await run('client', 'get', 'k')).toBe('v');
  },
);

it.runIf(isCampaign)(
  'IronKV hosts restart and join after the initial hosts have left, but none restarts without its data',
  async () => {
    const { add, remove, kill, wipe, start, run } = await clusterOf('ironkv', ['a', 'b']);
    await remove('a');
    await kill('b');
    await start('b').printed(ready);
    await add('c');
    await remove('b');
    await add('d');
    await run('client', 'shard', '', '', 'd');
    expect(await run('client', 'get', 'k')).toBe('v');
    await wipe('c');
    const { code, stderr } = await start('c', '--join').ended;
    expect([code, stderr]).toEqual([2, expect.stringContaining('it is already a member of cluster "test"')]);
  },
);

it.runIf(isCampaign)(
  'an initial replica that lost its data directory is refused by peers that have since restarted',
  async () => {
    const { kill, wipe, start } = await clusterOf('ironrsm\napplication: kv', ['a', 'b', 'c']);
    await Promise.all([kill('a'), kill('b'), wipe('c')]);
    await Promise.all(['a', 'b'].map((id) => start(id).printed(ready)));
    const { code, stderr } = await start('c').ended;
    expect([code, stderr]).toEqual([2, expect.stringContaining('Restart it with --join')]);
  },
);
