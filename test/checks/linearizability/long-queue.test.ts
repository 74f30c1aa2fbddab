/** The fast path for queues has no limit on the length of a history. */
import { expect, it } from 'vitest';
import { guessQueue } from '../../../src/checks/linearizability/models/queue-order.js';

const values = 20_000;

/** Neighboring operations overlap, and all enqueues precede the dequeues. */
const history = (dequeued: (index: number) => number) =>
  Array.from({ length: 2 * values }, (_, i) => ({
    op: i < values ? { op: 'enqueue', args: [i] } : { op: 'dequeue', args: [] },
    call: 2 * i,
    answer: { time: 2 * i + 3, output: i < values ? null : dequeued(i - values) },
  }));

it('orders a long history', () => {
  expect(guessQueue(history((i) => i ^ 1)).order).toHaveLength(2 * values);
});

it('finds the two values that overtake each other in a long history', () => {
  const swapped = { 15000: 15_010, 15010: 15_000 };
  expect(guessQueue(history((i) => swapped[i] ?? i)).core).toHaveLength(4);
});
