/** Parts to build models from: multisets, the network that is one, and symmetry sets. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  multisetOf,
  networkActions,
  networkAfter,
  symmetrySets,
  withItems,
  withoutItem,
} from '../../../src/checks/explorer/index.js';
import { OrderedMap } from '../../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { equalValues } from '../../../src/refinement/values/index.js';

describe('a multiset', () => {
  it('is the same value in whatever order it was filled', async () => {
    const item = fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.uint8Array(), fc.constantFrom(1, '1', 1n, null, 'null'));
    await fc.assert(
      fc.property(fc.array(item), (items) =>
        equalValues(multisetOf(items), withItems(multisetOf(), ...items.toReversed())),
      ),
    );
  });

  it('removes one of several equal items, and no absent item', () => {
    const twice = multisetOf([
      { a: 1, b: 2 },
      { a: 1, b: 2 },
    ]);
    expect(withoutItem(twice, { b: 2, a: 1 })).toEqual(multisetOf([{ a: 1, b: 2 }]));
    expect(withoutItem(twice, { a: 2, b: 1 })).toBe(twice);
  });

  it('as a network has one action for each message and fault, and keeps a duplicated message', () => {
    const network = multisetOf(['y', 'x', 'y']);
    expect(networkActions(network).map(({ message }) => message)).toEqual(['x', 'y']);
    const after = networkActions(network, ['lose', 'repeat']).map((action) => networkAfter(network, action));
    expect(after.map(({ multiset }) => multiset.join(''))).toEqual(['yy', 'yy', 'xyy', 'xy', 'xy', 'xyy']);
  });
});

describe('symmetry sets', () => {
  const canonical = symmetrySets(['a', 'b'], ['x', 'y']);
  const areOne = (s: unknown, t: unknown): boolean => equalValues(canonical(s), canonical(t));

  it('permute names in values, keys, maps and multisets', () => {
    const state = (p: string, q: string, v: string) => ({
      votes: { [p]: v, [q]: null },
      maps: [PersistentMap.of([[p, v]]), OrderedMap.of([[q, v]])],
      network: multisetOf([p, q, q]),
    });
    expect(areOne(state('a', 'b', 'x'), state('b', 'a', 'y'))).toBe(true);
    expect(areOne(state('a', 'b', 'x'), state('b', 'a', 'x'))).toBe(true);
  });

  it('distinguish values that no permutation within the sets makes equal', () => {
    expect(areOne(['a', 'x'], ['x', 'a'])).toBe(false);
    expect(areOne(['a', 'a', 'b'], ['a', 'b', 'a'])).toBe(false);
  });

  it('refuse a name that is given twice', () => {
    expect(() => symmetrySets(['a', 'b'], ['b'])).toThrow('"b" appears twice');
  });
});
