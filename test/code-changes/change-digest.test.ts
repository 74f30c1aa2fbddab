import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { changeDigest } from '../../src/node/storage/change-digest.js';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { copied, equalValues } from '../../src/refinement/values/index.js';

const key = fc.constantFrom('a', 'b', 'constructor');
const { value } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    fc.constantFrom(0, 1, '1', 1n, '', null, true, Uint8Array.of(), Uint8Array.of(1)),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.dictionary(key, tie('value'), { maxKeys: 3, noNullPrototype: true }),
    fc.array(fc.tuple(key, tie('value')), { maxLength: 3 }).map((entries) => PersistentMap.of(entries)),
  ),
}));

it('tells successors apart by their values, whatever they share with the earlier state', async () => {
  const picks = fc.array(fc.nat(3), { maxLength: 5 });
  await fc.assert(
    fc.property(fc.array(value, { minLength: 4, maxLength: 4 }), fc.tuple(picks, picks, picks), (parts, lists) => {
      const [before, one, other] = lists.map((list) => list.map((i) => parts[i]));
      expect(changeDigest(copied(before), copied(one))).toBe(changeDigest(before, one));
      expect(changeDigest(before, one) === changeDigest(before, other)).toBe(equalValues(one, other));
      expect(changeDigest(before, copied(before))).toBe(0);
    }),
    { numRuns: 300 },
  );
});

it('reads only the changed entries of a map and of a queue', () => {
  let reads = 0;
  const queue = Array.from({ length: 1000 }, (_, id) => ({
    get id() {
      reads++;
      return id;
    },
  }));
  const map = OrderedMap.of(queue.map((item, i) => [`${i}`, item] as const));
  changeDigest({ map, queue }, { map: map.set('5', { id: -1 }), queue: [...queue.slice(1), { id: -1 }] });
  expect(reads).toBeLessThan(20);
});

it('keeps the values that data directories hold', () => {
  const before = { map: PersistentMap.of([[1, 'é']]), list: [1, 2, 3], gone: 1n };
  const after = { map: before.map.delete(1).set(2, 'x'), list: [2, 3, 0.5, null], bytes: Uint8Array.of(7) };
  expect([changeDigest(undefined, before), changeDigest(before, after)]).toMatchInlineSnapshot(`
    [
      66514048,
      1201322116,
    ]
  `);
});
