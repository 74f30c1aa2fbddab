/** `ironkeel member` for IronKV: a host joins, gets the keys of another, and that one leaves. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from '../cli/command-line.js';
import { kvCluster, patient } from './kv-load.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

describe('the hosts of a cluster of IronKV', () => {
  it('change while it runs, with their keys', async () => {
    const config = await kvCluster(bench, 1);
    const [port] = await bench.ports(1);
    appendFileSync(config, `  - { id: b, address: "127.0.0.1:${port}", joined: true }\n`);
    const member = (...words: readonly string[]) => bench.run('member', ...words, '--config', config, '--json');
    const client = (...words: readonly string[]) => bench.run('client', '--config', config, ...words, ...patient);
    const a = await bench.serve(config, 'a');
    await client('set', 'k', 'v');
    const early = await member('add', 'b');
    expect([early.code, early.stderr]).toEqual([2, expect.stringContaining('b does not answer at')]);
    const b = bench.startNode(config, 'b');
    await b.printed('"event":"returning"');
    expect((await member('add', 'b')).code).toBe(0);
    await b.printed('"event":"ready"');
    expect((await member('remove', 'a', '--timeout', '30000')).code).toBe(0);
    const left = await a.ended;
    expect([left.code, left.stderr]).toEqual([0, expect.stringContaining('removed from the cluster')]);
    expect((await client('get', 'k')).stdout).toContain('v');
    expect(lastJson((await member('list')).stdout)).toMatchObject({ members: [{ id: 'b', is: 'member' }] });
    const plan = await bench.run('rebalance', '--config', config, '--periods', '1', '--json');
    expect([plan.stderr, lastJson(plan.stdout)]).toMatchObject(['', { silent: [], hosts: [{ id: 'b' }] }]);
    const last = await member('remove', 'b');
    expect([last.code, last.stderr]).toEqual([2, expect.stringContaining('b is the last member of the cluster')]);
  });

  it.runIf(isCampaign)('are never half replaced: no host joins in place of a host that cannot leave', async () => {
    const config = await kvCluster(bench, 2);
    const [port] = await bench.ports(1);
    appendFileSync(config, `  - { id: c, address: "127.0.0.1:${port}", joined: true }\n`);
    const member = (...words: readonly string[]) => bench.run('member', ...words, '--config', config, '--json');
    const [, b] = await bench.serveAll(config, ['a', 'b']);
    await bench.startNode(config, 'c').printed('"event":"returning"');
    b?.child.kill('SIGKILL');
    await b?.ended;
    const { code, stderr } = await member('replace', 'b', 'c', '--timeout', '3000');
    expect([code, stderr]).toEqual([2, expect.stringContaining('Nothing was changed: b did not answer')]);
    expect(lastJson((await member('list')).stdout)).toMatchObject({ members: [{ id: 'a' }, { id: 'b' }] });
  });

  it('joins an encrypted cluster whose configuration files do not list it, and receives ranges', {
    timeout: 60_000,
  }, async () => {
    const newKey = async (name: string): Promise<string> =>
      /^key: (\S{44})$/m.exec((await bench.run('keys', 'new', join(bench.folder, `${name}.key`))).stdout)?.[1] ?? '';
    const keys = { a: await newKey('a'), b: await newKey('b'), ops: await newKey('ops') };
    const [order, ...ports] = await bench.ports(3);
    const rights = `administrators: ["127.0.0.1:${order}"]\nkeys: { administrators: { ops: ${keys.ops} } }\n`;
    const first = `cluster: kv\nsystem: ironkv\n${rights}nodes:\n  - { id: a, address: "127.0.0.1:${ports[0]}", key: ${keys.a} }\n`;
    const old = bench.file('old.yaml', first);
    const config = bench.file(
      'new.yaml',
      `${first}  - { id: b, address: "127.0.0.1:${ports[1]}", key: ${keys.b}, joined: true }\n`,
    );
    const asked = async (file: string, ...words: readonly string[]): Promise<string> => {
      const ended = await bench.run(...words, '--config', file, '--key', join(bench.folder, 'ops.key'), ...patient);
      expect({ words, ...ended }).toMatchObject({ code: 0 });
      return ended.stdout;
    };
    await bench.serve(old, 'a');
    await asked(old, 'client', 'set', 'k', 'v');
    const b = bench.startNode(config, 'b');
    await b.printed('"event":"waiting"');
    await asked(config, 'member', 'add', 'b');
    await b.printed('"event":"ready"');
    await asked(config, 'client', 'shard', 'a', 'z', 'b');
    // Whoever has the old file is sent on to the new host.
    expect(await asked(config, 'client', 'get', 'k')).toContain('v');
    expect(await asked(config, 'member', 'list')).toMatch(/b .*member/);
  });
});
