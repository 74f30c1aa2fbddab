/** Pipelines of Gets and Sets at the gateway of real, judged hosts of IronKV. */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { clientForTest, listen, openStore } from './kv-gateway.js';
import { command, RawClient } from './raw-client.js';

const start = async (hosts: number, parameters: Readonly<Record<string, number>> = {}, hostActs = true) => {
  const cluster = await LoopbackCluster.start(hosts, parameters);
  const gateway = await listen(await openStore(cluster, 0, undefined, hostActs));
  const raw = clientForTest(cluster, gateway);
  return { cluster, raw, hosts: cluster.configuration.hosts as readonly [EndPoint, EndPoint] };
};

const keysOf = (count: number): string[] => Array.from({ length: count }, (_, n) => `k${n}`);
const setting = (keys: readonly string[], value: string): string => keys.map((k) => command('SET', k, value)).join('');
const oks = (count: number): string => '+OK\r\n'.repeat(count);

describe('a pipeline of Sets', () => {
  it('is one request, in which each Set counts as load, clears a TTL, and is visible to later commands', async () => {
    const { cluster, raw } = await start(1);
    await raw.says(command('SET', 'k3', 'old', 'EX', '600'), oks(1));
    const host = cluster.hostAt(0);
    const [stamp, load] = [host.stamp, host.asked.requests];
    await raw.says(setting(keysOf(16), 'a') + setting(['k3'], 'b'), oks(17));
    expect([host.stamp - stamp, host.asked.requests - load]).toEqual([1, 17]);
    await raw.says(command('GET', 'k3') + command('TTL', 'k3'), '$1\r\nb\r\n:-1\r\n');
    await raw.says(setting(keysOf(16), '1') + command('INCR', 'k15'), `${oks(16)}:2\r\n`);
  });

  it('is one request per Set if the protocol runs in place of the host', async () => {
    const { cluster, raw } = await start(1, {}, false);
    await raw.says(setting(keysOf(16), 'a'), oks(16));
    expect(cluster.hostAt(0).stamp).toBe(16);
  });

  it('is counted by a later DBSIZE, whichever host has the keys', async () => {
    const { cluster, raw, hosts } = await start(2);
    const order = { lo: Buffer.from('k5'), hi: null, recipient: hosts[1] };
    expect(E.isRight(await (await cluster.administrator()).shard(order, 10_000))).toBe(true);
    await raw.says(setting(keysOf(200), 'v') + command('DBSIZE'), `${oks(200)}:200\r\n`);
  });

  it('keeps its place among other commands while ranges move', async () => {
    const { cluster, raw, hosts } = await start(2, { delegateKeysMax: 1 });
    const administrator = await cluster.administrator();
    const keys = keysOf(10);
    let moves = 0;
    const moving = (async () => {
      for (; moves < 16; moves++) {
        const recipient = hosts[(moves + 1) % 2] as EndPoint;
        await administrator.shard({ lo: Buffer.from('k6'), hi: null, recipient }, 10_000);
      }
    })();
    for (let round = 0; moves < 16; round++) {
      const increments = keys.map((key) => command('INCR', key)).join('');
      await raw.says(setting(keys, String(2 * round)) + increments, oks(10) + `:${2 * round + 1}\r\n`.repeat(10));
    }
    await moving;
  });
});

describe('a pipeline of Gets', () => {
  const getting = (keys: readonly string[]): string => keys.map((key) => command('GET', key)).join('');

  it('is one request, even with Sets in it, and each key counts as load', async () => {
    const { cluster, raw } = await start(1);
    await raw.says(setting(keysOf(3), 'a'), oks(3));
    const host = cluster.hostAt(0);
    const [stamp, load] = [host.stamp, host.asked.requests];
    await raw.says(getting(keysOf(4)), `${'$1\r\na\r\n'.repeat(3)}$-1\r\n`);
    expect([host.stamp - stamp, host.asked.requests - load]).toEqual([1, 4]);
    await raw.says(getting(['k0']) + setting(['k0'], '') + getting(['k0']), '$1\r\na\r\n+OK\r\n$0\r\n\r\n');
    await raw.says(command('MGET', 'k0', 'k1', 'k9'), '*3\r\n$0\r\n\r\n$1\r\na\r\n$-1\r\n');
    expect(host.stamp - stamp).toBe(3);
  });

  const throwing = (): never => {
    throw new Error('a bug');
  };

  it.each([
    ['never returns a wrongly guessed value', () => Buffer.from('wrong'), 1 + 3],
    ['is answered even if host code throws while a value is guessed', throwing, 3],
  ])('%s', async (_, get, requests) => {
    const { cluster, raw } = await start(1);
    await raw.says(setting(keysOf(2), 'a'), oks(2));
    const table = { get };
    const { host, node } = cluster.started[0]!;
    const started = [{ node, host: { table, map: host.map, index: host.index } }];
    const gateway = await listen(await openStore({ ...cluster, options: cluster.options, started } as never, 0));
    const misled = new RawClient(gateway.port);
    onTestFinished(async () => {
      misled.socket.destroy();
      await gateway.close();
    });
    const { stamp } = host;
    await misled.says(getting(keysOf(3)), `${'$1\r\na\r\n'.repeat(2)}$-1\r\n`);
    expect(host.stamp - stamp).toBe(requests);
  });
});

describe('a command on the whole key space', () => {
  const before = command('GETSET', 'a', '1') + command('GETSET', 'b', '1') + command('SET', 'c', '1');

  it.each([
    ['DBSIZE', command('DBSIZE'), ':3\r\n'],
    ['KEYS', command('KEYS', '*'), '*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n'],
    ['FLUSHALL', command('FLUSHALL') + command('EXISTS', 'a', 'b', 'c'), '+OK\r\n:0\r\n'],
  ])('runs after all earlier commands, even after several transactions: %s', async (_, asked, told) => {
    const { raw } = await start(1);
    await raw.says(before + asked, `$-1\r\n$-1\r\n+OK\r\n${told}`);
  });
});
