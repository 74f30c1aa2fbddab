/** The ordered map that host and judge share, and the bulk construction that restores it. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { OrderedMap } from '../../src/protocol/maps/ordered-map.js';
import { SharedOrderedMap } from '../../src/protocol/maps/shared-ordered-map.js';
import { ComponentComparison } from '../../src/refinement/host/component-comparison.js';
import { copied } from '../../src/refinement/values/index.js';
import { E } from '../../src/spec/prelude.js';

type Numbers = OrderedMap<number>;

const operations: readonly ((map: Numbers, key: string, n: number) => Numbers)[] = [
  (map, key, n) => map.set(key, n),
  (map, key, n) => map.set(key, map.get('a') ?? n),
  (map, key) => map.set(key, map.rank(key)),
  (map, key) => map.delete(key),
  (map, key, n) => map.update(key, (value) => value ?? n),
  (map, key, n) => map.withMutations((draft) => draft.set(key, n)),
];

it('behaves as an OrderedMap, and adopts exactly the maps that are equal', async () => {
  const script = fc.array(fc.tuple(fc.constantFrom(...operations), fc.constantFrom('a', 'b'), fc.nat(1)), {
    maxLength: 3,
  });
  const property = fc.property(script, script, script, (common, own, theirs) => {
    const run = <M extends Numbers>(start: M, steps: typeof common): M =>
      steps.reduce((map, [operation, key, n]) => operation(map, key, n) as M, start);
    const [start, model] = [run(new SharedOrderedMap<number>(), common), run(OrderedMap.empty<number>(), common)];
    const [a, b, modelA, modelB] = [run(start, own), run(start, theirs), run(model, own), run(model, theirs)];
    const isEqual = modelA.equals(modelB, Object.is);
    expect([a.adoptIfEqual(b, Object.is), a.isSharedWith(b)]).toEqual([isEqual, isEqual]);
    expect([[...a], modelB.diff(b), start.diff(model)]).toEqual([[...modelA], [], []]);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

it('builds the same tree from single writes, from many deferred writes and in bulk', () => {
  const entries = Array.from({ length: 1500 }, (_, n): [string, number] => [`${(n * 7919) % 1100 || ''}`, n]);
  const filled = (start: Numbers): Numbers => entries.reduce((map, [key, n]) => map.set(key, n), start);
  const model = filled(OrderedMap.empty());
  expect(OrderedMap.of(entries)).toEqual(model);
  expect(OrderedMap.of(model)).toEqual(model);
  expect(filled(new SharedOrderedMap())).toEqual(new SharedOrderedMap(model));
});

it.each([true, false])('shares the values of a restored host only if the judge asks for it (%s)', (shares) => {
  const state = new SharedOrderedMap<{ value: Uint8Array }>().set('k', { value: Uint8Array.of(1) });
  const host = copied(state) as typeof state;
  const same = (map: unknown): unknown => map;
  const comparison = new ComponentComparison([{ kind: 'persistent', name: 'app', host: same, protocol: same }], shares);
  expect(E.isRight(comparison.full(host, state))).toBe(true);
  expect(host.get('k')?.value === state.get('k')?.value).toBe(shares);
});

it('each version finds exactly its own writes in a long list of deferred ones', () => {
  const versions = [new SharedOrderedMap<number>()];
  for (let i = 0; i < 100; i++) versions.push((versions[i] as SharedOrderedMap<number>).set(`k${i}`, i));
  for (const count of [40, 20, 100, 70]) {
    const map = versions[count]?.set('branch', count);
    expect(versions.map((_, i) => map?.get(`k${i}`))).toEqual(versions.map((_, i) => (i < count ? i : undefined)));
    expect([map?.get('branch'), versions[count]?.get('branch')]).toEqual([count, undefined]);
  }
});
