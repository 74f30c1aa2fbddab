/** A monitor's sequences behave like arrays that are copied for each change, although their versions share a tree. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { Random } from '../../../src/platform/random.js';
import { Sequence } from '../../../src/refinement/monitor/sequence.js';
import { same, Table, withTables } from '../../../src/refinement/monitor/table.js';

const count = (length: number, from = 0): number[] => Array.from({ length }, (_, i) => from + i);

it.each([0, 30, 1020, 32_760])('no change of a version with %i items affects another version', (length) => {
  const random = new Random(length);
  const versions: (readonly [Sequence, readonly number[]])[] = [[Sequence.of(count(length)), count(length)]];
  for (let step = 1; step <= (length > 2000 ? 40 : 400); step++) {
    const [sequence, items] = random.pick(versions);
    const added = count(random.pick([1, 1, 2, 40]), step * 100_000);
    const first = random.int(1, Math.min(items.length, 70));
    const last = items.length - random.int(0, Math.min(items.length, 70));
    if (items.length === 0 || random.chance(0.5)) versions.push([sequence.concat(added), [...items, ...added]]);
    else if (step % 2 === 0) versions.push([sequence.slice(first, last), items.slice(first - 1, last)]);
    else versions.push([sequence.with(last || 1, -step), items.with((last || 1) - 1, -step)]);
  }
  for (const [sequence, items] of versions) expect(sequence.toArray().join()).toBe(items.join());
});

it('an append copies no more than one path, even after an append that was discarded', () => {
  const log = Sequence.of(count(40_000));
  const slice = vi.spyOn(Array.prototype, 'slice');
  onTestFinished(() => slice.mockRestore());
  log.append('discarded');
  const copiesOfFirst = slice.mock.calls.length;
  const longer = log.append('kept');
  const copied = slice.mock.results.flatMap(({ value }) => value).length;
  expect([copiesOfFirst, longer.get(40_001), copied <= 4 * 32]).toEqual([0, 'kept', true]);
});

it('a sequence and the function with its items are one value, also in a set and as an argument', () => {
  const forms = [
    Sequence.of([7, 'b']),
    withTables(
      new Map<number, unknown>([
        [2, 'b'],
        [1, 7],
      ]),
      [],
    ),
  ];
  expect(new Set(forms.map(Table.fieldOf)).size).toBe(1);
  for (const [one, other] of [forms, forms.toReversed()]) {
    expect(same(one, other)).toBe(true);
    expect(new Table([], [one, other, Sequence.of([]), {}]).size).toBe(2);
    expect(new Table(['length'], [{ length: 2 }, one]).has(other)).toBe(true);
  }
  for (const other of [[7, 'b'], new Table([], [7, 'b']), { '#1': 7, '#3': 'b' }, Sequence.of(['b', 7])])
    expect(same(forms[0], other)).toBe(false);
});
