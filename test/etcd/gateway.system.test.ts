/** Watches and long reads, step by step. */
import { expect, test, vi } from 'vitest';
import { EtcdError } from '../../src/etcd/api/errors.js';
import {
  deleteRequest,
  rangeRequest,
  rangeResponse,
  txnRequest,
  type WatchCreate,
  type WatchResponse,
  watchRequest,
  watchResponse,
} from '../../src/etcd/api/messages.js';
import { type Response, WatchStream } from '../../src/etcd/gateway/watch-stream.js';
import { position } from '../../src/etcd/store/state.js';
import { Random } from '../../src/platform/random.js';
import { LocalStore } from './local-store.js';

/** A stream with one watch, whose client takes `room` more responses. */
const watching = (store: LocalStore, create: Partial<WatchCreate> = {}) => {
  const client = {
    room: Infinity,
    responses: [] as (WatchResponse & { revision: number })[],
    get isFull(): boolean {
      return this.room <= 0;
    },
    send: ({ revision, body }: Response): void => {
      client.room--;
      client.responses.push({ ...watchResponse.decode(Buffer.concat(body)), revision });
    },
    revisions: (): unknown[] => client.responses.flatMap(({ events }) => events.map(({ kv }) => kv?.modRevision)),
    ask: (request: object): void => {
      stream.handle(watchRequest.decode(watchRequest.encode(request)), (error) => expect(error).toBeUndefined());
      store.settle();
    },
    take: (room: number): void => {
      client.room = room;
      stream.resume();
      store.settle();
    },
  };
  const stream: WatchStream = new WatchStream(store.gateway, client);
  client.ask({ create: { key: 'k', rangeEnd: 'l', ...create } });
  client.responses.length = 0;
  return client;
};

test('an event waits for the disk, and an idle watch causes no work', () => {
  const store = new LocalStore();
  const client = watching(store);
  store.put('k');
  store.settle(false);
  expect(client.responses).toEqual([]);
  store.settle();
  expect(client.revisions()).toEqual([2]);
  const { requests } = store;
  store.install(store.state);
  store.gateway.replica.tick();
  expect([store.settle(), store.requests - requests]).toEqual([0, 0]);
});

test('a slow watch gets bounded responses, delays no other, and has its progress reported last', () => {
  const store = new LocalStore();
  const [slow, fast] = [watching(store), watching(store)];
  slow.take(1);
  for (let i = 0; i < 20; i++) store.put('k', 100_000);
  slow.ask({ progress: {} });
  expect([slow.responses.length, slow.revisions().length, fast.revisions().length]).toEqual([1, 2, 20]);
  slow.take(Infinity);
  expect(slow.revisions()).toEqual(fast.revisions());
  expect(slow.responses.at(-1)).toMatchObject({ watchId: '-1', revision: 21 });
});

test('a watch from the compacted revision gets no later version for a put that its transaction deleted', () => {
  const store = new LocalStore();
  // As in etcd, a delete up to the last key does not count as a duplicate of the put.
  const success = [{ put: { key: 'k' } }, { deleteRange: { key: 'k', rangeEnd: '\0' } }];
  store.run('txn', txnRequest.encode({ success }));
  store.compact();
  store.wait(1000);
  store.put('k');
  store.settle();
  const client = watching(store, { key: 'ka' });
  client.ask({ create: { key: 'k', startRevision: 2 } });
  expect(client.revisions()).toEqual([2, 3]);
});

test('a compaction cancels only the watches that still need its history', () => {
  const store = new LocalStore();
  const [slow, fast, idle] = [watching(store), watching(store), watching(store, { key: 'kz' })];
  slow.take(0);
  for (let i = 0; i < 3; i++) store.put('k');
  store.compact();
  store.settle();
  store.wait(1000);
  store.put('kz');
  store.settle();
  slow.take(Infinity);
  expect(slow.responses).toMatchObject([{ canceled: true, compactRevision: 4 }]);
  expect([fast.revisions(), idle.revisions()]).toEqual([[2, 3, 4, 5], [5]]);
});

test('a state transfer over compacted revisions cancels a watch instead of skipping its events', () => {
  const [store, leader] = [new LocalStore(), new LocalStore()];
  const client = watching(store);
  for (const key of ['k', 'other']) leader.put(key);
  leader.compact();
  leader.wait(1000);
  store.install(leader.state);
  store.settle();
  expect(client.responses).toMatchObject([{ canceled: true, compactRevision: 3 }]);
});

test('a large revision is split only for a watch that accepts fragments', () => {
  const store = new LocalStore();
  for (const key of ['k1', 'k2', 'k3']) store.put(key, 600_000);
  const clients = [false, true].map((fragment) => watching(store, { prevKv: true, fragment }));
  store.run('deleteRange', deleteRequest.encode({ key: 'k', rangeEnd: 'l' }));
  store.settle();
  expect(
    clients.map(({ responses }) => responses.map(({ events, fragment }) => `${events.length} ${fragment}`)),
  ).toEqual([['3 false'], ['2 true', '1 false']]);
});

test('a watch beyond the limit is refused, until another one is canceled', () => {
  const client = watching(new LocalStore());
  const create = { key: 'k'.repeat(999 * 512) };
  for (let i = 0; i < 100; i++) client.ask({ create });
  expect(client.responses.filter(({ canceled }) => canceled)).toMatchObject([
    { cancelReason: expect.stringContaining('100000 watches') },
  ]);
  client.ask({ cancel: { watchId: '1' } });
  client.ask({ create });
  expect(client.responses.at(-1)).toMatchObject({ created: true, canceled: false });
});

test('a long read takes many turns, and a short one overtakes it', () => {
  const store = new LocalStore();
  for (let i = 0; i < 5000; i++) store.put(`k${i}`);
  const firstKeys: unknown[] = [];
  const done = (result: Response | EtcdError) =>
    firstKeys.push(result instanceof EtcdError || rangeResponse.decode(Buffer.concat(result.body)).kvs[0]?.key);
  for (const request of [{ key: 'k', rangeEnd: 'l', sortTarget: 3, sortOrder: 2 }, { key: 'k7' }])
    store.gateway.operate('range', { request: rangeRequest.encode(request), done });
  expect(store.settle()).toBeGreaterThan(20);
  expect(firstKeys).toEqual(['k7', 'k4999']);
});

test('a refused watch skips no ID', () => {
  const client = watching(new LocalStore(), { watchId: '1' });
  client.ask({ create: { key: 'k' } });
  client.ask({ create: { key: 'k', rangeEnd: 'a' } });
  client.ask({ cancel: { watchId: '1' } });
  client.ask({ create: { key: 'k' } });
  expect(client.responses.at(-1)).toMatchObject({ created: true, watchId: '1' });
});

test('a quiet watch resumes without reading the changes of other keys', () => {
  const store = new LocalStore();
  const client = watching(store, { key: 'unused', rangeEnd: '' });
  for (let i = 0; i < 5000; i++) store.put('busy');
  store.put('k');
  store.settle();
  const scans = vi.spyOn(store.state.changes, 'entriesFrom');
  client.ask({ create: { key: 'k', startRevision: 1 } });
  expect([client.revisions(), scans.mock.calls]).toEqual([[5002], [[position(5002)]]]);
});

test('a resumed watch with few changes finds each of them by key', () => {
  const store = new LocalStore();
  for (let i = 0; i <= 6000; i++) store.put(i % 3000 === 0 ? 'k' : 'busy');
  store.settle();
  const client = watching(store);
  const scans = vi.spyOn(store.state.changes, 'entriesFrom');
  client.ask({ create: { key: 'k', startRevision: 1 } });
  const revisions = [2, 3002, 6002];
  expect([client.revisions(), scans.mock.calls]).toEqual([revisions, revisions.map((one) => [position(one)])]);
});

test('a resumed watch gets exactly the changes of its range, also while writes go on', () => {
  const [store, random] = [new LocalStore(), new Random(1)];
  const keys = ['a', 'a\0', 'a\0b', 'a1', 'ab', 'b', 'b9', 'c'];
  const changes: { readonly key: string; readonly revision: number }[] = [];
  const change = (key: string): void => {
    if (store.state.live.has(key) && random.next() < 0.5) store.run('deleteRange', deleteRequest.encode({ key }));
    else store.put(key);
    changes.push({ key, revision: store.state.revision });
  };
  while (store.state.revision < 4000) {
    change(random.next() < 0.01 ? random.pick(keys) : 'z');
    if (store.state.revision === 500) store.compact();
  }
  store.wait(1000);
  for (let i = 0; i < 60; i++) {
    const [key, startRevision] = [random.pick(keys), random.int(500, 4000)];
    const rangeEnd = random.pick([`${key}\0`, `${key}\xff`, 'd']);
    const client = watching(store);
    client.take(2);
    client.ask({ create: { key, rangeEnd, startRevision } });
    change(random.pick(keys));
    client.take(Infinity);
    const expected = changes.filter((one) => one.revision >= startRevision && one.key >= key && one.key < rangeEnd);
    expect(client.revisions()).toEqual(expected.map(({ revision }) => revision));
  }
});
