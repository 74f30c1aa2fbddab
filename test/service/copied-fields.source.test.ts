import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { servicePhase } from '../../src/cli/commands/check/service-phase.js';
import { PersistentMap, S, service } from '../../src/index.js';
import * as limits from '../../src/refinement/ends-within.js';
import { definitionOf } from '../../src/services/definition.js';

// The search gives up after some seconds, which a busy machine must not decide.
const { endsWithin } = limits;
beforeEach(() => {
  vi.spyOn(limits, 'endsWithin').mockImplementation((_, work) => endsWithin(Infinity, work));
});
afterEach(() => void vi.restoreAllMocks());

const id = S.text(16);

const warningsOf = (init: unknown, apply: (state, args) => unknown): readonly string[] | undefined => {
  const api = service({ name: 'shop', init, requests: { add: { args: { shelf: S.int(1, 2), id }, apply } } });
  return servicePhase(definitionOf(api), 'check', 1, 0).warnings;
};

test.for([
  ['array state.items', { items: [] }, ({ items }, { id }) => [{ items: [...items, id] }, 'ok']],
  ['object state.byId', { byId: {} }, ({ byId }, { id }) => [{ byId: { ...byId, [`#${id}`]: 1 } }, 'ok']],
  [
    'array state.get(...)',
    PersistentMap.empty(),
    (map, { shelf, id }) => [map.set(shelf, [...(map.get(shelf) ?? []), id]), 'ok'],
  ],
  ['array state', Array(2000).fill(''), (slots, { shelf, id }) => [slots.with(shelf, id), 'ok']],
] as const)('check names the large %s that a request copies', ([field, init, apply]) => {
  expect(warningsOf(init, apply)).toEqual([expect.stringContaining(`"add" copies the ${field}, which can have more`)]);
  expect(limits.endsWithin).toHaveBeenCalledWith(5000, expect.any(Function));
});

test.for([
  ['a map', PersistentMap.empty(), (map, { id }) => [map.set(id, 1), 'ok']],
  ['a bounded array', [], (items, { id }) => [[...items, id].slice(-100), 'ok']],
  ['a large array that stays', { table: Array(2000).fill(0), id: '' }, (state, { id }) => [{ ...state, id }, 'ok']],
] as const)('check does not warn of %s', ([, init, apply]) => {
  expect(warningsOf(init, apply)).toEqual([]);
});
