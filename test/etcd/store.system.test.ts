/** The etcd application by itself. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { deleteRequest, grantRequest, leaseRequest, rangeRequest, rangeResponse } from '../../src/etcd/api/messages.js';
import { chunksOf } from '../../src/etcd/api/slices.js';
import { etcd } from '../../src/etcd/store/application.js';
import { commandReply } from '../../src/etcd/store/commands.js';
import { readRange } from '../../src/etcd/store/range.js';
import { Budget, completed } from '../../src/etcd/store/work.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { equalValues } from '../../src/refinement/values/index.js';
import type { Piece } from '../../src/replication/shared/application.js';
import { E } from '../../src/spec/prelude.js';
import { sized } from '../campaign-size.js';
import { keptBytes } from '../kept-bytes.js';
import { LocalStore, sampleCommands } from './local-store.js';

const sampleStore = (): LocalStore => {
  const store = new LocalStore();
  for (const command of sampleCommands) store.apply(command);
  return store;
};

test('memory stays flat under puts with compaction', () => {
  const store = new LocalStore();
  const keptAfter = (puts: number): number => {
    for (let i = 1; i <= puts; i++) {
      store.put(`k${i % 1000}`, 128);
      if (i % 5000 > 0) continue;
      store.compact();
      store.wait(1000);
    }
    return keptBytes();
  };
  const [before, { usedBytes }] = [keptAfter(5000), store.state];
  expect(keptAfter(sized(25_000, 1_000_000)) - before).toBeLessThan(4 * 2 ** 20);
  expect([store.state.usedBytes, store.state.past.size, store.state.changes.size]).toEqual([usedBytes, 0, 1]);
});

test('a page or a count visits only a few keys, also at an earlier revision', () => {
  const store = new LocalStore();
  for (let i = 1000; i < 4000; i++) store.put(`k${i}`);
  const { revision } = store.state;
  store.run('deleteRange', deleteRequest.encode({ key: 'k2000', rangeEnd: 'k2002' }));
  store.put('k2000a');
  const read = (fields: object) => {
    const request = rangeRequest.decode(rangeRequest.encode({ key: 'k2', rangeEnd: 'l', limit: 2, ...fields }));
    const { kvs, count } = rangeResponse.decode(
      Buffer.concat(chunksOf(completed(readRange(store.state, request, new Budget(12))))),
    );
    return [count, ...kvs.map(({ key }) => key)];
  };
  expect(read({})).toEqual([1999, 'k2000a', 'k2002']);
  expect(read({ revision })).toEqual([2000, 'k2000', 'k2001']);
  expect(read({ sortOrder: 2 })).toEqual([1999, 'k3999', 'k3998']);
  expect(read({ countOnly: true, limit: 0 })).toEqual([1999]);
  expect(() => read({ limit: 0 })).toThrow();
});

test('an ordered map finds ranks, and keys by rank', async () => {
  const key = fc.string({ unit: fc.constantFrom('\0', 'a', 'b', 'q', '\xff'), maxLength: 5 });
  await fc.assert(
    fc.property(fc.uniqueArray(key, { maxLength: 300, size: 'max' }), key, (keys, probe) => {
      const map = OrderedMap.of(keys.map((one) => [one, 1]));
      const rank = keys.filter((one) => one < probe).length;
      expect([map.rank(probe), map.keyAt(rank)]).toEqual([rank, keys.sort()[rank]]);
    }),
  );
});

test('a lease lasts for its whole TTL after the last renewal', () => {
  const store = new LocalStore();
  store.run('grant', grantRequest.encode({ id: '1', ttl: 5 }));
  for (const key of ['a', 'b', 'detached']) store.put(key, 1, '1');
  store.put('detached');
  store.wait(4000);
  store.run('renew', leaseRequest.encode({ id: '1' }));
  store.wait(5000);
  expect(store.state.live.size).toBe(3);
  store.wait(1);
  expect([store.state.revision, ...store.state.live.keys()]).toEqual([6, 'detached']);
});

test.each([1, 60, 4096])('pieces of %i bytes add up to the state', (bytesMax) => {
  const { state } = sampleStore();
  let copy = etcd.initial;
  let after: Uint8Array | null = null;
  do {
    const { bytes, next } = etcd.piece(state, after, bytesMax) as Piece;
    copy = E.getOrElse(() => etcd.initial)(etcd.join(copy, bytes));
    after = next;
  } while (after !== null);
  expect(equalValues(copy, state)).toBe(true);
});

test('a piece of another format version is refused', () => {
  expect(etcd.join(etcd.initial, Uint8Array.of(8, 2))).toEqual(
    E.left('the piece has format version 2, but this release reads 1'),
  );
});

test('a damaged command either executes or changes nothing', async () => {
  const { state } = sampleStore();
  await fc.assert(
    fc.property(fc.constantFrom(...sampleCommands), fc.nat(), fc.nat(255), (command, at, byte) => {
      const applied = etcd.apply(
        state,
        command.map((old, i) => (i === at % command.length ? byte : old)),
        0,
      );
      expect(commandReply.decode(applied.reply).code === 0 || applied.state === state).toBe(true);
    }),
    { numRuns: 3000 },
  );
});
