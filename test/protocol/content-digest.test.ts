/** The digest by which a copy of a state is verified. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BytesMap } from '../../src/protocol/maps/bytes-map.js';
import {
  contentDigest,
  currentDigest,
  hashWhileAssembling,
  hashWhileSending,
} from '../../src/protocol/maps/content-digest.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { joinPiece, pieceOf } from '../../src/protocol/values/pieces.js';
import { E } from '../../src/spec/prelude.js';

const leaf = fc.oneof(
  fc.double(),
  fc.bigInt(),
  fc.constantFrom(null, undefined, true, false),
  fc.string({ unit: 'binary', maxLength: 600, size: 'max' }),
  fc.uint8Array({ maxLength: 600, size: 'max' }),
);

const { value: anyValue } = fc.letrec<{ value: unknown }>((tie) => {
  const entries = fc.array(
    fc.tuple(
      fc.string(),
      tie('value').filter((item) => item !== undefined),
    ),
  );
  return {
    value: fc.oneof(
      { maxDepth: 3 },
      leaf,
      fc.array(tie('value')),
      entries.map((pairs) => Object.fromEntries(pairs)),
      entries.map((pairs) => PersistentMap.of(pairs)),
      entries.map((pairs) => OrderedMap.of(pairs)),
    ),
  };
});

/** Sends `value` in pieces, with both sides hashing as they go. */
const copied = (value: unknown, bytesMax: number): unknown => {
  let copy: unknown = null;
  for (let piece = pieceOf(value, null, bytesMax); piece !== undefined;) {
    hashWhileSending(value, piece.bytes.length / 16);
    const joined = joinPiece(copy, piece.bytes);
    if (E.isLeft(joined)) throw new Error(joined.left);
    hashWhileAssembling(copy, joined.right, piece.bytes.length);
    copy = joined.right;
    piece = piece.next === null ? undefined : pieceOf(value, piece.next, bytesMax);
  }
  return copy;
};

/** Records that count how often their field is read. */
const countedRecords = (count: number) => {
  const reads = { count: 0 };
  const record = (): object => ({
    get text() {
      reads.count++;
      return 'x'.repeat(100);
    },
  });
  return { reads, entries: Array.from({ length: count }, (_, i) => [i, record()] as const) };
};

describe('the digest of a copy', () => {
  it('is the same whether it is computed at once, in slices or piece by piece', async () => {
    await fc.assert(
      fc.property(anyValue, fc.integer({ min: 200, max: 3000 }), (value, bytesMax) => {
        const copy = copied(value, bytesMax);
        expect([contentDigest(value), contentDigest(copy)]).toEqual([currentDigest(value), currentDigest(value)]);
      }),
      { seed: 1, numRuns: 100 },
    );
  });

  it('does not depend on the class of a map', () => {
    const entries = [3, 300].map((length) => [`k${length}`, new Uint8Array(length).fill(200)] as const);
    const stored = entries.reduce((map, [key, value]) => map.set(key, value), new BytesMap());
    const maps = [stored, PersistentMap.of(entries), OrderedMap.of(entries), new Map(entries)];
    expect(new Set(maps.map(contentDigest)).size).toBe(1);
  });

  it('tells similar values apart', () => {
    const long = new Uint8Array(5000);
    const values = [
      ...[null, 'null', 0, '0', 0n, Number.NaN, 'NaN', '', new Uint8Array(), long, long.with(4321, 1)],
      ...[[], [undefined], [[]], {}, new Map(), [1, 2], [2, 1], { a: 1, b: 2 }, { a: 2, b: 1 }, { a: { b: 1 } }],
      ...[{ b: { a: 1 } }, new Map([[1, 1]]), new Map([['1', 1]]), [[1], [2, 3]], [[1, 3], [2]]],
    ];
    expect(new Set(values.map(contentDigest)).size).toBe(values.length);
  });

  it('follows entries that a later piece changes or removes', () => {
    const before = PersistentMap.of(Array.from({ length: 100 }, (_, i) => [i, 'x'.repeat(100)] as const));
    const after = before.delete(1).set(2, 'y').set(100, 'z');
    hashWhileAssembling(null, before, 10_000);
    hashWhileAssembling(before, after, 10_000);
    expect(contentDigest(after)).toBe(currentDigest(after));
  });

  it('leaves a sender nothing to hash after its last piece, and little in any one step', () => {
    const { reads, entries } = countedRecords(1000);
    const state = { records: PersistentMap.of(entries) };
    hashWhileSending(state, 1000);
    expect(reads.count).toBeLessThan(50);
    for (let i = 1; i < 100; i++) hashWhileSending(state, 1000);
    expect(reads.count).toBe(1000);
    contentDigest(state);
    expect(reads.count).toBe(1000);
  });

  it('lets a receiver hash each entry once, as its piece arrives', () => {
    const { reads, entries } = countedRecords(1000);
    let state = { records: PersistentMap.empty<number, object>() };
    for (let from = 0; from < 1000; from += 100) {
      const before = state;
      for (const [key, record] of entries.slice(from, from + 100)) state = { records: state.records.set(key, record) };
      hashWhileAssembling(before, state, 10_000);
      expect(reads.count).toBe(from + 100);
    }
    contentDigest(state);
    expect(reads.count).toBe(1000);
  });

  it('never changes, because peers of other releases and stored snapshots have it', () => {
    const value = { list: [1.5, 'é', null, true, 2n, Number.NaN], map: new Map([[7, Uint8Array.of(1, 2, 3, 4, 5)]]) };
    expect(contentDigest(value)).toMatchInlineSnapshot(`3117735885124660`);
  });
});
