/** A store near its quota gives up its oldest revisions for new writes. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EtcdError, errors } from '../../src/etcd/api/errors.js';
import {
  alarmActions,
  alarmRequest,
  deleteRequest,
  putRequest,
  type WatchResponse,
  watchRequest,
  watchResponse,
} from '../../src/etcd/api/messages.js';
import { WatchStream } from '../../src/etcd/gateway/watch-stream.js';
import { etcd } from '../../src/etcd/store/application.js';
import type { CommandKind } from '../../src/etcd/store/commands.js';
import { alarms } from '../../src/etcd/store/state.js';
import { LocalStore } from './local-store.js';

const quotaBytes = 100_000;
const noSpace = errors.noSpace.details;

const newStore = (evicts = true): LocalStore => {
  const store = new LocalStore();
  store.install(etcd.quota.set(etcd.upgraded(store.state, 9), quotaBytes));
  store.gateway.replica.hasCaughtUp = true;
  if (evicts) store.gateway.evictHistory();
  return store;
};

/** Sends the requests at once. Each result is `ok` or an error's text. */
const send = (store: LocalStore, kind: CommandKind, ...requests: readonly Uint8Array[]): string[] => {
  const results: string[] = [];
  const done = (result: unknown): void => void results.push(result instanceof EtcdError ? result.details : 'ok');
  for (const request of requests) store.gateway.forward(kind, { request, done });
  while (store.settle() > 0) store.wait(1000);
  return results;
};

const putOf = (key: string, bytes: number): Uint8Array => putRequest.encode({ key, value: Buffer.alloc(bytes) });
const put = (store: LocalStore, key: string, bytes: number): string | undefined =>
  send(store, 'put', putOf(key, bytes))[0];

const watch = (store: LocalStore, startRevision: number): WatchResponse[] => {
  const responses: WatchResponse[] = [];
  const stream = new WatchStream(store.gateway, {
    isFull: false,
    send: ({ body }) => void responses.push(watchResponse.decode(Buffer.concat(body))),
  });
  stream.handle(watchRequest.decode(watchRequest.encode({ create: { key: 'k', startRevision } })), () => undefined);
  store.settle();
  return responses;
};

const revisionsIn = (responses: readonly WatchResponse[]): unknown[] =>
  responses.flatMap(({ events }) => events.map(({ kv }) => kv?.modRevision));

test('one overwritten key fills a store only without eviction', () => {
  const results = (store: LocalStore) => new Set(Array.from({ length: 300 }, () => put(store, 'k', 1000)));
  expect(results(newStore(false))).toEqual(new Set(['ok', noSpace]));
  expect(results(newStore())).toEqual(new Set(['ok']));
});

test('history stays whole below three quarters of the quota, and then keeps about half of the quota', () => {
  const store = newStore();
  while (store.state.usedBytes < 0.72 * quotaBytes) put(store, 'k', 1000);
  expect(store.state.compacted).toBe(-1);
  for (let count = 0; count < 300; count++) {
    put(store, 'k', 1000);
    expect(store.state.usedBytes / quotaBytes).toSatisfy((share: number) => share > 0.45 && share < 0.8);
  }
});

test('a watch that keeps up misses nothing, and one from an evicted revision learns where to resume', () => {
  const store = newStore();
  const current = watch(store, 0);
  for (let count = 0; count < 200; count++) put(store, 'k', 1000);
  expect(revisionsIn(current)).toEqual(Array.from({ length: 200 }, (_, index) => index + 2));
  const { compacted, revision } = store.state;
  expect(watch(store, 2).at(-1)).toMatchObject({ canceled: true, compactRevision: compacted });
  expect(revisionsIn(watch(store, compacted))).toHaveLength(revision - compacted + 1);
});

test('a burst of writes that is larger than the quota succeeds, and leaves no alarm', () => {
  const store = newStore();
  const results = send(store, 'put', ...Array.from({ length: 30 }, () => putOf('k', 10_000)));
  expect([results, store.state.alarm]).toEqual([Array(30).fill('ok'), alarms.none]);
});

test("an operator's alarm refuses writes and costs no history", () => {
  const store = newStore();
  while (store.state.usedBytes < 0.7 * quotaBytes) put(store, 'k', 1000);
  send(store, 'alarm', alarmRequest.encode({ action: alarmActions.activate }));
  expect([put(store, 'k', 1), store.state.compacted]).toEqual([noSpace, -1]);
});

test('a put is refused only if it does not fit beside the live keys', async () => {
  const step = fc.record({ key: fc.constantFrom(...'abcdefgh'), bytes: fc.option(fc.nat(40_000), { freq: 4 }) });
  let refusals = 0;
  const holds = fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), (steps) => {
    const store = newStore();
    for (const { key, bytes } of steps) {
      if (bytes === null) send(store, 'deleteRange', deleteRequest.encode({ key }));
      else if (put(store, key, bytes) !== 'ok') {
        refusals++;
        const liveBytes = [...store.state.live.values()].reduce((sum, { value }) => sum + value.length + 322, 0);
        expect(liveBytes + bytes + 600).toBeGreaterThan(quotaBytes);
      }
    }
  });
  await fc.assert(holds, { seed: 1, numRuns: 40 });
  expect(refusals).toBeGreaterThan(10);
});
