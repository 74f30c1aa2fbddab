/** Key versions in the key-value application, and the switch to protocol version 2 that brings them. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { versionsKept } from '../../src/key-value/versions.js';
import { equalValues } from '../../src/refinement/values/index.js';
import { KeyVersions } from '../../src/replication/checks/simulation/key-versions.js';
import {
  type KvOperation,
  type KvOperationReply,
  type KvState,
  kv,
  operationCodec,
  operationReplyCodec,
} from '../../src/replication/shared/applications/kv.js';
import { heldToContract } from '../../src/replication/shared/contract.js';
import { E } from '../../src/spec/prelude.js';
import { defaultParameters, firstLimits } from '../../systems/ironrsm/shared/configuration.js';
import { type SessionsRecord, sessionsCodec } from '../../systems/ironrsm/shared/messages.js';
import { replicaAt } from '../ironrsm/recorder.js';

const bytes = (text: string): Uint8Array => Buffer.from(text);

const right = <A>(result: E.Either<string, A>): A => {
  if (E.isLeft(result)) throw new Error(result.left);
  return result.right;
};

const set = (key: string, ttlMs?: number): KvOperation =>
  ttlMs === undefined
    ? { tag: 'set', key: bytes(key), value: bytes('1'), when: 'always' }
    : { tag: 'setWithTtl', key: bytes(key), value: bytes('1'), when: 'always', ttlMs };

const ifUnchanged = (key: string, version: number): KvOperation => ({
  tag: 'allIf',
  versions: [{ key: bytes(key), version }],
  expected: [],
  commands: [],
});

class Store {
  state: KvState;
  timeMs = 0;

  constructor(state: KvState = kv.upgraded(kv.initial)) {
    this.state = state;
  }

  ask(operation: KvOperation): KvOperationReply {
    const { state, reply } = kv.apply(this.state, operationCodec.encode(operation), this.timeMs);
    this.state = state;
    return right(operationReplyCodec.decode(reply));
  }

  versionsOf(keys: readonly string[]): readonly number[] {
    const reply = this.ask({ tag: 'versions', keys: keys.map(bytes) });
    if (reply.tag !== 'versions') throw new Error(`the reply is ${reply.tag}`);
    return reply.versions;
  }

  versionOf(key: string): number {
    return this.versionsOf([key])[0] as number;
  }

  isCurrent(key: string, version: number): boolean {
    const reply = this.ask(ifUnchanged(key, version));
    return reply.tag === 'all' && reply.replies !== null;
  }
}

const transferred = (state: KvState, bytesMax: number): KvState => {
  let copy = kv.initial;
  let after: Uint8Array | null = null;
  do {
    const piece = kv.piece(state, after, bytesMax);
    if (piece === undefined) throw new Error('the cursor of a piece is refused');
    copy = right(kv.join(copy, piece.bytes));
    after = piece.next;
  } while (after !== null);
  return copy;
};

describe('before the switch', () => {
  it('commands on versions are malformed and change nothing, as on a replica of version 1', () => {
    const store = new Store(kv.initial);
    store.ask(set('expired', 1));
    store.timeMs = 5;
    const { state } = store;
    for (const operation of [{ tag: 'versions', keys: [bytes('k')] } as const, ifUnchanged('k', 1)])
      expect(store.ask(operation)).toEqual({ tag: 'refused', error: 'MALFORMED' });
    expect(store.state).toBe(state);
    store.ask({ tag: 'clear' });
    store.ask(set('k'));
    expect(Object.keys(store.state)).toEqual(['values', 'ends', 'swept']);
  });
});

describe('the switch', () => {
  it('keeps all keys, and keeps the versions of a state that has switched before', () => {
    const old = new Store(kv.initial);
    old.ask(set('k', 100));
    const store = new Store(kv.upgraded(old.state));
    expect(store.ask({ tag: 'ttl', key: bytes('k') })).toEqual({ tag: 'ttl', present: true, endsInMs: 100 });
    const version = store.versionOf('k');
    expect(new Store(kv.upgraded(store.state)).isCurrent('k', version)).toBe(true);
  });

  it("does not reach a user's application that spreads the built-in one", () => {
    expect(heldToContract({ ...kv, name: 'mine' })).not.toHaveProperty('upgraded');
  });

  it('travels with the sessions of a state, whose bytes are unchanged at version 1', () => {
    const members = [{ address: replicaAt(0), key: '', life: 0 }];
    const limits = firstLimits(defaultParameters);
    const membership = { configuration: 1, since: 0, members, awaited: null, former: [], limits };
    const first: SessionsRecord = {
      time: 0,
      uses: 0,
      nextSession: 0,
      sessions: [],
      done: [],
      first: 0,
      ended: [],
      membership,
    };
    const second = { ...first, membership: { ...membership, version: 2 } };
    const encoded = sessionsCodec.encode(second);
    expect(right(sessionsCodec.decode(encoded))).toEqual(second);
    expect(right(sessionsCodec.decode(encoded.subarray(10)))).toStrictEqual(first);
    expect(sessionsCodec.decode(encoded.with(1, 99))).toEqual(E.left('unsupported protocol version 99'));
  });
});

describe('a key version', () => {
  it('ends when the key expires, whether or not the key has been removed', () => {
    const store = new Store();
    store.ask(set('k', 10));
    const version = store.versionOf('k');
    store.timeMs = 9;
    expect(store.isCurrent('k', version)).toBe(true);
    store.timeMs = 10;
    expect([store.isCurrent('k', version), store.state.values.has('k')]).toEqual([false, true]);
    store.ask(set('other'));
    expect([store.isCurrent('k', version), store.state.values.has('k')]).toEqual([false, false]);
  });

  it('is not checked without the log while its key has a TTL', () => {
    const store = new Store();
    store.ask(set('k', 10));
    const check = operationCodec.encode(ifUnchanged('k', store.versionOf('k')));
    expect(kv.apply(store.state, check, 0).timeless).toBe(false);
  });

  it('of a key that had already expired outlasts the removal of the key', () => {
    const store = new Store();
    for (let i = 0; i < 200; i++) store.ask(set(`k${i}`, 10));
    store.timeMs = 10;
    const keys = [...store.state.values.keys()];
    const versions = store.versionsOf(keys);
    for (let i = 0; i < 200; i++) store.ask(set('other'));
    expect(keys.filter((key, i) => !store.isCurrent(key, versions[i] as number))).toEqual([]);
  });

  it('ends when the key gets the very same expiry time again', () => {
    const store = new Store();
    store.ask(set('k', 10));
    const version = store.versionOf('k');
    store.ask({ tag: 'expire', key: bytes('k'), ttlMs: 10, when: 'always' });
    expect(store.isCurrent('k', version)).toBe(false);
  });

  it('is not issued again after all keys were cleared', () => {
    const store = new Store();
    store.ask(set('k'));
    const version = store.versionOf('k');
    store.ask({ tag: 'clear' });
    expect(store.versionOf('k')).toBeGreaterThan(version);
  });

  it('is dropped only when the table is full, and the table stays bounded', () => {
    const store = new Store();
    const batch = (from: number, length: number): string[] => Array.from({ length }, (_, i) => `k${from + i}`);
    const oldest = store.versionOf('oldest');
    store.versionsOf(batch(0, versionsKept - 1));
    expect(store.isCurrent('oldest', oldest)).toBe(true);
    store.versionsOf(batch(versionsKept, versionsKept));
    const keys = batch(2 * versionsKept, versionsKept);
    const versions = store.versionsOf(keys);
    expect(store.isCurrent('oldest', oldest)).toBe(false);
    expect(keys.filter((key, i) => store.state.watched?.versions.get(key) !== versions[i])).toEqual([]);
    expect(store.state.watched?.versions.size).toBeLessThanOrEqual(1.5 * versionsKept);
  });

  it('is dropped sooner if its key is long, unless an earlier release logged the request', () => {
    const keys = Array.from({ length: 2300 }, (_, i) => bytes(`${i}`.padEnd(4096)));
    const [earlier, store] = [new Store(), new Store()];
    const short = store.versionOf('short');
    earlier.ask({ tag: 'versions', keys });
    store.ask({ tag: 'versions', keys, weighted: true });
    expect(earlier.state.watched?.versions.size).toBe(2300);
    expect(store.state.watched?.versions.size).toBeLessThan(2200);
    expect(store.isCurrent('short', short)).toBe(true);
  });
});

describe('a state with versions', () => {
  const key = fc.constantFrom('', 'a', 'b', 'c', 'd');
  const operation = fc.oneof(
    key.map((one) => set(one)),
    key.map((one): KvOperation => ({ tag: 'delete', key: bytes(one) })),
    key.map((one): KvOperation => ({ tag: 'expire', key: bytes(one), ttlMs: null, when: 'always' })),
    key.map((one): KvOperation => ({ tag: 'overwrite', key: bytes(one), at: 0, value: bytes('') })),
    key.map((one): KvOperation => ({ tag: 'increment', key: bytes(one), by: 0 })),
    fc.array(key).map((keys): KvOperation => ({ tag: 'versions', keys: keys.map(bytes) })),
  );
  const stateAfter = (operations: readonly KvOperation[], from?: KvState): KvState => {
    const store = new Store(from);
    for (const one of operations) store.ask(one);
    return store.state;
  };

  it('arrives whole in pieces of any size', async () => {
    const property = fc.property(fc.array(operation), fc.constantFrom(1, 30, 1000), (operations, bytesMax) => {
      const state = stateAfter(operations);
      return equalValues(transferred(state, bytesMax), state);
    });
    await fc.assert(property, { seed: 1, numRuns: 200 });
  });

  it('refuses an unknown cursor, and a piece of versions that comes twice', () => {
    const state = stateAfter([{ tag: 'versions', keys: [bytes('a')] }]);
    for (const cursor of [[], [1, 0], [2, 0], [3]])
      expect(kv.piece(state, Uint8Array.from(cursor), 100)).toBeUndefined();
    const piece = kv.piece(state, Uint8Array.of(1), 100)?.bytes as Uint8Array;
    expect(kv.join(state, piece)).toEqual(E.left('a key has two versions'));
  });

  it('is the same after applyMany as after apply', async () => {
    const property = fc.property(fc.array(operation), fc.array(operation), (first, second) => {
      const before = stateAfter([...first, { tag: 'versions', keys: ['a', 'b'].map(bytes) }]);
      const { state, replies } = kv.applyMany(before, second.map(operationCodec.encode), 0);
      return equalValues(state, stateAfter(second.slice(0, replies.length), before));
    });
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });
});

describe("the simulator's check of key versions", () => {
  type Exchange = readonly [KvOperation, KvOperationReply, timeMs?: number];
  const issued = (version: number): Exchange => [
    { tag: 'versions', keys: [bytes('k')] },
    { tag: 'versions', versions: [version] },
  ];
  const written = (ttlMs?: number): Exchange => [set('k', ttlMs), { tag: 'done', done: true }];
  const checked = (commits: boolean, timeMs = 0): Exchange => [
    ifUnchanged('k', 1),
    { tag: 'all', replies: commits ? [] : null },
    timeMs,
  ];

  it.each<[string, readonly Exchange[], RegExp | undefined]>([
    ['accepts right replies', [issued(1), checked(true), written(), checked(false), issued(2)], undefined],
    ['reports a missed write', [issued(1), written(), checked(true)], /commits exactly/],
    ['reports a missed expiry', [written(5), issued(1), checked(true, 5)], /commits exactly/],
    ['reports a false conflict', [issued(1), checked(false)], /commits exactly/],
    ['reports a version that recurs', [issued(1), written(), issued(1)], /new version/],
    ['reports a version that changes by itself', [issued(1), issued(2)], /keeps its version/],
    ['reports a refusal after the switch', [[issued(1)[0], { tag: 'refused', error: 'MALFORMED' }]], /from the switch/],
  ])('%s', (_, exchanges, rule) => {
    const check = new KeyVersions();
    for (const [operation, reply, timeMs = 0] of exchanges)
      check.executed(operationCodec.encode(operation), operationReplyCodec.encode(reply), timeMs, true);
    expect(check.defect?.rule).toEqual(rule && expect.stringMatching(rule));
  });
});
