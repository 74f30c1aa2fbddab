/** How far a node lets its heap grow, and when it returns memory. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { watchHeapGrowth } from '../../src/cli/commands/serve/heap-growth.js';

/** A watched heap. All sizes are in MiB. */
const heapOf = (old: number) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const listeners: (() => void)[] = [];
  const heap = {
    old,
    buffers: 10,
    isBusy: true,
    percent: 0,
    pages: old,
    shrinks: 0,
    trims: 0,
    collect: (): void => {
      for (const listener of listeners) listener();
    },
    /** Returns the growth that V8 would then allow. */
    grow: (objects: number, buffers = 0): number => {
      heap.old += objects;
      heap.buffers += buffers;
      vi.advanceTimersByTime(1000);
      return heap.percent;
    },
  };
  watchHeapGrowth({
    use: () => ({ oldBytes: heap.old * 2 ** 20, bufferBytes: heap.buffers * 2 ** 20 }),
    hasRested: () => !heap.isBusy,
    pageBytes: () => heap.pages * 2 ** 20,
    onCollected: (listener) => void listeners.push(listener),
    beginShrinking: () => void heap.shrinks++,
    setFlag: (flag) => {
      heap.percent = Number(/^--heap-growing-percent=(\d+)$/.exec(flag)?.[1] ?? heap.percent);
    },
    trim: () => void heap.trims++,
  });
  return heap;
};

it.for([
  [32, 40, 0],
  [64, 40, 100],
  [128, 0, 50],
  [1000, 200, 33],
] as const)('%i MiB of live objects and %i more get a growth of %i percent', ([live, more, percent]) => {
  expect(heapOf(live).grow(more, more)).toBe(percent);
});

it('leaves a heap to V8 again once it has become small', () => {
  const heap = heapOf(300);
  expect(heap.grow(10)).toBe(33);
  heap.old = 30;
  heap.collect();
  expect(heap.grow(0)).toBe(0);
});

it.for([
  [32, 400, 0],
  [300, 100, 33],
] as const)('a heap of %i MiB grows by %i percent while large values arrive', ([live, percent, usual]) => {
  const heap = heapOf(live);
  expect(heap.grow(0, 40)).toBe(percent);
  heap.buffers = 10;
  heap.collect();
  expect(heap.grow(0, 1)).toBe(percent);
  expect(heap.grow(20, 20)).toBe(usual);
});

it('shrinks a large heap at rest, and returns freed buffers once after that collection', () => {
  const heap = heapOf(300);
  heap.grow(10);
  expect(heap.shrinks).toBe(0);
  heap.isBusy = false;
  heap.grow(0);
  expect([heap.shrinks, heap.trims]).toEqual([1, 0]);
  heap.collect();
  vi.advanceTimersByTime(100_000);
  expect([heap.shrinks, heap.trims]).toEqual([1, 1]);
});

it('shrinks again only after its pages have grown, and half a minute has passed', () => {
  const heap = heapOf(300);
  heap.isBusy = false;
  heap.grow(0);
  heap.pages = 200;
  heap.grow(0);
  heap.pages = 270;
  vi.advanceTimersByTime(25_000);
  expect(heap.shrinks).toBe(1);
  vi.advanceTimersByTime(5000);
  expect(heap.shrinks).toBe(2);
});

it('leaves a small heap alone at rest', () => {
  const heap = heapOf(80);
  heap.isBusy = false;
  heap.collect();
  heap.grow(0);
  expect([heap.shrinks, heap.trims]).toEqual([0, 0]);
});
