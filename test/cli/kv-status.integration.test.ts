/** `ironkeel status` of IronKV where hosts have ended or were started again: real processes. */
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson, type Running } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const cluster = async (hosts: number, parameters = ''): Promise<string> => {
  const [port] = await bench.ports(1);
  return bench.cluster(hosts, `system: ironkv\nadministrators: ["127.0.0.1:${port}"]\n${parameters}`);
};

const start = (config: string, ...ids: readonly string[]): Promise<readonly Running[]> => bench.serveAll(config, ids);

const client = (config: string, ...words: readonly string[]) => bench.run('client', '--config', config, ...words);

const kill = async (node: Running | undefined): Promise<void> => {
  node?.child.kill('SIGKILL');
  await node?.ended;
};

const status = async (config: string) => {
  const { code, stdout, stderr } = await bench.run('status', '--config', config, '--json');
  return { code, stderr, told: lastJson(stdout) };
};

describe('the status of a cluster of IronKV', () => {
  it('names the keys that are unavailable because their host exited, although a majority answers', async () => {
    const config = await cluster(3);
    const [, b] = await start(config, 'a', 'b', 'c');
    expect((await client(config, 'shard', 'd', 'm', 'b')).code).toBe(0);
    expect(await status(config)).toMatchObject({
      code: 0,
      stderr: '',
      told: { ok: true, unserved: [], contested: [] },
    });
    await kill(b);
    const { code, stderr, told } = await status(config);
    expect(code).toBe(4);
    expect(told).toMatchObject({
      ...{ ok: false, command: 'status', answered: 2, nodes: 3, silent: ['b'], contested: [] },
      unserved: [{ lo: 'd', hi: 'm' }],
      ranges: [
        { lo: '', hi: 'd', host: 'a' },
        { lo: 'm', hi: null, host: 'a' },
      ],
    });
    expect(stderr).toMatch(/^ironkeel: no reachable host owns the keys from d to m\. They may [^\n]*: b\. [^\n]*\.\n$/);
    const shown = await bench.run('status', '--config', config);
    expect(shown.code).toBe(4);
    expect(shown.stdout).toMatch(/unavailable from +to\s+d +m\n/);
  });

  it.runIf(isCampaign)(
    'is healthy if the unresponsive host has no keys, and a move to it is refused with its name',
    async () => {
      const config = await cluster(2);
      const [, b] = await start(config, 'a', 'b');
      await kill(b);
      expect(await status(config)).toMatchObject({
        code: 0,
        told: { ok: true, answered: 1, silent: ['b'], unserved: [] },
      });
      const refused = await client(config, 'shard', 'd', 'm', 'b', '--timeout', '300', '--json');
      expect(refused.code).toBe(4);
      expect(refused.stderr).toMatch(
        /^ironkeel: RECIPIENT_SILENT: b \([\d.:]+\) did not answer [^\n]* nothing was moved\. /,
      );
      expect(lastJson(refused.stdout)).toMatchObject({ ok: false, command: 'client', error: 'RECIPIENT_SILENT' });
      expect(await status(config)).toMatchObject({
        code: 0,
        told: { moves: [], ranges: [{ lo: '', hi: null, host: 'a' }] },
      });
    },
  );

  it.runIf(isCampaign)('names keys that two hosts claim because they bootstrapped separately', async () => {
    const config = await cluster(2);
    const [a, b] = readFileSync(config, 'utf8').match(/^ {2}- .*$/gm) as [string, string];
    for (const [id, node] of Object.entries({ a, b })) {
      const alone = bench.file(`${id}.yaml`, `cluster: test\nsystem: ironkv\nnodes:\n${node}\n`);
      await start(alone, id);
    }
    const { code, stderr, told } = await status(config);
    expect(code).toBe(1);
    expect(told).toMatchObject({ ok: false, contested: [{ lo: '', hi: null, hosts: ['a', 'b'] }], unserved: [] });
    expect(stderr).toMatch(
      /^ironkeel: 2 clusters have the name [^\n]*\nironkeel: the keys from [^\n]* are each claimed by two hosts \(among a, b\)\. [^\n]*: stop them, [^\n]*\.\n$/,
    );
    const shown = await bench.run('status', '--config', config);
    expect(shown.stdout).toMatch(/claimed twice from +to +by\s+[^\n]* a, b\n/);
  });

  it.runIf(isCampaign)('names keys that were lost with their host, and a restart of that host is refused', async () => {
    const config = await cluster(2);
    const [, b] = await start(config, 'a', 'b');
    expect((await client(config, 'shard', 'd', '', 'b')).code).toBe(0);
    await kill(b);
    for (const [flags, why] of [
      [[], /cannot start: it was a member of cluster "test"[^\n]* and has lost its state/],
      [
        ['--forget'],
        /Node b cannot join cluster \\"test\\": node \w+ reports that it is already a member, but it has lost its state/,
      ],
    ] as const) {
      const again = await bench.startNode(config, 'b', ...flags).ended;
      expect([again.code, again.stderr]).toEqual([2, expect.stringMatching(why)]);
    }
    const { code, told } = await status(config);
    expect(code).toBe(4);
    expect(told).toMatchObject({ ok: false, answered: 1, silent: ['b'], unserved: [{ lo: 'd', hi: null }] });
  });

  it.runIf(isCampaign)('shows a move whose recipient does not answer', async () => {
    const config = await cluster(3, 'parameters: { delegateKeysMax: 1, delegateRestMs: 60000 }\n');
    const [, b] = await start(config, 'a', 'b', 'c');
    for (const key of ['d1', 'd2', 'd3']) expect((await client(config, 'set', key, 'v')).code).toBe(0);
    // One piece goes at once, the next a minute later.
    expect((await client(config, 'shard', 'd', 'e', 'b', '--timeout', '300')).code).toBe(4);
    const underWay = { from: 'a', to: 'b', next: 'd2', hi: 'e' };
    expect((await status(config)).told).toMatchObject({ ok: true, moves: [{ ...underWay, recipientAnswers: true }] });
    await kill(b);
    const { code, told } = await status(config);
    expect(code).toBe(4);
    expect(told).toMatchObject({
      moves: [{ ...underWay, recipientAnswers: false }],
      unserved: [{ lo: 'd', hi: 'd2' }],
    });
    const shown = await bench.run('status', '--config', config);
    expect(shown.stdout).toContain('b does not answer: the keys sent to it are unavailable');
    const plan = await bench.run('rebalance', '--config', config, '--periods', '1');
    expect([plan.code, plan.stderr]).toEqual([4, expect.stringContaining('moved to b, which did not answer')]);
  });
});
