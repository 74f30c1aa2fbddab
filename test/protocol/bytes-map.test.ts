/** A `BytesMap` behaves as a `PersistentMap` of bytes, and shares memory only with an equal map. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { BytesMap, stringBytesMax } from '../../src/protocol/maps/bytes-map.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { everyTurn, valueDigest } from '../../src/protocol/maps/value-digest.js';
import { ComponentComparison } from '../../src/refinement/host/component-comparison.js';
import { copied } from '../../src/refinement/values/copy.js';
import { equalChanges, equalValues } from '../../src/refinement/values/index.js';
import { holds } from '../../src/spec/check.js';
import { E } from '../../src/spec/prelude.js';

type Values = PersistentMap<string, Uint8Array>;

const bytes = (length: number, first = 0): Uint8Array => Uint8Array.from({ length }, (_, i) => first + 3 * i);

const write = fc.record({
  how: fc.constantFrom('set', 'put', 'put', 'delete', 'draft'),
  key: fc.constantFrom('a', 'b', 'ÿ', ''),
  length: fc.constantFrom(0, 7, stringBytesMax, stringBytesMax + 1),
  first: fc.constantFrom(0, 255),
});
type Write = typeof write extends fc.Arbitrary<infer W> ? W : never;

const written = (map: Values, { how, key, length, first }: Write): Values =>
  how === 'draft'
    ? map.withMutations((draft) => draft.set(key, bytes(length, first)))
    : map[how](key, bytes(length, first));

const filled = (count: number): BytesMap =>
  Array.from({ length: count }).reduce<BytesMap>((map, _, i) => map.put(`k${i}`, bytes(i % 300, i)), new BytesMap());

it('is read, compared and digested like an ordinary map', () => {
  const map = filled(1100);
  const plain = PersistentMap.of(Array.from({ length: 1100 }, (_, i) => [`k${i}`, bytes(i % 300, i)]));
  const readings = (m: Values): unknown => [
    [m.size, m.has('k0'), m.has('x'), m.get('k0'), m.get('x'), [...m], [...m.keys()], [...m.values()]],
    [[...(m.entriesAfter('k9') ?? [])], m.entriesAfter('x'), [...m.part(3, 50)], [...m.partFrom(0, 50).entries]],
    [PersistentMap.mapValues(m, ({ length }) => length), [everyTurn, 0, 1].map((turn) => valueDigest(m, turn))],
  ];
  expect(equalValues(readings(map), readings(plain))).toBe(true);
  expect([equalValues(map, plain), equalValues(plain, map)]).toEqual([true, true]);
});

it('knows the length of each value during a series of puts, also after another map has branched off', () => {
  const map = filled(1500);
  const branch = map.put('k1400', bytes(1)).put('x', bytes(2));
  for (let i = 0; i < 1500; i++) expect(BytesMap.sizeAt(map, `k${i}`)?.length).toBe(i % 300);
  expect([BytesMap.sizeAt(map, 'x'), BytesMap.sizeAt(branch, 'k1400')?.length]).toEqual([undefined, 1]);
});

it('adopts another map exactly if their entries are equal', async () => {
  const writes = fc.array(write, { maxLength: 2 });
  const verdicts = new Set<boolean>();
  const property = fc.property(fc.array(write), writes, writes, writes, (first, ours, theirs, last) => {
    const versionsOf = (empty: Values) => {
      const base = first.reduce(written, empty);
      return [base, [...ours, ...last].reduce(written, base), [...theirs, ...last].reduce(written, base)] as const;
    };
    const [plainBase, plainA, plainB] = versionsOf(PersistentMap.empty());
    const [base, a, b] = versionsOf(new BytesMap()) as readonly [BytesMap, BytesMap, BytesMap];
    const isEqual = equalValues(plainA, plainB);
    verdicts.add(isEqual);
    expect([
      a.adoptIfEqual(b),
      a.isSharedWith(b),
      equalChanges(base, a, base, b),
      equalChanges(plainBase, plainA, base, b),
      equalChanges(base, a, plainBase, plainB),
    ]).toEqual(Array(5).fill(isEqual));
    expect(equalValues([a, b], [plainA, plainB])).toBe(true);
  });
  await fc.assert(property, { seed: 1, numRuns: 400 });
  expect(verdicts.size).toBe(2);
});

it.each([1, stringBytesMax + 1])('gives its readers copies of a value of %i bytes', (length) => {
  const map = BytesMap.borrowed(new BytesMap().set('k', bytes(length))).delete('absent');
  map.get('k')?.fill(9);
  for (const value of map.values()) value.fill(9);
  for (const [, value] of [...map, ...map.part(0, 8), ...map.partFrom(0, 8).entries]) value.fill(9);
  map.withMutations((draft) => [draft.get('k'), draft.entries()[0]?.[1]].map((value) => value?.fill(9)));
  expect(map.get('k')).toEqual(bytes(length));
});

it.each([false, true])('is shared by a comparison only on request (%s), which still finds a swapped map', (shares) => {
  type State = { values: BytesMap };
  const state: State = { values: filled(100) };
  const host = copied(state) as State;
  const comparison = new ComponentComparison<State, State>(
    [{ kind: 'persistent', name: 'app', host: (h) => h, protocol: (s) => s }],
    shares,
  );
  const failsInRound = (): boolean =>
    Array.from({ length: 60 }, () => comparison.changed(host, [], state, state)).some(E.isLeft);
  expect(comparison.full(host, state)).toEqual(holds);
  expect([failsInRound(), host.values.isSharedWith(state.values)]).toEqual([false, shares]);
  host.values = host.values.set('k5', bytes(1));
  expect(failsInRound()).toBe(true);
});
