import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { SequenceMap } from '../../src/protocol/maps/sequence-map.js';
import { keptBytes } from '../kept-bytes.js';

type Version = readonly [map: SequenceMap<number>, model: ReadonlyMap<number, number>];

/** Versions of which each is made from any earlier one: appended to, and then dropped from. */
const families = fc
  .tuple(
    fc.constantFrom(0, 127, 128, 300, 2 ** 40 - 3),
    fc.array(fc.tuple(fc.nat(), fc.oneof(fc.nat(3), fc.nat(300)), fc.oneof(fc.nat(1), fc.nat(300))), { maxLength: 8 }),
  )
  .map(([first, moves]) => {
    const versions: Version[] = [[SequenceMap.of(first), new Map()]];
    let value = 0;
    for (const [from, appends, drops] of moves) {
      const [before, was] = versions[from % versions.length] as Version;
      const added = Array.from({ length: appends }, (_, i) => [before.next + i, value++] as const);
      const grown = added.reduce((map, [, one]) => map.appended(one), before);
      const count = Math.min(drops, grown.size);
      versions.push([count === 0 ? grown : grown.dropped(count), new Map([...was, ...added].slice(count))]);
    }
    return versions;
  });

const ascending = (keys: Iterable<number>): number[] => [...keys].sort((a, b) => a - b);

describe('a sequence map', () => {
  test('is not changed by maps derived from it or from its siblings', async () => {
    await fc.assert(
      fc.property(families, (versions) => {
        for (const [map, model] of versions) {
          expect([...map].join()).toBe([...model].join());
          expect(map.size).toBe(model.size);
          for (const key of [map.first - 1, map.first + 0.5, map.next]) expect(map.has(key)).toBe(false);
        }
      }),
    );
  });

  test('reports each differing key once, even against another kind of map', async () => {
    await fc.assert(
      fc.property(families, (versions) => {
        for (const [a, ofA] of versions) {
          for (const [b, ofB] of versions) {
            const keys = ascending(new Set([...ofA.keys(), ...ofB.keys()]));
            const differing = keys.filter((key) => ofA.get(key) !== ofB.get(key)).join();
            expect(ascending(a.diff(b)).join()).toBe(differing);
            expect(ascending(a.diff(PersistentMap.of(ofB))).join()).toBe(differing);
          }
        }
      }),
    );
  });

  test('keeps nothing alive that it has dropped', () => {
    const valueBytes = 1 << 20;
    const before = keptBytes();
    const rest = (() => {
      const values = Array.from({ length: 50 }, () => new Uint8Array(valueBytes));
      return SequenceMap.of(0, values).dropped(49);
    })();
    expect(keptBytes() - before).toBeLessThan(5 * valueBytes);
    expect(rest.get(49)).toHaveLength(valueBytes);
  });

  test('supports positions up to the last safe integer', () => {
    for (let first = 2 ** 53 - 200; first < 2 ** 53 - 2; first++)
      expect([...SequenceMap.of(first, ['a', 'b']).dropped(1)]).toEqual([[first + 1, 'b']]);
  });

  test('refuses an undefined value, and drops no absent item', () => {
    expect(() => SequenceMap.of(7, [1]).dropped(2)).toThrow('cannot drop 2 of 1 values');
    expect(() => SequenceMap.of(7, [undefined])).toThrow('the value at 7 is undefined');
  });
});
