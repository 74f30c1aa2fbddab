/** GETRANGE and KEYS, where the store sends only what the command needs. */
import { Redis } from 'ioredis';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { partialGet } from '../../src/redis/partial-reads.js';
import type { RespStore, StoreSession } from '../../src/redis/store.js';
import { selectionVersion } from '../../src/replication/shared/applications/kv.js';
import { bulkVersion } from '../../systems/ironkv/shared/commands.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { clientForTest, listen, openStore } from './kv-gateway.js';
import { openGateway, startGateways, stopGateways } from './rsm-gateways.js';

afterEach(stopGateways);

const connect = (port: number): Redis => {
  const redis = new Redis(port);
  onTestFinished(() => redis.disconnect());
  return redis;
};

const value = Array.from({ length: 3000 }, (_, i) => `${1000 + i}`).join('');

const ranges = [
  [4, 7, '1001'],
  [-4, -1, '3999'],
  [11_996, 20_000, '3999'],
  [-90_000, -80_000, '1'],
  [-80_000, -90_000, ''],
  [7, 4, ''],
  [2 ** 40, 2 ** 41, ''],
  [11_992, -5, '3998'],
  [-8, 11_995, '3998'],
] as const;

const expectRanges = async (redis: Redis): Promise<void> => {
  const expected = ranges.map(([, , part]) => part);
  // Nothing is awaited in between, so the reads must also keep their place behind the write.
  void redis.set('page', value);
  expect(await Promise.all(ranges.map(([start, end]) => redis.getrange('page', start, end)))).toEqual(expected);
  expect(await Promise.all(ranges.map(([start, end]) => redis.getrange('page', start, end)))).toEqual(expected);
  expect(await redis.getrange('none', 0, 3)).toBe('');
  expect(await redis.multi().getrange('page', 4, 7).strlen('page').exec()).toEqual([
    [null, '1001'],
    [null, value.length],
  ]);
  expect(await redis.eval("return redis.call('getrange', KEYS[1], 4, 7)", 1, 'page')).toBe('1001');
};

const partFrom = (session: StoreSession): Promise<unknown> =>
  new Promise((resolve) => session.request(partialGet(Buffer.from('page'), { start: 4, end: 7 }), resolve));

it.for([bulkVersion, bulkVersion - 1])('IronKV at protocol version %i', async (version) => {
  const cluster = await LoopbackCluster.start(1, {}, version);
  const store = await openStore(cluster, 0);
  const gateway = await listen(store);
  clientForTest(cluster, gateway);
  await expectRanges(connect(gateway.port));
  const { outcome } = await partFrom(store.session());
  expect(outcome.value).toHaveLength(version === bulkVersion ? 4 : value.length);
});

it('IronRSM', async () => {
  let session: StoreSession;
  const { cluster } = await startGateways(1);
  const withSession = (store: RespStore): RespStore => {
    session = store.session();
    return store;
  };
  const redis = connect(await openGateway(cluster, cluster.started[0], withSession, 60_000, selectionVersion));
  await expectRanges(redis);
  expect((await partFrom(session)).outcome.value).toHaveLength(4);
  await redis.mset('pa', 1, 'p', 1, 'other', 1);
  expect((await redis.keys('pa*')).sort()).toEqual(['pa', 'page']);
  expect((await session.keys('0', 10, Buffer.from('pa'))).keys).toHaveLength(2);
  // The map's parts now have about 35 keys, and a scan must not take a request for each.
  await redis.mset(Array.from({ length: 1100 }, (_, i) => [`key${i}`, 1]).flat());
  const [cursor, first] = await redis.scan(0, 'COUNT', 1000);
  const [end, second] = await redis.scan(cursor, 'COUNT', 1000);
  expect([end, new Set([...first, ...second]).size]).toEqual(['0', 1104]);
});
