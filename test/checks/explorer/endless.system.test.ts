/** Models whose code never returns, or returns a promise. Threads load JavaScript: this looks at the built package. */
import { describe, expect, it } from 'vitest';
import type { StateModel } from '../../../src/checks/explorer/index.js';

const built = new URL('../../../dist/src/checks/explorer/index.js', import.meta.url).href;
const { always, explore, exploreInParallel, leadsTo, randomWalks } = (await import(
  built
)) as typeof import('../../../src/checks/explorer/index.js');

interface Counter {
  readonly n: number;
}

const counter = (parts: object): StateModel<Counter, 'up'> => ({
  name: 'counter',
  init: () => [{ n: 0 }],
  actions: () => ['up'],
  next: ({ n }) => (n < 9 ? { n: n + 1 } : undefined),
  properties: [],
  ...parts,
});

const hangsAt3 = ({ n }: Counter): boolean => {
  while (n === 3);
  return true;
};

const next = (s: Counter) => hangsAt3(s) && { n: s.n + 1 };
const options = { stepMsMax: 250 };

describe('a model that never returns', () => {
  it.each([
    ['the action up from the state {n: 3}', { next }],
    ['the property "p" in the state {n: 3}', { properties: [always('p', hangsAt3)] }],
    ['the property "q" in the state {n: 3}', { properties: [leadsTo('q', hangsAt3, () => true)] }],
    ['the initial states of counter', { init: () => [next({ n: 3 })] }],
  ])('is reported with the location: %s', async (place, parts) => {
    const { fault, complete } = await explore(counter(parts), options);
    expect([complete, fault?.kind]).toEqual([false, 'endless']);
    expect(fault?.sentence.replace(/[\d.]+ s$/, '')).toBe(`${place} had not returned after `);
  });

  it('is reported in random walks', async () => {
    await expect(randomWalks(counter({ next }), options)).rejects.toThrow('up from the state {n: 3} had not returned');
  });

  it.each(['isMainThread', '!isMainThread'])('is reported on two threads, when %s', async (where) => {
    // Wide and without an end, so that the other thread gets its share whenever it is ready.
    const code = `import { isMainThread } from 'node:worker_threads';
      export const wide = () => ({
        name: 'wide', properties: [], actions: () => ['up'],
        init: () => Array.from({ length: 4096 }, (_, n) => n),
        next: (n) => { while (${where}); return n + 4096; },
      });`;
    const source = { module: `data:text/javascript,${encodeURIComponent(code)}`, name: 'wide', args: [] };
    const { fault } = await exploreInParallel(source, 2, options);
    expect(fault?.sentence).toMatch(/^the action up from the state \d+ had not returned after [\d.]+ s$/);
  });
});

it.each([
  ['the action up from the state {n: 0} returned a promise', { next: async () => ({ n: 1 }) }],
  ['a step from the state {n: 0} returned a promise', { successors: async () => undefined }],
  [
    'it returned a promise; remove async in the state {n: 0}',
    { properties: [leadsTo('q', () => true, (async () => false) as never)] },
  ],
])('a model that returns a promise is reported with the state: %s', async (words, parts) => {
  expect((await explore(counter(parts))).fault?.sentence).toContain(words);
});
