import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { sumOver } from '../../src/protocol/maps/sum-over.js';

it('depends only on the map, not on earlier calls', async () => {
  const sum = sumOver<number, string>(({ length }) => length);
  const change = fc.tuple(fc.nat(), fc.nat(40), fc.option(fc.string()));
  await fc.assert(
    fc.property(fc.array(change, { size: 'medium' }), (changes) => {
      const maps = [PersistentMap.empty<number, string>()];
      for (const [back, key, value] of changes) {
        const from = maps.at(-1 - (back % Math.min(maps.length, 3))) as PersistentMap<number, string>;
        const map = value === null ? from.delete(key) : from.set(key, value);
        maps.push(map);
        expect(sum(map)).toBe([...map.values()].join('').length);
      }
    }),
  );
});

it('weighs only the entries that differ from the previous map', () => {
  let weighed = 0;
  const sum = sumOver<number, number>((value) => {
    weighed++;
    return value;
  });
  const map = PersistentMap.of(Array.from({ length: 1000 }, (_, i): [number, number] => [i, 1]));
  expect([sum(map), sum(map.set(5, 3)), weighed]).toEqual([1000, 1002, 1002]);
});
