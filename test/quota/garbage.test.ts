/** When a node collects garbage by itself. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { collectGarbageNear } from '../../src/cli/commands/serve/garbage.js';

/** The collections in the ten seconds after memory that stays in use has grown by these steps, of a limit of 1,000. */
const collectionsAfter = (residentBytes: number, steps: readonly number[]): number => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let bytes = 100;
  const collect = vi.fn();
  collectGarbageNear(1000, { allocatedBytes: () => bytes, residentBytes: () => residentBytes, collect });
  for (const step of steps) {
    bytes += step;
    vi.advanceTimersByTime(100);
  }
  vi.advanceTimersByTime(10_000);
  return collect.mock.calls.length;
};

it('leaves collections to V8 far from the limit', () => expect(collectionsAfter(500, [200])).toBe(0));

it('collects once after gradual growth near the limit', () => expect(collectionsAfter(800, [50, 50])).toBe(1));

it('collects sooner as the room shrinks, unless the process is already above the limit', () =>
  expect([750, 880, 990, 1100].map((resident) => collectionsAfter(resident, [25, 25]))).toEqual([0, 1, 2, 0]));

it('collects twice more after a burst, whose buffers die later', () => expect(collectionsAfter(800, [200])).toBe(3));
