/** The choice of the plants that CI replays. */
import { expect, it } from 'vitest';
import { type Candidate, select, shareOf } from './selection.js';

const candidates = (isChanged: (i: number) => boolean): readonly Candidate[] =>
  Array.from({ length: 100 }, (_, i) => ({ name: `P${i}`, cost: 10, changed: isChanged(i) }));

const names = (some: readonly Candidate[]): readonly string[] => some.map(({ name }) => name).sort();

const commits = Array.from({ length: 600 }, (_, i) => `commit ${i}`);

it('replays every plant as the commits go by, though none changes', () => {
  const all = candidates(() => false);
  const replayed = commits.flatMap((commit) => select(all, shareOf(undefined, commit), commit, 0).rotating);
  expect(new Set(replayed).size).toBe(all.length);
});

it('takes the share from the setting, and refuses a malformed one', () => {
  expect(shareOf('3/7', 'abc')).toEqual({ index: 3, count: 7 });
  for (const bad of ['0/7', '8/7', '3', 'all']) expect(() => shareOf(bad, 'abc')).toThrow(`is "${bad}"`);
});

it('adds the changed plants to the share, each once', () => {
  const all = candidates((i) => i < 3);
  const { rotating, changed, deferred } = select(all, { index: 1, count: 50 }, 'abc', 1000);
  expect([names(rotating), names(changed), deferred]).toEqual([['P0', 'P50'], ['P1', 'P2'], []]);
});

it('defers the changed plants beyond the budget, and other ones for another commit', () => {
  const all = candidates(() => true);
  const at = (commit: string) => select(all, { index: 1, count: 100 }, commit, 200);
  expect([at('abc').changed.length, at('abc').deferred.length]).toEqual([20, 79]);
  expect(at('abc')).toEqual(at('abc'));
  expect(new Set(commits.flatMap((commit) => at(commit).changed)).size).toBe(99);
});
