/** Large deletes and revocations, whose keys are removed over several ticks. */
import { expect, test } from 'vitest';
import { EtcdError, errors } from '../../src/etcd/api/errors.js';
import {
  compactRequest,
  deleteRequest,
  grantRequest,
  leaseRequest,
  putRequest,
  rangeRequest,
  rangeResponse,
  txnRequest,
  watchRequest,
  watchResponse,
} from '../../src/etcd/api/messages.js';
import { type Response, WatchStream } from '../../src/etcd/gateway/watch-stream.js';
import type { LongCall } from '../../src/etcd/server/long-call.js';
import { Queue } from '../../src/etcd/server/queue.js';
import { etcd } from '../../src/etcd/store/application.js';
import { commandOf, commandReply } from '../../src/etcd/store/commands.js';
import { deletionsVersion, isDeleting } from '../../src/etcd/store/deletions.js';
import type { EtcdState } from '../../src/etcd/store/state.js';
import { Random } from '../../src/platform/random.js';
import { equalValues } from '../../src/refinement/values/index.js';
import { E } from '../../src/spec/prelude.js';
import { sized } from '../campaign-size.js';
import { LocalStore } from './local-store.js';

const keyAt = (i: number): string => `k${10_000 + i}`;
const all = { key: 'k', rangeEnd: 'l' };

/** 5,000 keys. Half of them have lease 1, and every hundredth has lease 2. */
const filled = ((): EtcdState => {
  const store = new LocalStore();
  for (const id of ['1', '2']) store.run('grant', grantRequest.encode({ id, ttl: 60 }));
  for (let i = 0; i < 5000; i++) store.put(keyAt(i), 1, i % 100 === 0 ? '2' : String(i % 2));
  return store.state;
})();

const bypassVersion = 6;

const storeAt = (version = deletionsVersion): LocalStore => {
  const store = new LocalStore();
  store.install(etcd.upgraded(filled, version));
  return store;
};

const randomCommand = (random: Random, revision: number): Uint8Array => {
  const range = () => {
    const from = random.int(0, 5000);
    return {
      key: keyAt(from),
      rangeEnd: random.pick(['', '\0', ...[-5, 5, 300, 300, 2500].map((n) => keyAt(from + n))]),
    };
  };
  const id = random.pick(['1', '2']);
  const put = { key: range().key, ...random.pick([{}, { lease: id }, { ignoreLease: true }]) };
  const read = {
    range: {
      ...range(),
      limit: random.pick([2, 100]),
      sortOrder: random.int(0, 2),
      revision: random.pick([0, revision - 2]),
    },
  };
  const success = [0, 1, 2, 3].map(() =>
    random.pick([{ deleteRange: { ...range(), prevKv: random.chance(0.2) } }, { put }, read]),
  );
  return random.pick([
    commandOf('put', putRequest.encode(put)),
    commandOf('deleteRange', deleteRequest.encode({ ...range(), prevKv: random.next() < 0.3 })),
    commandOf('txn', txnRequest.encode({ success })),
    commandOf('txn', txnRequest.encode({ compare: [range()], failure: success })),
    commandOf('revoke', leaseRequest.encode({ id })),
    commandOf('grant', grantRequest.encode({ id, ttl: 60 })),
    commandOf('compact', compactRequest.encode({ revision })),
  ]);
};

test('replies and the final state are those of a store that deletes in one step', () => {
  const seen = { refused: 0, servedMeanwhile: 0 };
  const dataOf = ({ live, past, changes, attached, usedBytes }: EtcdState) => [
    live,
    past,
    changes,
    attached,
    usedBytes,
  ];
  for (let seed = 1; seed <= sized(15, 300); seed++) {
    const random = new Random(seed);
    const store = storeAt(seed % 4 === 0 ? deletionsVersion : bypassVersion);
    const reference = new LocalStore();
    const { deletions: _, ...undeferred } = store.state;
    reference.install(undeferred);
    for (let i = 0; i < 25; i++) {
      const command = randomCommand(random, store.state.revision);
      const [wasDeleting, reply] = [isDeleting(store.state), commandReply.decode(store.apply(command))];
      if (reply.details === errors.deleting.details) seen.refused++;
      else {
        const expected = { ...commandReply.decode(reference.apply(command)), sequence: reply.sequence };
        expect(equalValues(reply, expected), `command ${i} of seed ${seed}`).toBe(true);
        if (wasDeleting) seen.servedMeanwhile++;
      }
      if (random.next() < 0.2) store.tick(1000);
    }
    for (const each of [store, store, reference, reference]) each.wait(1000);
    expect(equalValues(dataOf(store.state), dataOf(reference.state)), `seed ${seed}`).toBe(true);
  }
  expect(Math.min(seen.refused, seen.servedMeanwhile)).toBeGreaterThan(20);
});

test('no step removes more than 1,024 keys, also when leases expire meanwhile', () => {
  const store = storeAt();
  store.run('deleteRange', deleteRequest.encode({ key: 'k', rangeEnd: keyAt(2100) }));
  const sizes = [store.state.live.size];
  store.timeMs = 60_001;
  for (let i = 0; i < 200; i++) {
    store.tick(1000);
    sizes.push(store.state.live.size);
  }
  expect([...new Set(sizes)]).toEqual([5000, 3976, 2952, 2900, 2871, 1847, 1421]);
});

test('a state transfer carries an unfinished delete', () => {
  const store = storeAt();
  const joined = (): unknown => etcd.join(etcd.initial, etcd.piece(store.state, null, Infinity)?.bytes as Uint8Array);
  expect(equalValues(joined(), E.right(store.state))).toBe(true);
  store.run('revoke', leaseRequest.encode({ id: '1' }));
  store.tick(1);
  expect([isDeleting(store.state), equalValues(joined(), E.right(store.state))]).toEqual([true, true]);
});

test('calls on the deleted keys wait, and others do not', () => {
  const store = storeAt();
  const answered: string[] = [];
  const call = (kind: 'put' | 'range', key: string): void =>
    store.gateway.operate(kind, {
      request: (kind === 'put' ? putRequest : rangeRequest).encode({ key }),
      done: (result) => {
        const count = result instanceof EtcdError ? NaN : rangeResponse.decode(Buffer.concat(result.body)).count;
        answered.push(`${kind} ${key} ${count}`);
      },
    });
  store.run('deleteRange', deleteRequest.encode(all));
  for (const key of ['k14998', 'other']) call('put', key);
  for (const key of ['k14999', 'other']) call('range', key);
  store.tick(1);
  store.settle();
  expect(answered.splice(0)).toEqual(['put other 0', 'range other 1']);
  store.wait(1);
  store.settle();
  expect(answered.sort()).toEqual(['put k14998 0', 'range k14999 0']);
  expect([...store.state.live.keys()]).toEqual(['k14998', 'other']);
});

test('a watch gets the whole revision before later ones, also if it begins halfway', () => {
  const store = storeAt();
  const watch = (): readonly (readonly unknown[])[] => {
    const responses: unknown[][] = [];
    const send = ({ body }: Response): void => {
      const { events } = watchResponse.decode(Buffer.concat(body));
      if (events.length > 0) responses.push(events.map(({ kv }) => kv?.key));
    };
    const request = watchRequest.encode({ create: { key: 'k', rangeEnd: 'z', startRevision: filled.revision + 1 } });
    new WatchStream(store.gateway, { isFull: false, send }).handle(watchRequest.decode(request), () => undefined);
    store.settle();
    return responses;
  };
  const early = watch();
  store.run('deleteRange', deleteRequest.encode(all));
  store.tick(1);
  store.put('other');
  const late = watch();
  expect([early, late]).toEqual([[], []]);
  store.wait(1);
  store.settle();
  for (const responses of [early, late]) expect(responses.flat()).toEqual([...filled.live.keys(), 'other']);
});

test('a transaction reads, writes and deletes in its own deleted range without removing it', () => {
  const success = [
    { deleteRange: { key: keyAt(100), rangeEnd: keyAt(2000) } },
    { deleteRange: { key: keyAt(70), rangeEnd: '\0' } },
    ...[keyAt(2000), keyAt(3000), `${keyAt(2500)}x`].map((key) => ({ put: { key, prevKv: true } })),
    ...[{}, { sortOrder: 2, limit: 5 }, { revision: filled.revision, limit: 200 }].map((more) => ({
      range: { ...all, ...more },
    })),
  ];
  const [bypassed, atOnce] = [bypassVersion, deletionsVersion].map((version) => {
    const store = storeAt(version);
    const { code, body } = commandReply.decode(store.run('txn', txnRequest.encode({ success })));
    const { size } = store.state.live;
    store.wait(1);
    return { code, size, result: [body, store.state.live, store.state.past, store.state.changes] };
  });
  expect([bypassed?.code, bypassed?.size, atOnce?.size]).toEqual([0, 5001, 73]);
  expect(equalValues(bypassed?.result, atOnce?.result)).toBe(true);
});

test('a lease that waits for a large delete holds up no other lease', () => {
  const store = storeAt(bypassVersion);
  store.run('grant', grantRequest.encode({ id: '3', ttl: 60 }));
  for (let second = 0; second < 60; second++) store.tick(1000);
  store.run('deleteRange', deleteRequest.encode(all));
  store.tick(1);
  expect([...store.state.leases.keys()]).toEqual(['1', '2']);
});

test.each([
  ['deleteRange', deleteRequest.encode(all), 'other'],
  ['revoke', leaseRequest.encode({ id: '1' }), keyAt(4998)],
] as const)('%s holds back only the events and progress of the watches on its keys', (kind, request, other) => {
  const store = storeAt();
  const watchers = [keyAt(4999), other].map((key) => {
    const seen: string[] = [];
    const send = ({ revision, body }: Response): void => {
      const { created, events } = watchResponse.decode(Buffer.concat(body));
      if (!created) seen.push(`${events.length > 0 ? 'event' : 'progress'} ${revision - filled.revision}`);
    };
    const stream = new WatchStream(store.gateway, { isFull: false, send });
    const ask = (fields: object): void => {
      stream.handle(watchRequest.decode(watchRequest.encode(fields)), () => undefined);
      store.settle();
    };
    ask({ create: { key, progressNotify: true } });
    return { seen, ask, stream };
  });
  store.run(kind, request);
  store.put(other);
  for (const { ask, stream } of watchers) {
    ask({ progress: {} });
    stream.notify();
  }
  expect(watchers.map(({ seen }) => seen)).toEqual([[], ['event 2', 'progress 2']]);
  store.wait(1);
  store.settle();
  expect(watchers[0]?.seen).toEqual(['event 1', 'progress 2']);
});

test('a lock passes on during a large revocation, or after it if that ends its owner', async () => {
  const store = storeAt();
  const call = { wait: (start: (done: unknown) => void) => new Promise(start) } as unknown as LongCall;
  const passed: string[] = [];
  const settle = async (): Promise<void> => {
    do await new Promise((done) => setImmediate(done));
    while (store.settle() > 0);
  };
  for (const [name, lease] of Object.entries({ revoked: '1', unrelated: '0' })) {
    store.put(`${name}/owner`, 1, lease);
    store.put(`${name}/next`);
    const own = { key: `${name}/next`, createRevision: store.state.revision };
    void new Queue(store.gateway, call, name).turnOf(own).then(() => passed.push(name));
  }
  await settle();
  store.run('revoke', leaseRequest.encode({ id: '1' }));
  store.run('deleteRange', deleteRequest.encode({ key: 'unrelated/owner' }));
  await settle();
  expect(passed).toEqual(['unrelated']);
  store.wait(1);
  await settle();
  expect(passed).toEqual(['unrelated', 'revoked']);
});
