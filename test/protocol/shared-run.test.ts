import { expect, test } from 'vitest';
import { searchable, sharedRun } from '../../src/protocol/values/shared-run.js';

const records = (): object[] => Array.from({ length: 600 }, (_, id) => ({ id }));

test('a run of frozen arrays ends at the first item that differs', () => {
  const before = Object.freeze(records());
  const after = Object.freeze(before.with(300, { id: 300 }));
  expect([0, 300, 301].map((i) => sharedRun(before, i, after, i))).toEqual([300, 0, 299]);
});

test('only an array that cannot change is searched in a copy', () => {
  const items = records();
  expect(searchable(items)).toBe(items);
  const copy = searchable(Object.freeze(items));
  expect([Object.isFrozen(copy), searchable(items) === copy, copy]).toEqual([false, true, items]);
});
