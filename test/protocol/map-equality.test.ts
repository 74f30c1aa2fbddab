/** Maps in the deep comparisons of unit tests. */
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, it } from 'vitest';
import { OrderedMap, PersistentMap, SequenceMap } from '../../src/protocol/index.js';

const expectEquality = (a: unknown, b: unknown, isEqual: boolean): void => {
  expect(isDeepStrictEqual({ map: a }, { map: b })).toBe(isEqual);
  for (const matcher of ['toEqual', 'toStrictEqual'] as const)
    (isEqual ? expect({ map: a }) : expect({ map: a }).not)[matcher]({ map: b });
};

type Entry = readonly [string, { readonly n: number }];
type EitherMap = OrderedMap<Entry[1]> | PersistentMap<string, Entry[1]>;

const entries = (count: number): Entry[] => Array.from({ length: count }, (_, n) => [`key${n}`, { n }]);

describe.each<[string, (entries: Entry[]) => EitherMap]>([
  ['OrderedMap', OrderedMap.of],
  ['PersistentMap', PersistentMap.of],
])('%s', (_, of) => {
  it.each([0, 1, 32, 33, 200])('equals a map of the same %i entries with another history', (size) => {
    let map = of([]);
    for (const [key, value] of entries(size + 50).reverse()) map = map.set(key, value);
    for (const [key] of entries(size + 50).slice(size)) map = map.delete(key);
    expectEquality(map, of(entries(size)), true);
  });

  it('differs from a map with another value, key or size', () => {
    const map = of(entries(100));
    const smaller = map.delete('key7');
    for (const other of [map.set('key7', { n: 8 }), smaller.set('other', { n: 7 }), smaller])
      expectEquality(map, other, false);
  });
});

it('compares a PersistentMap with deferred writes by its entries', () => {
  for (const value of [1, 2])
    expectEquality(PersistentMap.empty().put('a', 0).put('a', value), PersistentMap.of([['a', 1]]), value === 1);
});

it('compares a SequenceMap by its entries', () => {
  const first = SequenceMap.of(1, ['a']);
  for (const value of ['b', 'c']) expectEquality(first.appended(value), SequenceMap.of(1, ['a', 'b']), value === 'b');
});
