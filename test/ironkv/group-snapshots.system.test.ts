/** What a new cluster takes over from snapshots of the members of groups. */
import { expect, it } from 'vitest';
import type { SnapshotParts } from '../../src/node/storage/snapshot-parts.js';
import { clockLeapMsMin } from '../../src/spec/clock-leap.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { given } from '../../systems/ironkv/protocol/protocol.js';
import { ironkvReplicated } from '../../systems/ironkv/replicated/system.js';
import type { ReplicatedKvTypes } from '../../systems/ironkv/replicated/types.js';
import { kvSchema } from '../../systems/ironkv/shared/messages.js';
import { withEntry } from '../../systems/raft/protocol/log.js';
import { batchCodec, inputCodecOf } from '../../systems/raft/shared/groups/entries.js';

type Member = ReplicatedKvTypes['state'];

const nodes = [...'abcd'].map((id, i) => ({ id, address: endPoint(`127.0.0.1:${i + 1}`), group: i < 3 ? 'g1' : 'g2' }));
const was = { nodes, application: null, parameters: {} };
const inputCodec = inputCodecOf(kvSchema);
const { parts } = ironkvReplicated;
const snapshots = parts.snapshots as SnapshotParts<Member>;

const memberAt = (index: number, parameters: Readonly<Record<string, number>> = {}): Member => {
  const constants = parts.constants({ nodes, application: undefined, parameters });
  if (E.isLeft(constants)) throw new Error(constants.left.join());
  return parts.protocol.init(constants.right, endPoint(`127.0.0.1:${index + 1}`));
};

const withInner = (s: Member, change: Partial<Member['machine']['inner']>): Member => ({
  ...s,
  machine: { ...s.machine, inner: { ...s.machine.inner, ...change } },
});

/** `s` with one more entry in its log, which sets `key`. Nothing is applied. */
const logged = (s: Member, term: number, key: string, bytes = 1): Member => {
  const command = { tag: 'set', key: Buffer.from(key), value: new Uint8Array(bytes), when: 'always' };
  const session = { number: 0, nonce: 1 };
  const message = { tag: 'request', session, seqno: s.raft.log.last, floor: 0, until: 10_000, ordered: false, command };
  const input = inputCodec.encode({ tag: 'packet', source: endPoint('127.0.0.1:9'), message });
  const data = new Uint8Array(batchCodec.encode({ before: [], inputs: [input], after: [] }));
  return { ...s, raft: { ...s.raft, log: withEntry(s.raft.log, { term, stamp: 1, data, members: null }) } };
};

const restored = (saved: Readonly<Record<string, Member>>, lost: readonly string[] = [], initial = memberAt(0)) => {
  const then = Object.entries(saved).map(([id, state]) => ({ index: 'abcd'.indexOf(id), state }));
  const made = snapshots.restored(initial, then, was, lost);
  if (E.isLeft(made)) return made.left;
  const { table, ends } = made.right.state.machine.inner;
  return { keys: [...table].map(([key]) => key), ends: Object.fromEntries(ends), lacks: made.right.lacks };
};

const [a, b, d] = [0, 1, 3].map((index) => memberAt(index)) as [Member, Member, Member];

it('applies the entries of the most up-to-date log of a majority, which may have been acknowledged', () => {
  const deposed = logged(logged(logged(a, 1, 'both'), 1, 'stale'), 1, 'staler');
  const current = logged(logged(b, 1, 'both'), 2, 'acknowledged');
  expect(restored({ a: deposed, b: current, d })).toMatchObject({ keys: ['acknowledged', 'both'], lacks: undefined });
});

it('warns if the snapshots of a group are a minority, and does not count a node that lost its state', () => {
  const lacks = 'the latest writes to group g1, because that takes snapshots of 2 of its 3 members';
  expect(restored({ a: logged(a, 1, 'k'), d })).toMatchObject({ keys: ['k'], lacks });
  expect(restored({ a, b: { ...b, life: 7 }, d })).toMatchObject({ lacks });
});

it('needs every group, unless it is given up', () => {
  const gaveAway = (s: Member): Member => withInner(s, { map: given(s.machine.inner.map, { lo: 'm', hi: null }, 1) });
  const saved = { a: gaveAway(a), b: gaveAway(b) };
  expect(restored(saved)).toContain('the snapshots of g2 are needed too');
  expect(restored(saved, ['g2'])).toMatchObject({ lacks: 'every key from "m" on, which only g2 had' });
});

it('gives all keys to the first group, unless they exceed the new limits', () => {
  const saved = { a: logged(a, 1, 'k', 40), b, d };
  expect(restored(saved, [], d)).toMatchObject({ keys: [] });
  expect(restored(saved, [], memberAt(0, { valueBytesMax: 32 }))).toContain('raise valueBytesMax (32)');
});

it("counts TTLs by the log's clock up to the save, but not its leap after a reboot", () => {
  const { table, ends } = a.machine.inner;
  const value = new Uint8Array(1);
  const held = withInner(a, {
    table: table.set('over', value).set('live', value),
    ends: ends.set('over', 5300).set('live', 9000),
  });
  const timed = {
    ...held,
    machine: { ...held.machine, time: 5000 },
    raft: { ...held.raft, clock: { stamp: 5000, atMs: 100 }, lastBatch: { stamp: 5000, atMs: 100 } },
  };
  const savedAt = (lastMs: number): Member => snapshots.rebased?.(timed, { lastMs, elapsedMs: 300 }) as Member;
  expect(restored({ a: savedAt(300), b, d })).toMatchObject({ keys: ['live'], ends: { live: 3500 } });
  expect(restored({ a: savedAt(2 * clockLeapMsMin), b, d })).toMatchObject({
    ends: { live: 3700 },
  });
});

it('does not take the difference of two leaps for elapsed time, also in snapshots of release 0.2.0', () => {
  const { table, ends } = a.machine.inner;
  const estimating = (s: Member, stamp: number): Member => {
    const held = withInner(s, { table: table.set('lock', new Uint8Array(1)), ends: ends.set('lock', 9000) });
    return { ...held, machine: { ...held.machine, time: 5000 }, raft: { ...held.raft, clock: { stamp, atMs: 0 } } };
  };
  const rebooted = estimating(b, clockLeapMsMin / 2);
  expect(restored({ a: estimating(a, 5100), b: rebooted, d })).toMatchObject({ ends: { lock: 3900 } });
  const survivor = snapshots.rebased?.(rebooted, { lastMs: 0, elapsedMs: 100 }) as Member;
  expect(restored({ b: survivor, d })).toMatchObject({ ends: { lock: 3900 } });
});
