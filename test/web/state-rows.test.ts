/** Large states: a change stays visible, and the rows stay few. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { stateRows, withDifferences } from '../../src/web/trace/state-rows.js';

const numbers = Array.from({ length: 1_000 }, (_, n) => n);

it('a change at the end of a long list or in a large map gets a row of its own', () => {
  const table = PersistentMap.of(numbers.map((n) => [n, n] as const));
  const rows = stateRows({ log: numbers, table }, { log: [...numbers, 7], table: table.set(999, 0) });
  expect(rows.map(({ path, after }) => `${path} ${after}`)).toEqual([
    'log.1000 7',
    'log.… 1000 more entries',
    'table.999 0',
    'table.… 999 more entries',
  ]);
});

it('too many changes of one variable are cut, and hide no other variable', () => {
  const log = [...numbers, ...numbers];
  const rows = stateRows({ log, z: 0 }, { log: log.map((n) => n + 1), z: 1 });
  expect(rows.slice(1_000).map(({ path, change, after }) => [path, change, after])).toEqual([
    ['log.…', 'omitted', '1000 more changed entries are not listed'],
    ['z', 'changed', '1'],
  ]);
});

it.each([
  ['strings', (text: string) => text],
  ['bytes', (text: string) => new TextEncoder().encode(text)],
])('long %s are shown from their first difference', (_, of) => {
  const [row] = stateRows({ v: of(`${'a'.repeat(600)}x`) }, { v: of(`${'a'.repeat(600)}y`) });
  expect([row.before, row.after]).toEqual([/^\(580 equal .*ax"$/, /ay"$/].map((text) => expect.stringMatching(text)));
});

it('an unchanged row is marked if host and protocol disagree inside it', () => {
  const host = { a: { b: 1 }, ab: 1 };
  const rows = withDifferences(stateRows(host, host), host, { a: { b: 2 }, ab: 1 });
  expect(rows.map(({ path, differs }) => [path, differs])).toEqual([
    ['a', true],
    ['ab', undefined],
  ]);
});

it('a step in a large map visits only the changed entries', () => {
  const table = PersistentMap.of(numbers.map((n) => [n, n] as const));
  const visits = vi.spyOn(PersistentMap.prototype, Symbol.iterator);
  onTestFinished(() => visits.mockRestore());
  const rows = stateRows({ table }, { table: table.set(5, 0).set(2000, 1).delete(7) });
  expect(rows.map(({ path, change }) => `${path} ${change}`)).toEqual([
    'table.5 changed',
    'table.7 removed',
    'table.2000 added',
    'table.… same',
  ]);
  expect([rows.at(-1).after, visits.mock.calls.length]).toEqual(['998 more entries', 0]);
});
