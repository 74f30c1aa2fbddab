/** A gateway's calls wait for each other only under load, and only briefly. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { gather } from '../../src/client/gather.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const gathering = () => {
  const flushes: { size: number; answered: () => void }[] = [];
  const add = gather((items, answered) => flushes.push({ size: items.length, answered }));
  const turn = (calls: number): number[] => {
    for (let i = 0; i < calls; i++) add(i);
    vi.advanceTimersByTime(0);
    return flushes.map(({ size }) => size);
  };
  return { flushes, turn };
};

it('a few concurrent calls leave in their own turn', () => {
  const { turn } = gathering();
  for (let i = 0; i < 3; i++) turn(1);
  expect(turn(1)).toEqual([1, 1, 1, 1]);
});

it('under load, calls wait until they match those in flight', () => {
  const { turn } = gathering();
  turn(32);
  expect(turn(10)).toEqual([32]);
  expect(turn(20)).toEqual([32, 30]);
});

it('waiting calls leave once the earlier ones are answered', () => {
  const { flushes, turn } = gathering();
  turn(32);
  turn(1);
  flushes[0].answered();
  expect(turn(0)).toEqual([32, 1]);
});

it('a lost request holds up other calls for 2 ms', () => {
  const { turn } = gathering();
  turn(32);
  turn(1);
  vi.advanceTimersByTime(1);
  expect(turn(0)).toEqual([32]);
  vi.advanceTimersByTime(2);
  expect(turn(0)).toEqual([32, 1]);
});
