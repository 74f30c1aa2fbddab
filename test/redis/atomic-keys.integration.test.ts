/** Commands on several keys are atomic on IronKV, also before the hosts have the requests for them. */
import { Redis } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { bulkVersion, wireMax } from '../../systems/ironkv/shared/commands.js';
import { protocolVersion } from '../../systems/ironkv/shared/messages.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { clientForTest, listen, openStore } from './kv-gateway.js';

const range = (length: number) => Array.from({ length }, (_, i) => i);
const pairs = (keys: readonly string[], value: string | number) => keys.flatMap((key) => [key, value]);
const notAtomic = /nothing was executed.*--resp-split/;

/** Host 0 has the keys below "m", and host 1 the others. Each has a gateway. */
const start = async (version: number, splits = false) => {
  const cluster = await LoopbackCluster.start(2, {}, version);
  const administrator = await cluster.administrator();
  const move = async (lo: string, hi: string | null, host: number) => {
    const order = { lo: Buffer.from(lo), hi: hi && Buffer.from(hi), recipient: cluster.configuration.hosts[host] };
    expect(await administrator.shard(order, 60_000)).toHaveProperty('right');
  };
  await move('m', null, 1);
  const gateways = await Promise.all(
    [0, 1].map(async (host) => listen(await openStore(cluster, host), undefined, { relaxations: { splits } })),
  );
  clientForTest(cluster, gateways[0]);
  onTestFinished(() => gateways[1].close());
  const connect = (host = 0) => {
    const redis = new Redis(gateways[host].port);
    onTestFinished(() => redis.disconnect());
    return redis;
  };
  return { connect, move, redis: connect() };
};

/** Repeats each of `writes` until `work` has ended. */
const during = async (work: () => Promise<void>, ...writes: ((n: number) => Promise<unknown>)[]): Promise<void> => {
  let isOver = false;
  const writers = writes.map(async (write) => {
    for (let n = 1; !isOver; n++) await write(n);
  });
  const ended = work().finally(() => {
    isOver = true;
  });
  await Promise.all([ended, ...writers]);
};

describe.each([bulkVersion, bulkVersion - 1])('at protocol version %i', (version) => {
  it.each([
    ['local', 'a'],
    ['remote', 'z'],
  ])('no command sees a part of an MSET or a DEL of %s keys', async (_, prefix) => {
    const { connect, redis } = await start(version);
    const keys = range(100).map((i) => `${prefix}${i}`);
    const [one, other] = [connect(), connect()];
    const read = async () => {
      for (const _ of range(8)) {
        expect(new Set(await redis.mget(keys)).size).toBe(1);
        expect([0, keys.length]).toContain(await redis.exists(keys));
      }
    };
    const replace = async (n: number) => {
      await other.mset(pairs(keys, -n));
      if (version >= bulkVersion) expect(await other.del(keys)).toBe(keys.length);
    };
    await during(read, (n) => one.mset(pairs(keys, n)), replace);
    await redis.mset(pairs(keys, 1));
    expect(await redis.unlink(...keys, keys[0], `${prefix}none`)).toBe(keys.length);
  });

  it('RANDOMKEY weighs the owners by their keys, and KEYS follows a prefix across them', async () => {
    const { move, redis } = await start(version);
    for (const prefix of ['a', 'b', 'c', 'z']) {
      const keys = range(500).map((i) => `${prefix}${i}`);
      await redis.mset(pairs(keys, 1));
    }
    const picked: (string | null)[] = [];
    for (const _ of range(120)) picked.push(await redis.randomkey());
    // The mean is 30. A fair choice leaves these bounds less than once in a million runs.
    expect(picked.filter((key) => key?.startsWith('z')).length).toSatisfy((count) => count > 7 && count < 56);
    expect(new Set(picked).size).toBeGreaterThan(95);
    await move('z25', 'z3', 0);
    expect(await redis.keys('z2?')).toHaveLength(10);
    expect(await redis.keys(`${'z'.repeat(70_000)}*`)).toEqual([]);
    await redis.flushdb();
    expect([await redis.dbsize(), await redis.randomkey()]).toEqual([0, null]);
  });

  it('a read across owners shows one moment, while a range moves', async () => {
    const { connect, move, redis } = await start(version);
    const writer = connect();
    await redis.pipeline().set('b', 0).set('z', 0).exec();
    const check = ([first, second]: readonly unknown[]) => expect([0, 1]).toContain(Number(first) - Number(second));
    const read = async () => {
      for (const _ of range(30)) {
        check(await redis.mget('b', 'z'));
        check((await redis.mget('z', 'none', 'b')).filter((value) => value !== null).reverse());
      }
    };
    await during(
      read,
      (n) => writer.pipeline().set('b', n).set('z', n).exec(),
      (n) => move('b', 'c', n % 2),
    );
  });

  it('a write across owners changes nothing, but a transaction may read there', async () => {
    const { redis } = await start(version);
    await redis.pipeline().set('a', 1).set('z', 2).exec();
    await expect(redis.mset('a', 3, 'z', 3)).rejects.toThrow(/^ERR KEYS_APART.*--resp-split/);
    await expect(redis.del('z', 'a')).rejects.toThrow(/^ERR KEYS_APART.*--resp-split/);
    await expect(redis.multi().get('a').incr('z').exec()).rejects.toThrow(/^ERR KEYS_APART/);
    expect((await redis.multi().get('a').strlen('z').exec()).map(([, reply]) => reply)).toEqual(['1', 1]);
    expect(await redis.eval('return redis.call("MGET", unpack(KEYS))', 2, 'a', 'z')).toEqual(['1', '2']);
    expect(await redis.touch('a', 'z', 'a', 'none')).toBe(3);
  });

  it('a write of more keys than one request takes is refused, and a read is not', async () => {
    const { redis } = await start(version);
    const most = version >= bulkVersion ? wireMax.bulk : wireMax.together;
    const keys = range(most + 1).map((i) => `a${i}`);
    await expect(redis.mset(pairs(keys, 1))).rejects.toThrow(notAtomic);
    await expect(redis.del(keys)).rejects.toThrow(notAtomic);
    expect(await redis.dbsize()).toBe(0);
    expect(await redis.mset(pairs(keys.slice(1), 1))).toBe('OK');
    expect(await redis.exists(keys.slice(0, 2000))).toBe(Math.min(1999, most));
  });

  it('an MGET returns more than one request can', async () => {
    const { redis } = await start(version);
    const value = 'v'.repeat(wireMax.readAllBytes / 2);
    await redis.mset('x', value, 'y', value, 'z', value);
    expect((await redis.mget('x', 'y', 'z')).map((found) => found === value)).toEqual([true, true, true]);
  });
});

describe('with --resp-split', () => {
  it('no command sees a part of an MSET or a DEL of keys with one owner, also while their range moves', async () => {
    const { connect, move, redis } = await start(protocolVersion, true);
    // The range takes many pieces, and the keys are in different ones.
    const filling = range(400).map((i) => `b${i}`);
    await redis.mset(pairs(filling, 1));
    const keys = range(10).map((i) => `b${i}:`);
    const [writer, reader] = [connect(1), connect()];
    const replace = async (n: number) => {
      await writer.mset(pairs(keys, n));
      expect([0, keys.length]).toContain(await writer.del(keys));
    };
    const read = async () => {
      expect(new Set(await reader.mget(keys)).size).toBe(1);
      expect([0, keys.length]).toContain(await reader.exists(keys));
    };
    const moves = async () => {
      for (const host of [1, 0, 1]) await move('b', 'c', host);
    };
    await during(moves, replace, read, (n) => redis.mset(pairs(keys, -n)));
  });

  it('commands across owners are split, and keep their place in a pipeline', async () => {
    const { redis } = await start(protocolVersion, true);
    const pipeline = redis.pipeline().mset('a', 1, 'z', 1).incr('z').mget('z', 'a').del('z', 'a', 'b').set('a', 3);
    const replies = await pipeline.exists('a', 'z').exec();
    expect(replies.map(([error, reply]) => error ?? reply)).toEqual(['OK', 2, ['2', '1'], 2, 'OK', 1]);
  });

  it('a write of more keys than one request takes is split', async () => {
    const { redis } = await start(bulkVersion - 1, true);
    const keys = range(wireMax.together + 1).map((i) => `a${i}`);
    expect([await redis.mset(pairs(keys, 1)), await redis.del(keys)]).toEqual(['OK', keys.length]);
  });
});

it('a store without key versions serves WATCH only if the operator accepts that', async () => {
  const cluster = await LoopbackCluster.start(1, {}, 1);
  const store = { ...(await openStore(cluster, 0)), lacksVersions: true };
  const raw = clientForTest(cluster, await listen(store, undefined, { relaxations: { watchesValues: true } }));
  await raw.says('WATCH a\r\nSET a 1\r\nMULTI\r\nEXEC\r\n', '+OK\r\n+OK\r\n+OK\r\n*-1\r\n');
});
