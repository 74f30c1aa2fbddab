/** Rolling slices of a persistent value that is no flat map, as the states of applications are. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { ComponentComparison } from '../../src/refinement/host/component-comparison.js';
import { equalValues } from '../../src/refinement/values/index.js';
import { differenceAtPlace, isSmall, placesIn } from '../../src/refinement/values/places.js';
import { codeOf } from './tally.js';

const size = 2000;

const mapOf = <V>(values: readonly V[]) => PersistentMap.of(values.map((value, i): [number, V] => [i, value]));

const shapes: Readonly<Record<string, (entries: readonly unknown[]) => unknown>> = {
  'a map': mapOf,
  'a map in an object': (entries) => ({ count: 1, values: mapOf(entries) }),
  'a map in a map': (entries) => mapOf([mapOf(entries), 1]),
  'an array in an array': (entries) => [1, entries],
  'many small maps': (entries) => ({ all: mapOf(entries.map((entry) => mapOf([entry]))) }),
};

describe.each(Object.entries(shapes))('the slices of %s', (_, shape) => {
  const pair = () => {
    const looks = { count: 0 };
    const numbers = Array.from({ length: size }, () => 0);
    const counted = (_: unknown, i: number) => ({
      get n() {
        looks.count++;
        return numbers[i];
      },
    });
    const [host, state] = [shape(numbers.map(counted)), shape(numbers.map((n) => ({ n })))];
    const same = (value: unknown): unknown => value;
    const comparison = new ComponentComparison([{ kind: 'persistent', name: 'app', host: same, protocol: same }]);
    comparison.full(host, state);
    return { looks, numbers, step: () => codeOf(comparison.changed(host, [], state, state)) };
  };

  it('look at a few entries in each step, and at all in a round', () => {
    const { looks, step } = pair();
    const counts = Array.from({ length: size / 4 + 3 }, () => {
      looks.count = 0;
      expect(step()).toBeUndefined();
      return looks.count;
    });
    expect(Math.max(...counts)).toBeLessThanOrEqual(4);
    expect(counts.reduce((sum, count) => sum + count)).toBeGreaterThanOrEqual(size);
  });

  it.each([0, 777, size - 1])('find that entry %i was written in place', (i) => {
    const { numbers, step } = pair();
    numbers[i] = 1;
    expect(Array.from({ length: size / 4 + 3 }, step)).toContain('STATE_MISMATCH');
  });
});

it('unequal values differ at one of their positions', async () => {
  const filler = Array.from({ length: 70 }, (_, i) => i);
  const { value } = fc.letrec<{ value: unknown }>((self) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(0, 1, null),
      fc.array(self('value'), { maxLength: 2 }).map((some) => [...filler, ...some]),
      fc.array(self('value'), { maxLength: 2 }).map((some) => mapOf([...filler, ...some])),
      fc.dictionary(fc.constantFrom('a', 'b'), self('value'), { maxKeys: 2 }),
    ),
  }));
  await fc.assert(
    fc.property(value, value, (a, b) => {
      const differs = [[], ...placesIn(a)].some((place) => differenceAtPlace(a, b, place) !== undefined);
      expect(differs).toBe(!equalValues(a, b));
    }),
    { numRuns: 500 },
  );
});

it.each<[string, unknown, unknown]>([
  ['long byte strings', [new Uint8Array(100_000)], [new Uint8Array(100_000).fill(1, 99_999)]],
  ['long strings', { a: 'a'.repeat(100_000) }, { a: 'b'.repeat(100_000) }],
  ['fields without a value', { a: Array(100).fill(0), x: undefined }, { a: Array(100).fill(0), y: 5 }],
])('values with %s are not small, and their differences are found', (_, a, b) => {
  expect(isSmall(a)).toBe(false);
  expect([[], ...placesIn(a)].some((place) => differenceAtPlace(a, b, place) !== undefined)).toBe(true);
});
