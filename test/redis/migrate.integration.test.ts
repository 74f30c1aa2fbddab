/** Keys move between a gateway and a real server. `REDIS_SERVER` selects another build of Redis, or Valkey. */
import { randomBytes } from 'node:crypto';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ClientMemory } from '../../src/network/ports/memory/client-memory.js';
import { PipelinedClient } from './pipelined-client.js';
import { redisServerVersion, startRedisServer } from './redis-server.js';
import { startGateways, stopGateways } from './rsm-gateways.js';

const start = async () => {
  onTestFinished(stopGateways);
  const server = await startRedisServer();
  onTestFinished(server.stop);
  const port = (await startGateways(1)).ports[0] as number;
  const redis = new PipelinedClient(server.socket);
  const gateway = new PipelinedClient(port);
  onTestFinished(() => {
    redis.close();
    gateway.close();
  });
  const migrate = (...words: string[]) => redis.ask('MIGRATE', '127.0.0.1', `${port}`, '', '0', '60000', ...words);
  return { redis, gateway, migrate };
};

const dump = async (client: PipelinedClient, key: string): Promise<string> =>
  String(await client.ask('DUMP', key)).slice(1);

describe.skipIf(redisServerVersion === 0)('MIGRATE and RESTORE', () => {
  it('move strings of every encoding in both directions, with their TTLs', async () => {
    const { redis, gateway, migrate } = await start();
    const values = [
      ...['', '0', '-128', '128', '-32769', '2147483647', '2147483648', '007', 'abc'.repeat(50_000)],
      ...[63, 64, 16_383, 16_384].map((length) => randomBytes(length).toString('latin1')),
      Array.from({ length: 9000 }, (_, i) => `item ${(i * i) % 997}`).join(),
    ];
    const keys = values.map((_, i) => `k${i}`);
    await redis.send([...values.map((value, i) => ['SET', `k${i}`, value]), ['EXPIRE', 'k1', '5999']]);
    expect(await migrate('KEYS', ...keys)).toBe('+OK');
    expect(await gateway.ask('TTL', 'k0')).toBe(':-1');
    expect(await gateway.ask('TTL', 'k1')).toMatch(/^:5\d{3}$/);
    for (const key of keys) expect(await redis.ask('RESTORE', key, '0', await dump(gateway, key))).toBe('+OK');
    for (const side of [gateway, redis])
      expect(await side.send(keys.map((key) => ['GET', key]))).toEqual(values.map((value) => `$${value}`));
    expect(await migrate('KEYS', 'k1')).toContain('BUSYKEY');
    expect(await migrate('REPLACE', 'KEYS', 'k1')).toBe('+OK');
    expect(await gateway.ask('TTL', 'k1')).toBe(':-1');
  });

  it('refuse other types by name, and oversized values, and change neither side', async () => {
    const { redis, gateway, migrate } = await start();
    await gateway.ask('SET', 'k', 'kept');
    const refusals = {
      'a list': 'RPUSH k a',
      'a set': 'SADD k a',
      'a sorted set': 'ZADD k 1 a',
      'a hash': 'HSET k a b',
      'a stream': 'XADD k * a b',
      VALUE_TOO_LARGE: 'SETRANGE k 17000000 a',
    };
    for (const [error, line] of Object.entries(refusals)) {
      await redis.ask(...line.split(' '));
      expect(await migrate('REPLACE', 'KEYS', 'k')).toContain(error);
      expect(await redis.ask('DEL', 'k')).toBe(':1');
    }
    expect(await gateway.ask('GET', 'k')).toBe('$kept');
  });

  it('refuse an oversized compressed value by its declared length, as they would refuse its SET', async () => {
    const { redis, gateway } = await start();
    const refusal = await gateway.ask('SET', 'k', 'a'.repeat(17_000_000));
    expect(refusal).toContain('VALUE_TOO_LARGE');
    await redis.ask('SETRANGE', 'k', '17000000', 'a');
    const payload = await dump(redis, 'k');
    // Decoding this payload would report its checksum.
    expect(await gateway.ask('RESTORE', 'k', '0', `${payload.slice(0, -8)}checksum`)).toBe(refusal);
    const replies = await gateway.send([['MULTI'], ['SET', 'other', 'a'], ['RESTORE', 'k', '0', payload], ['EXEC']]);
    expect(replies.slice(2)).toEqual([refusal, expect.stringContaining('EXECABORT')]);
    const script = "return redis.pcall('RESTORE', KEYS[1], 0, ARGV[1])";
    expect(await gateway.ask('EVAL', script, '1', 'k', payload)).toBe(refusal);
    expect(await gateway.ask('EXISTS', 'k', 'other')).toBe(':0');
    await redis.ask('SETRANGE', 'small', '500000', 'a');
    expect(await gateway.ask('EVAL', script, '1', 'k', await dump(redis, 'small'))).toBe('+OK');
  });

  it("count a compressed value in full toward the connection's memory, also in a transaction", async () => {
    const { redis, gateway } = await start();
    await redis.ask('SETRANGE', 'k', '500000', 'a');
    const restore = ['RESTORE', 'k', '0', await dump(redis, 'k')];
    const tell = vi.spyOn(ClientMemory.prototype, 'tell');
    onTestFinished(() => tell.mockRestore());
    const peakBytes = (): number => Math.max(...tell.mock.calls.map(([, bytes]) => bytes));
    expect(await gateway.ask(...restore)).toBe('+OK');
    expect(peakBytes()).toBeGreaterThan(500_000);
    await gateway.send([['MULTI'], restore, restore, restore]);
    expect(peakBytes()).toBeGreaterThan(1_500_000);
  });
});
