/** Keys that were chosen to share a hash cannot make the writes of `kv` slow. */
import { expect, it } from 'vitest';
import { Budget, overBudget } from '../../src/key-value/budget.js';
import { outOfMemory } from '../../src/key-value/quota.js';
import { hashOf } from '../../src/protocol/maps/persistent-map/hash.js';
import { collidingMax } from '../../src/protocol/maps/persistent-map.js';
import { kv, operationCodec, operationReplyCodec } from '../../src/replication/shared/applications/kv.js';

/** Pairs of blocks. Either block of a pair leaves the hash in the same state, so twelve pairs give 4,096 keys. */
const pairs: string[][] = [];
for (let start = '', n = 0; pairs.length < 12; start += pairs.at(-1)[0]) {
  const seen = new Map();
  for (const count = pairs.length; pairs.length === count; n++) {
    const block = (Math.imul(n, 0x9e3779b1) >>> 0).toString(36);
    const hash = hashOf(start + block);
    if (seen.has(hash)) pairs.push([seen.get(hash), block]);
    seen.set(hash, block);
  }
}
const keyOf = (i: number) => Buffer.from(pairs.map((pair, bit) => pair[(i >> bit) & 1]).join(''));
const keys = (count: number) => Array.from({ length: count }, (_, i) => keyOf(i));
const set = (key: Uint8Array) => ({ tag: 'set', key, value: Uint8Array.of(1), when: 'always' });
const empty = kv.upgraded(kv.initial, 8);

const run = (state, command, budget = new Budget()) => {
  const applied = kv.apply(state, operationCodec.encode(command), 0, budget);
  return { state: applied.state, reply: operationReplyCodec.decode(applied.reply).right };
};

it('refuses a write beyond a full bucket, one by one and in a batch, and still serves the stored keys', () => {
  const requests = keys(collidingMax + 5).map((key) => operationCodec.encode(set(key)));
  const batch = kv.applyMany(empty, requests, 0, new Budget());
  let { state } = batch;
  for (const request of requests.slice(batch.replies.length)) state = kv.apply(state, request, 0, new Budget()).state;
  expect(state.values.size).toBe(collidingMax);
  const extra = set(keyOf(collidingMax));
  expect(run(state, extra).reply).toEqual(outOfMemory(extra));
  for (const key of [keyOf(0), Buffer.from('other')])
    expect(run(state, set(key)).reply).toEqual({ tag: 'done', done: true });
  expect(run(run(state, { tag: 'delete', key: keyOf(0) }).state, extra).reply).toEqual({ tag: 'done', done: true });
});

it.each([
  { tag: 'all', expected: [], commands: keys(collidingMax + 1).map(set) },
  { tag: 'versions', keys: keys(collidingMax + 1) },
])('refuses a whole $tag that would overfill one, except in a log without budgets', (command) => {
  expect(run(empty, command)).toEqual({ state: empty, reply: overBudget });
  expect(run(empty, command, new Budget(Infinity)).reply.tag).toBe(command.tag);
});
