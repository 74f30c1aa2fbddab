/** Members of a cluster that runs are added, removed and replaced; what makes no sense is refused in a sentence. */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { loadAsClient } from '../../src/cli/client-flags.js';
import { serviceMembershipAdmin } from '../../src/replication/client/admin-client.js';
import { E } from '../../src/spec/prelude.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, type Ended, lastJson, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

/** `count` nodes from a on, of which those from `founders` on joined later. */
const clusterOf = async (founders: number, count: number): Promise<string> => {
  const [administrator, ...ports] = await bench.ports(count + 1);
  const nodes = ports.map(
    (port, i) => `  - { id: ${'abcdef'[i]}, address: "127.0.0.1:${port}"${i < founders ? '' : ', joined: true'} }\n`,
  );
  const head = 'cluster: test\nsystem: ironrsm\napplication: kv\n';
  return bench.file('cluster.yaml', `${head}administrators: ["127.0.0.1:${administrator}"]\nnodes:\n${nodes.join('')}`);
};

const member = (config: string, ...words: readonly string[]): Promise<Ended> =>
  bench.run('member', ...words, '--config', config, '--json');

const idsIn = ({ stdout }: Ended): readonly unknown[] =>
  (lastJson(stdout).members as readonly { readonly id: string; readonly is: string }[]).map(({ id, is }) => [id, is]);

const isReady = (node: Running): Promise<unknown> => node.printed('"event":"ready"');

describe('ironkeel member', () => {
  it('adds, replaces and removes replicas while clients keep their old configuration', async () => {
    const config = await clusterOf(1, 3);
    const ask = async (...words: readonly string[]): Promise<string> =>
      (await bench.run('client', '--config', config, ...words, '--timeout', '20000')).stdout;
    const [a] = await bench.serveAll(config, ['a']);
    await ask('set', 'x', '1');
    const b = bench.startNode(config, 'b');
    await b.printed('"event":"returning"');
    expect(idsIn(await member(config, 'add', 'b'))).toEqual([
      ['a', 'member'],
      ['b', 'member'],
    ]);
    await isReady(b);
    const c = bench.startNode(config, 'c');
    await c.printed('"event":"returning"');
    expect(idsIn(await member(config, 'replace', 'a', 'c'))).toEqual([
      ['b', 'member'],
      ['c', 'member'],
    ]);
    const left = await (a as Running).ended;
    expect([left.code, left.stderr]).toEqual([0, expect.stringContaining('removed from the cluster')]);
    expect((await member(config, 'replace', 'a', 'c')).code).toBe(0);
    expect(await ask('incr', 'x')).toContain('2');
    expect(idsIn(await member(config, 'remove', 'b'))).toEqual([['c', 'member']]);
    expect(await ask('incr', 'x')).toContain('3');
    const last = await member(config, 'remove', 'c');
    expect([last.code, last.stderr]).toEqual([2, expect.stringContaining('c is the last member of the cluster')]);
  });

  it.runIf(isCampaign)(
    'keeps a healthy member until its replacement has caught up, and finishes when it is repeated',
    async () => {
      const config = await clusterOf(2, 3);
      const [a] = await bench.serveAll(config, ['a', 'b']);
      // This process answers at the address of c, and never finds the others.
      const elsewhere = readFileSync(config, 'utf8').replace(/(id: [ab], address: "127\.0\.0\.)1/g, '$12');
      const lonely = bench.startNode(bench.file('lonely.yaml', elsewhere), 'c');
      await lonely.printed('"event":"waiting"');
      const late = await member(config, 'replace', 'a', 'c', '--timeout', '1500');
      expect([late.code, late.stderr]).toEqual([4, expect.stringContaining('a is still a member. Repeat the command')]);
      expect(idsIn(late).slice(0, 2)).toEqual([
        ['a', 'member'],
        ['b', 'member'],
      ]);
      lonely.child.kill('SIGKILL');
      await lonely.ended;
      await isReady(bench.startNode(config, 'c'));
      expect(idsIn(await member(config, 'replace', 'a', 'c'))).toEqual([
        ['b', 'member'],
        ['c', 'member'],
      ]);
      expect((await (a as Running).ended).code).toBe(0);
    },
  );

  it('refuses invalid changes in one sentence, and changes nothing', async () => {
    const config = await clusterOf(2, 4);
    const nodes = await bench.serveAll(config, ['a', 'b']);
    const refusal = async (...words: readonly string[]): Promise<string> => {
      const { code, stderr } = await member(config, ...words);
      expect([code, stderr.trimEnd().split('\n').length]).toEqual([2, 1]);
      return stderr;
    };
    expect(await refusal('add', 'a')).toContain('a is already a member of the cluster');
    expect(await refusal('add', 'z')).toContain('The node "z" is not in');
    expect(await refusal('add', 'c')).toContain('c does not answer at');
    expect(await refusal('remove', 'c')).toContain('c is not a member of the cluster. The members are a, b');
    expect(await refusal('replace', 'a', 'b')).toContain('b is already a member of the cluster');
    // It answers, and never finds the others.
    const elsewhere = readFileSync(config, 'utf8').replace(/(id: [abd], address: "127\.0\.0\.)1/g, '$12');
    const lonely = bench.file('lonely.yaml', elsewhere);
    await bench.startNode(lonely, 'c').printed('"event":"waiting"');
    const late = await member(config, 'add', 'c', '--timeout', '1500');
    expect([late.code, late.stderr]).toEqual([4, expect.stringContaining('it continues in the background')]);
    expect(await refusal('add', 'c')).toContain(
      'Another membership change is in progress: c was added and has not caught up yet',
    );
    expect(await refusal('remove', 'b')).toContain('Another membership change is in progress');
    expect(idsIn(await member(config, 'remove', 'c'))).toEqual([
      ['a', 'member'],
      ['b', 'member'],
    ]);
    const told = await member(config, 'list');
    expect(lastJson(told.stdout)).toMatchObject({ ok: true, configuration: 3 });
    nodes[1]?.child.kill('SIGKILL');
    await nodes[1]?.ended;
    expect(await refusal('remove', 'a')).toContain(
      'Removing a would leave the cluster without a quorum, because b did not answer',
    );
  });

  it.runIf(isCampaign)(
    'reports a conflict to the second of two changes, and never reports a pending change as failed',
    async () => {
      const file = await clusterOf(4, 4);
      const nodes = await bench.serveAll(file, ['a', 'b', 'c', 'd']);
      const { config } = await loadAsClient({ config: file });
      const told = await serviceMembershipAdmin.ask(config, 5000);
      if (E.isLeft(told)) throw new Error(told.left);
      expect((await member(file, 'remove', 'd')).code).toBe(0);
      const second = { add: null, remove: config.nodes[2]?.address ?? null };
      const ended = await serviceMembershipAdmin.order(config, told.right, second, 20_000);
      expect(ended).toEqual(E.left(expect.stringContaining('another change was made first')));
      for (const { child } of nodes.slice(1, 3)) child.kill('SIGKILL');
      const open = await bench.run('parameter', 'set', 'sessionsMax', '77', '--config', file, '--timeout', '300');
      expect([open.code, open.stderr]).toEqual([
        4,
        expect.stringContaining('a majority accepted it, but it may still take effect'),
      ]);
    },
  );

  it('requires a system with membership changes, and an administrator', async () => {
    const lock = await bench.cluster(2, 'system: lock\n');
    expect((await member(lock, 'list')).stderr).toContain('The system lock does not support membership changes');
    const config = await bench.cluster(2);
    expect((await member(config, 'list', '--timeout', '1s')).stderr).toContain('no reachable replica');
    await bench.serveAll(config, ['a', 'b']);
    expect((await member(config, 'remove', 'a')).stderr).toContain('has no "administrators"');
  });
});
