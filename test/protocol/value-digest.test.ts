/** Digests by which copies of a state are compared. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { Digestion, everyTurn, valueDigest } from '../../src/protocol/maps/value-digest.js';

const bytes = fc.uint8Array({ maxLength: 9 });
const leaf = fc.oneof(bytes, fc.string(), fc.integer(), fc.double(), fc.boolean(), fc.constant(null));
const entries = fc.array(fc.tuple(fc.string({ maxLength: 2 }), leaf));

const map = (list: readonly (readonly [string | number, unknown])[]) => PersistentMap.of(list);

/** Turns after which every entry of `size` had its own. */
const turnsOf = (size: number): number => (size <= 1024 ? 1 : size <= 32 * 1024 ? 32 : 1024);

describe('the digest of a value', () => {
  it('is a natural below 2^52, the same for equal values', () =>
    fc.assert(
      fc.property(fc.record({ entries, list: fc.array(leaf) }), fc.nat(), (value, turn) => {
        const [one, other] = [value, { ...value }].map((v) => valueDigest({ ...v, table: map(v.entries) }, turn));
        expect(one).toBe(other);
        expect(Number.isInteger(one) && (one as number) >= 0 && (one as number) < 2 ** 52).toBe(true);
      }),
    ));

  it('matches earlier builds for bytes, because replicas compare digests', () => {
    const of = (length: number) => Uint8Array.from({ length }, (_, i) => 255 - 37 * i);
    expect([0, 3, 4, 7, 601].map((length) => valueDigest(of(length), everyTurn))).toEqual([
      2146914945922121, 1373935623747758, 2252661707289911, 1150452424268605, 1920984194752009,
    ]);
    expect(valueDigest(of(601), 2)).toBe(1071509649411534);
  });

  it('matches earlier builds for nested values', () => {
    const table = map(Array.from({ length: 5000 }, (_, i) => [`key ${i}`, { i, list: [i, null], none: undefined }]));
    expect([0, 7, everyTurn].map((turn) => valueDigest([3, { table, small: map([[1, 2]]) }], turn))).toEqual([
      3779605135228657, 2881711204181608, 303185666459406,
    ]);
  });

  it('is the same when computed in increments of any size', () =>
    fc.assert(
      fc.property(entries, fc.jsonValue(), fc.nat(), fc.integer({ min: 1, max: 9 }), (list, json, turn, size) => {
        const value = { table: map(list), json };
        const digestion = new Digestion(value, turn);
        let digest: number | undefined;
        while (digest === undefined) digest = digestion.advance(size);
        expect(digest).toBe(valueDigest(value, turn));
      }),
    ));

  it('respects the entry limit of each increment', () => {
    const read = new Set<number>();
    const watched = (i: number) => Object.defineProperty({}, 'i', { enumerable: true, get: () => read.add(i).size });
    const digestion = new Digestion(map(Array.from({ length: 1000 }, (_, i) => [i, watched(i)])), 0);
    expect(digestion.advance(30)).toBe(undefined);
    // Each object is an entry, has one, and ends.
    expect(read.size).toBe(10);
  });

  it('does not depend on how a map was filled', () => {
    const list = Array.from({ length: 5000 }, (_, i): [string, number] => [`key ${i}`, i]);
    const detour = map([...list].reverse())
      .set('another', 1)
      .delete('another');
    for (let turn = 0; turn < 40; turn++) expect(valueDigest(map(list), turn)).toBe(valueDigest(detour, turn));
  });

  it.each([10, 1024, 5000, 40_000])('covers each of %i entries once per round', (size) => {
    for (const key of [(i: number) => i, (i: number) => `key ${i}`]) {
      const all = map(Array.from({ length: size }, (_, i): [string | number, number] => [key(i), i]));
      const seen: unknown[] = [];
      for (let turn = 0; turn < turnsOf(size); turn++) {
        const part = [...all.part(turn, 1024)];
        expect(part.length).toBeLessThan(3 * 1024);
        seen.push(...part.map(([, value]) => value));
      }
      expect(seen.length).toBe(size);
      expect(new Set(seen).size).toBe(size);
    }
  });

  it('finds one difference within a round, in a large map and in a long byte string', () => {
    const large = map(Array.from({ length: 5000 }, (_, i): [number, number] => [i, i]));
    const differs = (a: unknown, b: unknown, turns: number): number =>
      Array.from({ length: turns }, (_, turn) => valueDigest(a, turn) !== valueDigest(b, turn)).filter(Boolean).length;
    expect(differs(large, large.set(77, 0), 32)).toBe(1);
    const long = new Uint8Array(10_000);
    expect(differs(long, long.with(9_999, 1), 40)).toBe(1);
  });

  it('covers everything at once on request', () => {
    const large = map(Array.from({ length: 5000 }, (_, i): [number, Uint8Array] => [i, new Uint8Array(600)]));
    for (const at of [0, 300, 599])
      expect(valueDigest(large.set(77, new Uint8Array(600).with(at, 1)), everyTurn)).not.toBe(
        valueDigest(large, everyTurn),
      );
  });

  it('is the same for a state that was written as JSON and read again', () => {
    const state = { count: -0, last: undefined, list: [1, { name: 'a', none: undefined }] };
    expect(valueDigest(JSON.parse(JSON.stringify(state)), 0)).toBe(valueDigest(state, 0));
  });

  it('distinguishes similar values', () => {
    const values = [
      ...[null, false, 0, '', '0', 'null', 'false', new Uint8Array(), Uint8Array.of(0), Uint8Array.of(0, 0), [], {}],
      ...[map([]), [0], { 1: 0 }, map([['0', 0]]), map([[0, 0]]), map([['a', 'b']]), map([['b', 'a']])],
      map([
        ['a', 1],
        ['b', 2],
      ]),
      map([
        ['a', 2],
        ['b', 1],
      ]),
      ...[1, -1, 2 ** 40, 2 ** 40 + 1, 0.5],
    ];
    expect(new Set(values.map((value) => valueDigest(value, 0))).size).toBe(values.length);
  });
});
