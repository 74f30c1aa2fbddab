/** An IronKV gateway whose keys are on other hosts, in both orders. */
import { Redis } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { connectionLimits } from '../../src/redis/connection.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { clientForTest, listen, openStore } from './kv-gateway.js';
import { command } from './raw-client.js';

const range = (length: number) => Array.from({ length }, (_, i) => i);

describe.each(['connection', 'key'] as const)('with the order of a %s', (order) => {
  /** Host 0 has the keys below "m", host 1 the others, and host 2 the gateway. */
  const start = async (limits = connectionLimits, splits = false) => {
    const cluster = await LoopbackCluster.start(3);
    const move = { lo: Buffer.from('m'), hi: null, recipient: cluster.configuration.hosts[1] };
    const administrator = await cluster.administrator();
    expect(await administrator.shard(move, 60_000)).toHaveProperty('right');
    const gateway = await listen(await openStore(cluster, 2, 30_000), limits, { order, relaxations: { splits } });
    const raw = clientForTest(cluster, gateway);
    const connect = () => {
      const redis = new Redis(gateway.port);
      onTestFinished(() => redis.disconnect());
      return redis;
    };
    return { cluster, administrator, gateway, raw, connect, redis: connect() };
  };

  it('a key that one split command names several times keeps its order', async () => {
    const { redis } = await start(connectionLimits, true);
    await redis.mset(...range(40).flatMap((i) => ['az'[i % 2], i]));
    await redis.mset('b', 1, 'y', 2, 'b', 3);
    expect(await redis.mget('a', 'z', 'b', 'y', 'a')).toEqual(['38', '39', '3', '2', '38']);
    expect(await redis.del('a', 'z', 'a')).toBe(2);
  });

  it('mixed pipelines on a contended key lose no write, and read their own', async () => {
    const { connect, redis } = await start();
    const commands = range(60).flatMap(() => [
      ['incr', 'z'],
      ['get', 'z'],
    ]);
    const replies = await Promise.all(range(3).map(() => connect().pipeline(commands).exec()));
    const counts = replies.map((one) => one.map(([, reply]) => Number(reply)));
    for (const one of counts) expect(one).toEqual(one.toSorted((a, b) => a - b));
    expect(new Set(counts.flatMap((one) => one.filter((_, i) => i % 2 === 0))).size).toBe(180);
    expect(await redis.get('z')).toBe('180');
  });

  it('values far above their estimate wait for a client that does not read, and no write overtakes them', async () => {
    const limits = { ...connectionLimits, heldBytesMax: 100_000, replyBytesMax: 200_000, argumentsMax: 16 };
    const { cluster, gateway, raw, redis } = await start(limits);
    const value = 'v'.repeat(150_000);
    const client = await cluster.client();
    for (const i of range(8)) await client.set(`z${i}`, value, { timeoutMs: 60_000 });
    await redis.get('z');
    raw.socket.pause();
    raw.socket.write(
      range(100)
        .map((i) => command('GET', `z${i % 8}`))
        .join('') + command('SET', 'z3', 'new'),
    );
    await expect.poll(() => gateway.heldBytes).toBeGreaterThan(value.length);
    for (const _ of range(50)) {
      expect(await redis.strlen('z3')).toBe(value.length);
      expect(gateway.heldBytes).toBeLessThan(1_000_000);
    }
    raw.socket.resume();
    const reply = `$${value.length}\r\n${value}\r\n`;
    for (const _ of range(100)) expect((await raw.read(reply.length)) === reply).toBe(true);
    expect(await raw.line()).toBe('+OK');
  });

  it('a mixed pipeline fetches no large value that it only tests', async () => {
    const { cluster, redis } = await start();
    const client = await cluster.client();
    for (const i of range(8)) await client.set(`z${i}`, 'v'.repeat(300_000), { timeoutMs: 60_000 });
    await redis.get('z');
    const replies = await redis
      .pipeline(
        range(24).flatMap((i) => [
          ['exists', `z${i % 8}`],
          ['expire', `z${i % 8}`, 900],
        ]),
      )
      .exec();
    expect(replies).toEqual(range(48).map(() => [null, 1]));
    expect(cluster.observed.stepBytes).toBeLessThan(300_000);
  });

  it('a host that is first met through a redirect fails none of the commands behind its own', async () => {
    const { cluster, administrator, redis } = await start();
    await redis.get('a');
    const move = { lo: Buffer.from('f'), hi: Buffer.from('m'), recipient: cluster.configuration.hosts[1] };
    expect(await administrator.shard(move, 60_000)).toHaveProperty('right');
    await cluster.started[1].node.close();
    const replies = await redis.pipeline().get('g').set('a', 2).get('a').exec();
    expect(replies.map(([error, reply]) => error?.message.split(' ')[0] ?? reply)).toEqual(['CLUSTERDOWN', 'OK', '2']);
  });

  it('a stopped host costs only its own keys, although the gateway has never seen who owns the others', async () => {
    const { cluster, redis } = await start();
    await cluster.started[0].node.close();
    const down = /^CLUSTERDOWN host \S+ does not answer; the request was not executed/;
    await expect(redis.get('a')).rejects.toThrow(down);
    expect(await redis.set('z', 'kept')).toBe('OK');
    await expect(redis.incr('a')).rejects.toThrow(down);
    await expect(redis.mset('a', '1', 'z', 'lost')).rejects.toThrow(down);
    await expect(redis.mget('z', 'a')).rejects.toThrow(down);
    await expect(redis.getdel('a')).rejects.toThrow(down);
    await expect(redis.watch('a')).rejects.toThrow(down);
    await expect(redis.scan(0)).rejects.toThrow(down);
    await expect(redis.eval('return redis.call("GET", KEYS[1])', 1, 'a')).rejects.toThrow(down);
    expect(await redis.get('z')).toBe('kept');
  });
});
