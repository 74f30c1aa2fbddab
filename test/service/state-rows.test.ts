/** The rows in which `ironkeel inspect` exports a service's state. */
import { expect, it } from 'vitest';
import { OrderedMap, PersistentMap } from '../../src/index.js';
import { stateRows } from '../../src/services/state-rows.js';

it('each entry of each map is a row, also inside another entry', () => {
  const history = OrderedMap.of([['1', { sum: 5n, note: undefined }]]);
  const accounts = PersistentMap.of([['ann', { key: Uint8Array.of(1), history, old: [null, history] }]]);
  const state = { accounts, limits: { rate: Number.NaN }, queue: ['x', undefined] };
  const ann = { key: { '#bytes': 'AQ==' }, history: { '#entries': 1 }, old: [null, { '#entries': 1 }] };
  expect([...stateRows(state)]).toStrictEqual([
    { type: 'entry', path: 'accounts', key: 'ann', value: ann },
    { type: 'entry', path: 'accounts.*.history', parents: ['ann'], key: '1', value: { sum: '5' } },
    { type: 'entry', path: 'accounts.*.old.*', parents: ['ann', 1], key: '1', value: { sum: '5' } },
    { type: 'value', path: 'limits.rate', value: { '#number': 'NaN' } },
    { type: 'entry', path: 'queue', key: 0, value: 'x' },
    { type: 'entry', path: 'queue', key: 1, value: null },
  ]);
});

it('a state that is one value or one map has an empty path', () => {
  expect([...stateRows(7), ...stateRows(PersistentMap.of([[3, true]]))]).toStrictEqual([
    { type: 'value', path: '', value: 7 },
    { type: 'entry', path: '', key: 3, value: true },
  ]);
});
