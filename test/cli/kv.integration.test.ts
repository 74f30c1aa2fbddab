/** IronKV from the command line: three processes, real packets. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { E } from '../../src/spec/prelude.js';
import { KvStoreClient } from '../../systems/ironkv/client/client.js';
import { isCampaign } from '../campaign-size.js';
import {
  addressesIn,
  keyNamed,
  kvCluster,
  load,
  longPeriods,
  patient,
  rangesOf,
  rebalance,
} from '../cluster/kv-load.js';
import { Bench, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const clientOf = async (config: string): Promise<KvStoreClient> => {
  const opened = await KvStoreClient.open({ cluster: 'test', hosts: addressesIn(config) });
  if (E.isLeft(opened)) throw new Error(opened.left);
  return opened.right;
};

/**
 * Asks for keys of different hosts, as one client that knows no map: whichever host it starts from redirects a request.
 */
const askForKeysOf = async (config: string, ...keys: readonly Uint8Array[]): Promise<void> => {
  const client = await clientOf(config);
  for (const key of keys) expect(E.isRight(await client.get(key, { timeoutMs: 30_000 }))).toBe(true);
  await client.close();
};

describe('a cluster of IronKV', () => {
  it('serves clients while ranges move, and shows where they are', async () => {
    const config = await kvCluster(bench, 3);
    const nodes = await bench.serveAll(config, ['a', 'b', 'c']);
    const client = async (...words: readonly string[]) => {
      const { code, stdout, stderr } = await bench.run('client', '--config', config, ...patient, ...words);
      return code === 0 ? stdout.trimEnd() : `${code} ${stderr.trimEnd()}`;
    };
    for (const key of ['ant', 'bee', 'cat', 'dog']) expect(await client('set', key, `the ${key}`)).toBe('OK');
    expect(await client('shard', 'b', 'd', 'b')).toBe('done');
    expect(await client('shard', 'cat', '', 'c')).toBe('done');
    for (const key of ['ant', 'bee', 'cat', 'dog']) expect(await client('get', key)).toBe(`the ${key}`);
    expect(await client('incr', 'count')).toBe('1');
    expect(await client('cas', 'bee', 'the bee', '9')).toBe('true');
    expect(await client('cas', '--absent', 'bee', '1')).toBe('false');
    expect(await client('incr', 'bee')).toBe('10');
    expect(await client('del', 'dog')).toBe('true');
    expect(await client('get', 'dog')).toBe('(nil)');
    expect(await client('incr', 'ant')).toMatch(/^2 ironkeel: NOT_AN_INTEGER: /);
    expect(await client('shard', 'x', 'y', 'z')).toMatch(/^2 ironkeel: There is no host "z": use one of a, b, c\.$/);
    expect(await client('shard', 'y', 'x', 'a')).toMatch(/^2 ironkeel: BAD_RANGE: /);

    const status = await bench.run('status', '--config', config, ...patient, '--json');
    expect(status.code).toBe(0);
    expect(lastJson(status.stdout)).toMatchObject({
      ok: true,
      answered: 3,
      moves: [],
      ranges: [
        { lo: '', hi: 'b', host: 'a', keys: 1 },
        { lo: 'b', hi: 'cat', host: 'b', keys: 1 },
        { lo: 'cat', hi: null, host: 'c', keys: 2 },
      ],
    });
    for (const node of nodes) node.child.kill('SIGTERM');
    for (const { code } of await Promise.all(nodes.map((n) => n.ended))) expect(code).toBe(0);
  });

  it.runIf(isCampaign)(
    'counts ranges on all pages of a status, shows what hosts refused, and takes keys in hexadecimal',
    async () => {
      const config = await kvCluster(bench, 2, 'parameters: { rangesPerStatusMax: 2 }\n');
      await bench.serveAll(config, ['a', 'b']);
      const client = async (...words: readonly string[]) => {
        const { code, stdout, stderr } = await bench.run('client', '--config', config, ...patient, ...words);
        return code === 0 ? stdout.trimEnd() : `${code} ${stderr.trimEnd()}`;
      };
      for (const lo of ['10', '20', '30']) expect(await client('shard', '--hex', lo, `${lo}80`, 'b')).toBe('done');
      expect(await client('shard', '--hex', '20', '10', 'b')).toMatch(/^2 .*BAD_RANGE/);
      expect(await client('set', '--hex', '1000ff', '00c3')).toBe('OK');
      expect(await client('get', '--hex', '0x1000ff')).toBe('00c3');
      expect(await client('cas', '--hex', '1000ff', '00c3', '31')).toBe('true');
      expect(await client('incr', '--hex', '1000FF')).toBe('2');
      expect(await client('del', '--hex', '1000ff')).toBe('true');
      expect(await client('get', '--hex', '1000ff')).toBe('(nil)');
      expect(await client('get', '--hex', '123')).toMatch(/^2 ironkeel: "123" is not hexadecimal/);
      await askForKeysOf(config, Buffer.from('00', 'hex'), Buffer.from('1000ff', 'hex'));
      const status = lastJson(await client('status', '--json'));
      expect(status).toMatchObject({
        ...{ ok: true, command: 'status', answered: 2 },
        rows: [
          { id: 'a', rangesOwned: 4, strangers: 0, requestsRefused: 0, requestsUnannounced: 0 },
          { id: 'b', rangesOwned: 3, strangers: 0, shardsRefused: 0 },
        ],
      });
      expect((status.ranges as { lo: string }[]).map(({ lo }) => lo)).toHaveLength(7);
      const redirected = (status.rows as { requestsRedirected: number }[]).map((row) => row.requestsRedirected);
      expect(redirected.reduce((sum, count) => sum + count, 0)).toBeGreaterThan(0);
      expect(await client('status')).toMatch(/\bsize\b/);
      expect((await bench.run('status', '--config', config, ...patient, '--verbose')).stdout).toMatch(
        /requestsRedirected/,
      );
      expect(await client('status', 'x')).toMatch(/^2 ironkeel: Wrong arguments for "status"\. Usage: status$/);
    },
  );

  it.runIf(isCampaign)('does not execute a request that timed out while it waited at a paused host', async () => {
    const config = await kvCluster(bench, 1);
    const [node] = await bench.serveAll(config, ['a']);
    const [impatient, other] = [await clientOf(config), await clientOf(config)];
    const key = Buffer.from('x');
    const long = { timeoutMs: 30_000 };
    expect(await impatient.increment(key, 1, long)).toEqual(E.right(1));
    node?.child.kill('SIGSTOP');
    expect(await impatient.increment(key, 10, { timeoutMs: 200 })).toMatchObject(E.left({ tag: 'Timeout' }));
    node?.child.kill('SIGCONT');
    expect(await other.increment(key, 1, long)).toEqual(E.right(2));
    expect(await impatient.increment(key, 1, long)).toEqual(E.right(3));
    await Promise.all([impatient.close(), other.close()]);
  });

  it.runIf(isCampaign)('moves load off a busy host with rebalance --apply', async () => {
    const config = await kvCluster(bench, 2, longPeriods);
    await bench.serveAll(config, ['a', 'b']);
    expect(await rebalance(bench, config, '--periods', '1')).toMatchObject({ ok: true, proposals: [], applied: 0 });
    const stop = await load(config, (n) => keyNamed(n % 100));
    const found = await rebalance(bench, config, '--periods', '2');
    await stop();
    expect(found).toMatchObject({ ok: true, applied: 1, proposals: [{ from: 'a', to: 'b', isPart: true }] });
    const ranges = await rangesOf(bench, config);
    expect(ranges.map(({ host }) => host).sort()).toEqual(['a', 'b']);
    // The cut is near the middle of what was asked, which was the same for each key.
    for (const { keys } of ranges) expect(Math.abs(keys - 50)).toBeLessThan(15);
  });

  it.runIf(isCampaign)('is not sampled by rebalance --apply if no move could be requested', async () => {
    const { port } = await bench.socket();
    const taken = bench.file(
      'taken.yaml',
      `cluster: test\nsystem: ironkv\nadministrators: ["127.0.0.1:${port}"]\nnodes:\n  - { id: a, address: "127.0.0.1:1" }\n`,
    );
    const none = await bench.cluster(1, 'system: ironkv\n');
    for (const [config, why] of [
      [taken, `no address under "administrators" is available on this machine: 127.0.0.1:${port} is in use`],
      [none, 'the cluster configuration has no administrators. '],
    ] as const) {
      // Nobody would wait for so many periods.
      const { code, stderr } = await bench.run('rebalance', '--config', config, '--apply', '--periods', '1000');
      expect([code, stderr]).toEqual([2, expect.stringContaining(`ironkeel: Cannot send admin commands: ${why}`)]);
    }
  });

  it('refuses admin commands without configured administrators, and rebalance for other systems', async () => {
    const config = await bench.cluster(1, 'system: ironkv\n');
    const { code, stderr } = await bench.run('client', '--config', config, 'shard', '', '', 'a');
    expect([code, stderr]).toEqual([
      2,
      expect.stringMatching(/^ironkeel: Cannot send admin commands: [^\n]*administrators[^\n]*\n$/),
    ]);
    const other = await bench.cluster(1);
    const refused = await bench.run('rebalance', '--config', other);
    expect([refused.code, refused.stderr]).toEqual([
      2,
      'ironkeel: The command "rebalance" is for ironkv and ironkv-replicated, but this cluster runs ironrsm.\n',
    ]);
  });
});

describe('ironkeel bench kv', () => {
  it('judges every step, and loses nothing', async () => {
    const { code, stdout } = await bench.run(
      ...[
        'bench',
        'kv',
        '--clients',
        '4',
        '--sockets',
        '2',
        '--bundle',
        '8',
        '--op',
        'set',
        '--seconds',
        '2',
        '--json',
      ],
    );
    expect(code).toBe(0);
    const result = lastJson(stdout);
    expect(result).toMatchObject({ ok: true, bench: 'kv', nodes: 1, clients: 4, bundle: 8, errors: 0, violations: 0 });
    expect(result.requestsPerSecond).toBeGreaterThan(0);
    expect(result.stepsChecked).toBe(result.steps);
  });
});
