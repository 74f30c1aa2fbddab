/** The key-value application counts its keys exactly, and refuses only what would grow it above its quota. */
import { expect, it } from 'vitest';
import { isOutOfMemory } from '../../src/key-value/quota.js';
import { Random } from '../../src/platform/random.js';
import { equalValues } from '../../src/refinement/values/index.js';
import {
  type KvKeyCommand,
  type KvOperation,
  type KvState,
  kv,
  operationCodec,
  operationReplyCodec,
} from '../../src/replication/shared/applications/kv.js';
import { E } from '../../src/spec/prelude.js';

const right = <A>(result: E.Either<string, A>): A => {
  if (E.isLeft(result)) throw new Error(result.left);
  return result.right;
};

const bytesIn = ({ values }: KvState): number =>
  [...values].reduce((sum, [key, value]) => sum + 2 * key.length + value.length + 256, 0);

const drawCommand = (random: Random): KvKeyCommand => {
  const key = Buffer.from(random.pick(['a', 'bb', 'ccc', 'd', 'e']));
  const value = Buffer.alloc(random.pick([0, 1, 9, 200]), '9');
  return random.pick<KvKeyCommand>([
    { tag: 'set', key, value, when: 'always' },
    { tag: 'setWithTtl', key, value, when: 'absent', ttlMs: 3 },
    { tag: 'append', key, value },
    { tag: 'overwrite', key, at: 30, value },
    { tag: 'increment', key, by: 1 },
    { tag: 'add', key, by: Buffer.from('1'), kind: 'integer' },
    { tag: 'expire', key, ttlMs: 2, when: 'always' },
    { tag: 'delete', key },
    { tag: 'get', key },
  ]);
};

const drawOperation = (random: Random): KvOperation => {
  if (random.chance(0.02)) return { tag: 'clear' };
  if (random.chance(0.1)) return { tag: 'versions', keys: [drawCommand(random).key] };
  return random.chance(0.7)
    ? drawCommand(random)
    : { tag: 'all', expected: [], commands: [drawCommand(random), drawCommand(random)] };
};

const transferred = (state: KvState): KvState => {
  let copy = kv.initial;
  for (let piece = kv.piece(state, null, 100); piece; piece = piece.next ? kv.piece(state, piece.next, 100) : undefined)
    copy = right(kv.join(copy, piece.bytes));
  return copy;
};

it('acts as a store without a quota, except that it refuses growth above the limit', () => {
  const random = new Random(1);
  const refused = new Set<string>();
  const nothing = operationCodec.encode({ tag: 'delete', key: Buffer.from('absent') });
  let state = kv.upgraded(kv.initial);
  let limitBytes = Infinity;
  for (let timeMs = 1; timeMs < 2000; timeMs++) {
    if (timeMs % 20 === 0) {
      limitBytes = random.int(0, 1500);
      state = transferred(kv.expiry.sweep(kv.quota.set(state, limitBytes), timeMs));
    }
    const operation = drawOperation(random);
    const request = operationCodec.encode(operation);
    const { quota: _, ...unlimited } = state;
    const [free, idle] = [kv.apply(unlimited, request, timeMs), kv.apply(unlimited, nothing, timeMs)];
    const isRefused = free.state !== unlimited && bytesIn(free.state) > Math.max(limitBytes, bytesIn(idle.state));
    const one = kv.apply(state, request, timeMs);
    expect(isOutOfMemory(operation, right(operationReplyCodec.decode(one.reply)))).toBe(isRefused);
    const many = kv.applyMany(state, [request], timeMs);
    expect(equalValues(many.state, many.replies.length === 0 ? state : one.state)).toBe(true);
    state = one.state;
    expect(equalValues(state.values, (isRefused ? idle : free).state.values)).toBe(true);
    if (timeMs >= 20) expect(state.quota).toEqual({ limitBytes, usedBytes: bytesIn(state) });
    if (isRefused) refused.add(operation.tag);
  }
  expect([...refused].sort()).toEqual(['add', 'all', 'append', 'increment', 'overwrite', 'set', 'setWithTtl']);
});

it('counts a key once if one batch sets it several times', () => {
  const sets = [5, 50, 7].map((length) =>
    operationCodec.encode({ tag: 'set', key: Buffer.from('k'), value: Buffer.alloc(length), when: 'always' }),
  );
  const { state } = kv.applyMany(kv.quota.set(kv.upgraded(kv.initial), 1000), sets, 0);
  expect(state.quota?.usedBytes).toBe(2 + 7 + 256);
});

it('takes under the packed charges every command that it took before, also above the limit', () => {
  const random = new Random(2);
  let state = kv.upgraded(kv.initial);
  for (let timeMs = 1; timeMs < 2000; timeMs++) {
    state = kv.quota.set(state, random.int(0, 1500));
    const command = drawCommand(random);
    const [before, after] = [state, transferred(kv.upgraded(state, 6))].map((one) =>
      kv.apply(one, operationCodec.encode(command), timeMs),
    );
    state = before.state;
    if (isOutOfMemory(command, right(operationReplyCodec.decode(before.reply)))) continue;
    expect(after.reply).toEqual(before.reply);
    expect(kv.expiry.sweep(after.state, timeMs + 2).quota).toEqual(
      kv.upgraded(kv.expiry.sweep(state, timeMs + 2), 6).quota,
    );
  }
});

it('lets TTLs take a full store 8 MiB or an eighth above its quota, and no further', () => {
  const key = Buffer.from('k');
  const set: KvKeyCommand = { tag: 'set', key, value: key, when: 'always' };
  const expire: KvKeyCommand = { tag: 'expire', key, ttlMs: 9, when: 'always' };
  const stored = kv.apply(kv.upgraded(kv.initial, 6), operationCodec.encode(set), 0).state;
  const isRefused = (command: KvKeyCommand, limitBytes: number, ttlBytes: number, dataBytes = limitBytes): boolean => {
    const state = { ...stored, quota: { limitBytes, usedBytes: dataBytes + ttlBytes, ttlBytes } };
    const { reply } = kv.apply(state, operationCodec.encode(command), 0);
    return isOutOfMemory(command, right(operationReplyCodec.decode(reply)));
  };
  const MiB = 2 ** 20;
  for (const [limit, allowance] of [
    [MiB, 8 * MiB],
    [200 * MiB, 25 * MiB],
  ])
    for (const command of [expire, { ...set, tag: 'setWithTtl', ttlMs: 9 } as const]) {
      expect([81, 80].map((free) => isRefused(command, limit, allowance - free))).toEqual([false, true]);
      expect(isRefused(set, limit, 2 * allowance)).toBe(false);
      expect(isRefused(command, limit, 2 * allowance, limit + 1)).toBe(false);
    }
});
