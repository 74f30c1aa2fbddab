/** A patch turns one state into another exactly, and its size follows the change. */
import { crc32 } from 'node:zlib';
import { pack } from 'msgpackr';
import { describe, expect, it } from 'vitest';
import { Random } from '../../src/platform/random.js';
import { BytesMap } from '../../src/protocol/maps/bytes-map.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { SequenceMap } from '../../src/protocol/maps/sequence-map.js';
import { SharedOrderedMap } from '../../src/protocol/maps/shared-ordered-map.js';
import { storedAfter } from '../../src/protocol/purity/reloaded.js';
import { depthMax } from '../../src/protocol/purity/storable.js';
import { applyPatch, encodePatch, InvalidPatch } from '../../src/protocol/values/encoded-patch.js';
import { fromPlain, toPlain } from '../../src/protocol/values/plain.js';
import { sized } from '../campaign-size.js';
import { ChangingStates, treeOf } from './changing-states.js';
import { observe } from './observe.js';

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
const roundTrip = <T>(before: unknown, after: T): T => applyPatch(before, encodePatch(before, after)) as T;
const seen = (value: unknown): string => observe(value).join('\n');
const bare = (fields: object): object => Object.assign(Object.create(null), fields);

describe('a patch', () => {
  it.each(range(sized(4, 60)))('gives a state that no program can tell from the wanted one (seed %i)', (seed) => {
    const states = new ChangingStates(new Random(seed));
    for (let history = 0; history < 40; history++) {
      let leader: unknown = null;
      let follower: unknown = null;
      for (let step = 0; step < 6; step++) {
        const wanted = step === 0 ? states.value() : states.changed(leader);
        const earlier = seen(leader);
        const bytes = encodePatch(leader, wanted);
        const next = applyPatch(leader, bytes);
        // A follower may have restarted, and then shares nothing with the leader.
        follower = applyPatch(treeOf(follower), bytes);
        bytes.fill(0xff);
        const expected = seen(treeOf(wanted));
        expect(seen(next)).toBe(expected);
        expect(seen(follower)).toBe(expected);
        expect(seen(leader)).toBe(earlier);
        expect(encodePatch(next, follower)).toHaveLength(0);
        leader = next;
      }
    }
  });

  it('tells 0 from -0 in every container', () => {
    const holders = [
      (n: number) => n,
      (n: number) => [n],
      (n: number) => ({ n }),
      (n: number) => PersistentMap.of([['n', n]]),
      (n: number) => OrderedMap.of([['n', n]]),
    ];
    for (const holder of holders)
      for (const zero of [0, -0]) expect(seen(roundTrip(holder(-zero), holder(zero)))).toBe(seen(holder(zero)));
  });

  it('keeps holes and missing prototypes in a form that files keep too', () => {
    const sparse = (n: number): unknown[] => Object.assign(new Array(3), { 1: n });
    const wanted = { edited: [sparse(2), bare({ n: 2 })], added: [sparse(3), bare({})] };
    const result = roundTrip({ edited: [sparse(1), bare({ n: 1 })] }, wanted);
    expect(seen(fromPlain(toPlain(result)).right)).toBe(seen(wanted));
  });

  it('reaches the deepest level that a state may have', () => {
    const wraps = [(v) => [v], (v) => ({ v }), (v) => PersistentMap.of([[1, v]]), (v) => OrderedMap.of([['v', v]])];
    const nested = (leaf: number): unknown => range(depthMax + 2).reduce((inner, i) => wraps[i % 4](inner), leaf);
    expect(seen(roundTrip(null, nested(1)))).toBe(seen(nested(1)));
    expect(seen(roundTrip(nested(1), nested(2)))).toBe(seen(nested(2)));
  });

  it('shares the unchanged and the moved parts with the earlier state', () => {
    const before = { kept: { n: 1 }, list: [{ n: 2 }, { n: 3 }], map: PersistentMap.of([['a', { n: 4 }]]), from: [5] };
    const { kept, list, map, from } = before;
    const after = roundTrip(before, {
      kept,
      list: list.toReversed(),
      map: map.delete('a').set('b', map.get('a')),
      to: from,
    });
    expect(after.kept).toBe(kept);
    expect(after.list[0]).toBe(list[1]);
    expect(after.map.get('b')).toBe(map.get('a'));
    expect(after.to).toBe(from);
  });

  it('keeps the class of a built-in store, and turns a SequenceMap into a PersistentMap', () => {
    const bytes = new BytesMap().set('a', Uint8Array.of(1));
    const shared = new SharedOrderedMap().set('a', { n: 1 });
    const after = { bytes: bytes.delete('a').set('b', Uint8Array.of(2)), shared: shared.delete('a') };
    const result = roundTrip({ bytes, shared }, after);
    expect([result.bytes.constructor, result.shared.constructor]).toEqual([BytesMap, SharedOrderedMap]);
    expect([[...result.bytes], result.shared.size]).toEqual([[['b', Uint8Array.of(2)]], 0]);
    const queue = SequenceMap.of(0, ['x']);
    expect(seen(roundTrip(queue, queue.appended('y')))).toBe(seen(PersistentMap.of(queue.appended('y'))));
  });

  it('refuses a value that cannot be stored', () => {
    expect(() => encodePatch({ at: {} }, { at: new Date(0) })).toThrow('a value of type Date cannot be part');
  });
});

describe('the size of a patch', () => {
  const jobs = range(10_000).map((id) => ({ id, body: `job ${id}` }));
  const fields = Object.fromEntries(range(10_000).map((i) => [`user${i}`, i]));
  const accounts = PersistentMap.of(range(100_000).map((i) => [`account${i}`, 1000]));
  const random = new Random(1);
  const flags = range(10_000).map(() => random.chance(0.5));
  const text = range(150_000).join(', ').slice(0, 1e6);
  const bytes = new Uint8Array(Buffer.from(text));
  const stored = new Map<unknown, unknown>();

  it.each([
    ['two of 100,000 accounts', 55, accounts, (s) => s.set('account1', 999).set('account2', 1001)],
    ['a push on 10,000 items', 50, jobs, (s) => [...s, { id: -1, body: 'new' }]],
    ['a shift', 25, jobs, (s) => s.slice(1)],
    ['a shift and a push', 50, jobs, (s) => [...s.slice(1), { id: -1, body: 'new' }]],
    ['both on a deep copy', 60, jobs, (s) => [...structuredClone(s).slice(1), { id: -1, body: 'new' }]],
    ['a filter that drops 1%', 450, jobs, (s) => s.filter(({ id }) => id % 100 !== 0)],
    ['a sort', 41_000, jobs, (s) => s.toSorted((a, b) => (a.id % 97) - (b.id % 97))],
    ['an edit of one item', 50, jobs, (s) => s.with(5000, { ...s[5000], body: 'done' })],
    ['a filter of numbers', 450, range(10_000), (s) => s.filter((n) => n % 100 !== 0)],
    ['a window over booleans', 30, flags, (s) => [...s.slice(100), true]],
    ['one of 10,000 fields', 30, fields, (s) => ({ ...s, user5000: -1 })],
    ['a new field beside 10,000', 45, fields, (s) => ({ ...s, other: 1 })],
    ['a removed field', 35, fields, ({ user5000: _, ...others }) => others],
    ['all 100,000 accounts', 1_700_000, accounts, (s) => PersistentMap.mapValues(s, (n) => n + 1)],
    ['clearing that map', 20, accounts, () => PersistentMap.empty()],
    [
      'moving it to another field',
      30,
      { now: accounts, old: null },
      (s) => ({ now: PersistentMap.empty(), old: s.now }),
    ],
    ['a renamed entry', 35, PersistentMap.of([['a', jobs]]), (s) => s.delete('a').set('b', s.get('a'))],
    ['an append to 1 MB of text', 30, text, (s) => `${s}y`],
    ['a window over that text', 30, text, (s) => `${s.slice(1000)}y`],
    ['two of 1,000,000 bytes', 55, bytes, (s) => s.with(1000, 0).with(900_000, 0)],
  ])('follows the change for %s', (_, bytesMax, initial, change) => {
    const state = stored.getOrInsertComputed(initial, () => storedAfter(undefined, initial, 'request'));
    const before = { version: 1, state };
    const after = { version: 1, state: storedAfter(state, change(state), 'request') };
    const patch = encodePatch(before, after);
    expect(patch.length).toBeLessThanOrEqual(bytesMax);
    const result = applyPatch(before, patch);
    expect(JSON.stringify(toPlain(result)) === JSON.stringify(toPlain(after))).toBe(true);
  });
});

describe('applyPatch', () => {
  const before = { list: [1, 2, 3, 4, 5], map: PersistentMap.of([['a', 1]]), text: 'x'.repeat(40) };
  const after = { list: [1, 2, 3, 4, 5, 6n], map: before.map.set('b', -0), text: `${before.text}y` };
  const patch = encodePatch(before, after);

  /** A patch with a correct checksum. */
  const patchOf = (...tokens: unknown[]): Uint8Array => {
    const block = pack(tokens);
    const bytes = Buffer.concat([Buffer.of(1, 0, 0, block.length), block, Buffer.alloc(4)]);
    bytes.writeUInt32BE(crc32(bytes.subarray(0, -4)), bytes.length - 4);
    return bytes;
  };

  it('reads a patch of format version 1', () => {
    const stored = Buffer.from(
      '01000025dc0019050000020500fe920001920801a136ff010701a16201920d0002032800fea179ffff85e04445',
      'hex',
    );
    expect(seen(applyPatch(before, stored))).toBe(seen(after));
  });

  it('refuses a patch that is cut off, extended or has a flipped bit', () => {
    const damaged = [
      ...range(patch.length - 1).map((i) => patch.subarray(0, i + 1)),
      Buffer.concat([patch, Buffer.of(0)]),
      ...range(8 * patch.length).map((bit) => patch.with(bit >> 3, patch[bit >> 3] ^ (1 << (bit & 7)))),
    ];
    for (const bytes of damaged) expect(() => applyPatch(before, bytes)).toThrow(InvalidPatch);
  });

  it('names a format version that it does not know', () => {
    expect(() => applyPatch(before, patch.with(0, 2))).toThrow('format version 2, but this release reads version 1');
  });

  it.each([
    ['expected an object', null, patch],
    ['expected an array', { ...before, list: 1 }, patch],
    ['expected a whole number below 3', { ...before, list: [1, 2] }, patch],
    ['expected a map', { ...before, map: {} }, patch],
    ['expected a string', { ...before, text: null }, patch],
    ['expected an instruction', null, patchOf(99)],
    ['expected names of fields', {}, patchOf(5, 1, 7, -1)],
    ['expected a key', before.map, patchOf(7, 1, null, 1, 1)],
    ['expected new items', [], patchOf(2, -2, 1, -1)],
    ['it ends early', [], patchOf(2)],
    ['data follows its end', null, patchOf(0, 0)],
  ])('says "%s" of a patch that does not fit', (words, state, bytes) => {
    expect(() => applyPatch(state, bytes)).toThrow(`the patch is damaged, or was made for another state: ${words}`);
  });
});
