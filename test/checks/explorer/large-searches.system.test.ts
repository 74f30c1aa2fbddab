/** Searches that outgrow the heap or the first state table. */
import { expect, it } from 'vitest';

// Worker threads load JavaScript.
const { exploreInParallel } = (await import(
  new URL('../../../dist/src/checks/explorer/parallel.js', import.meta.url).href
)) as typeof import('../../../src/checks/explorer/parallel.js');

const sourceOf = (code: string): Parameters<typeof exploreInParallel>[0] => ({
  module: `data:text/javascript,${encodeURIComponent(code)}`,
  name: 'model',
  args: [],
});

it('checks every initial state on several threads, even if the table must grow for them', async () => {
  const source = sourceOf(`export const model = () => ({
    name: 'wide', init: () => new Uint8Array(2 ** 20 + 1).keys(), successors: () => {},
    properties: [{ kind: 'always', name: 'small', holds: (n) => n < 2 ** 20 }] });`);
  expect((await exploreInParallel(source, 2)).found).toMatchObject([{ rule: 'small' }]);
});

it('computes dropped states again, with the identities of their parts', async () => {
  const source = sourceOf(`const open = {};
  export const model = () => ({
    name: 'tree', init: () => [{ n: 1, phase: open }], actions: () => [0, 1], properties: [],
    next: (s, bit) => (s.phase === open && s.n < 4096 ? { ...s, n: 2 * s.n + bit } : undefined) });`);
  expect(await exploreInParallel(source, 1, { queuedInHeapMax: 5 })).toMatchObject({ complete: true, distinct: 8_191 });
});
