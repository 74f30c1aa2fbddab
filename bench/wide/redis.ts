/** The features of the Redis gateway. */
import { deepStrictEqual, ok } from 'node:assert/strict';
import { Redis } from 'ioredis';
import { type Feature, inParts, range, type Trial } from './measure.js';

/** A connection, and the number of keys that `holding` has stored. */
export interface RedisClient {
  readonly redis: Redis;
  keys: number;
}

const keyOf = (i: number): string => `session:${String(i).padStart(8, '0')}`;
const pairsOf = (numbers: readonly number[], value: string): string[] => numbers.flatMap((i) => [keyOf(i), value]);
const smallValue = 'v'.repeat(90);

/** Replaces the store's contents with this many keys, unless it has them. */
const holding = async (client: RedisClient, keys: number): Promise<void> => {
  if (client.keys === keys) return;
  await client.redis.flushdb();
  await inParts(keys, 500, (part) => client.redis.mset(pairsOf(part, smallValue)));
  client.keys = keys;
};

const storeSizes = [3000, 60_000] as const;

const amongKeys = (
  name: string,
  isInput: boolean,
  run: (redis: Redis, n: number, keys: number) => Promise<unknown>,
): Feature<RedisClient> => ({
  name,
  sizes: storeSizes,
  unit: 'stored keys',
  isInput,
  prepare: async (client, keys) => {
    await holding(client, keys);
    return { run: (n) => run(client.redis, n, keys) };
  },
});

const onKeys = (name: string, run: (redis: Redis, numbers: number[]) => Promise<unknown>): Feature<RedisClient> => ({
  name,
  sizes: [40, 900],
  unit: 'keys',
  isInput: true,
  prepare: async ({ redis }, count) => {
    await redis.mset(pairsOf(range(count), smallValue));
    return { run: () => run(redis, range(count)) };
  },
});

const onValue = (
  name: string,
  isInput: boolean,
  run: (redis: Redis, value: Buffer) => Promise<unknown>,
): Feature<RedisClient> => ({
  name,
  sizes: [100_000, 1_000_000],
  unit: 'bytes',
  isInput,
  prepare: async ({ redis }, bytes) => {
    const value = Buffer.alloc(bytes, 'page ');
    await redis.set('page', value);
    return { run: () => run(redis, value), end: () => redis.del('page') };
  },
});

/** One operation is one call from each connection. */
const contended = (name: string, run: (redis: Redis) => Promise<unknown>): Feature<RedisClient> => ({
  name,
  sizes: [6, 90],
  unit: 'connections',
  isInput: true,
  prepare: async ({ redis }, count) => {
    const connections = range(count).map(() => redis.duplicate());
    await Promise.all(connections.map((connection) => connection.ping()));
    return {
      run: () => Promise.all(connections.map(run)),
      end: async () => {
        for (const connection of connections) connection.disconnect();
        await redis.del('limit');
      },
    };
  },
});

const flushing = async (client: RedisClient, keys: number): Promise<Trial> => ({
  before: () => holding(client, keys),
  run: async () => {
    await client.redis.flushdb();
    client.keys = 0;
  },
});

/** In the order in which they run, so that most find the keys of the one before. */
export const redisFeatures: readonly Feature<RedisClient>[] = [
  amongKeys('SET and GET', false, async (redis, n, keys) => {
    await redis.set(keyOf(n % keys), n);
    deepStrictEqual(await redis.get(keyOf(n % keys)), String(n));
  }),
  amongKeys('RANDOMKEY', false, async (redis) => ok(await redis.randomkey())),
  amongKeys('KEYS with a prefix', true, async (redis) => ok((await redis.keys('session:0000000*')).includes(keyOf(0)))),
  { name: 'FLUSHDB', sizes: storeSizes, unit: 'stored keys', isInput: true, prepare: flushing },
  onKeys('MGET', async (redis, numbers) => ok(!(await redis.mget(numbers.map(keyOf))).includes(null))),
  onKeys('MSET', (redis, numbers) => redis.mset(pairsOf(numbers, smallValue))),
  onValue('SET', true, (redis, value) => redis.set('page', value)),
  onValue('GET', true, async (redis, value) => deepStrictEqual(await redis.getBuffer('page'), value)),
  onValue('GETRANGE of 4 bytes', false, async (redis) => deepStrictEqual(await redis.getrange('page', 5, 8), 'page')),
  onValue('APPEND of 4 bytes', false, (redis) => redis.append('page', 'more')),
  contended('MULTI on one key', async (redis) => ok(await redis.multi().incr('limit').expire('limit', 600).exec())),
  contended('script on one key', (redis) => redis.eval("return redis.call('incr', KEYS[1])", 1, 'limit')),
];

/** Calls `use` with a client of the server on this port. */
export const usingRedis = async <A>(port: number, use: (client: RedisClient) => Promise<A>): Promise<A> => {
  const redis = new Redis(port, '127.0.0.1');
  try {
    return await use({ redis, keys: 0 });
  } finally {
    redis.disconnect();
  }
};
