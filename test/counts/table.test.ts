/** A row fails beyond its tolerance, and names the functions that moved. */
import { expect, it } from 'vitest';
import { differences, type Figure } from './table.js';

const calls = (parts: Record<string, number>, rest = 0): Figure => ({
  row: 'explore',
  unit: 'calls',
  value: Object.values(parts).reduce((sum, count) => sum + count, rest),
  parts,
});

const bytes = (value: number): Figure => ({ row: 'keys', unit: 'bytes', value, parts: {} });

const recorded = [calls({ 'a.js f': 6_000, 'b.js g': 3_000 }, 1_000), bytes(1_000)];

it('accepts 3% of calls and 10% of bytes, in both directions', () => {
  expect(differences(recorded, [calls({}, 10_300), bytes(900)])).toEqual([]);
  expect(differences(recorded, [calls({}, 9_700), bytes(1_100)])).toEqual([]);
});

it('names the functions that grew, also those that were too small to be recorded', () => {
  const now = calls({ 'a.js f': 6_100, 'b.js g': 2_990, 'c.js h': 400, 'd.js small': 20 }, 800);
  expect(differences(recorded, [now, bytes(1_101)])).toEqual([
    'explore: 10,310 calls, from 10,000 (+3.1%)\n    c.js h: 400, from at most 30\n    a.js f: 6,100, from 6,000',
    'keys: 1,101 bytes, from 1,000 (+10.1%)',
  ]);
});

it('fails a row that fell, a new row and a missing row', () => {
  expect(differences(recorded, [calls({ 'a.js f': 6_000 }, 1_000), { ...bytes(5), row: 'new' }])).toEqual([
    'explore: 7,000 calls, from 10,000 (-30.0%)\n    b.js g: 0, from 3,000',
    'new: 5 bytes, and the table has no such row',
    'keys: not measured',
  ]);
});
