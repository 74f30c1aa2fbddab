import { expect, it } from 'vitest';
import { comparisonTable, type Row, withPart } from '../../bench/report/table.js';

const pair = (ours: number, peer: number, cpuMicros?: number) => ({
  ours: { value: ours, cpuMicros },
  peer: { value: peer },
});

it('takes the median of the ratios', () => {
  const rate: Row = { title: 'Writes', peer: 'etcd', unit: '/s' };
  const time: Row = { title: 'Restart', peer: 'Redis', unit: 's' };
  const pairs = [pair(2000, 1000, 1500), pair(3000, 3000, 900), pair(12_345, 2000, 2500)];
  expect(
    comparisonTable(new Map([rate, time].map((row) => [row, pairs])))
      .split('\n')
      .slice(2),
  ).toEqual([
    '| Writes | 3,000/s (1.5 ms) | etcd: 2,000/s | 2 (1–6.17) |',
    '| Restart | 3,000 s (1.5 ms) | Redis: 2,000 s | 2 (1–6.17) |',
  ]);
});

it('replaces only the marked part of a page, and refuses a page without the marks', () => {
  const pageWith = (text: string) => `before\n<!-- bench:report growth -->\n${text}\n<!-- end of growth -->\nafter\n`;
  expect(withPart(pageWith('old'), 'growth', 'new $&')).toBe(pageWith('new $&'));
  expect(() => withPart(pageWith('old'), 'comparisons', 'new')).toThrow('<!-- bench:report comparisons -->');
});
