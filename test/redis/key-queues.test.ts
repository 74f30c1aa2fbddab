/** Connections take turns on contended keys. */
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { KeyQueue } from '../../src/redis/key-queues.js';

/** Queues one connection per string, on the keys that its letters name. */
const queued = (...wanted: readonly string[]) => {
  const turns = new Map<string, Promise<boolean>>();
  const entered: number[] = [];
  const queues = wanted.map((letters, i) => {
    const queue = new KeyQueue(turns);
    void queue.enter([...letters].map((letter) => Buffer.from(letter))).then(() => entered.push(i));
    return queue;
  });
  const afterLeaving = async (i?: number, storeFailed = false): Promise<readonly number[]> => {
    if (i !== undefined) queues[i]?.leave(storeFailed);
    await setImmediate();
    return entered;
  };
  return { turns, afterLeaving };
};

it('gives turns in order of arrival, independently for other keys, and then forgets the keys', async () => {
  const { turns, afterLeaving } = queued('ab', 'ba', 'c', 'a');
  expect(await afterLeaving()).toEqual([0, 2]);
  expect(await afterLeaving(0)).toEqual([0, 2, 1]);
  expect(await afterLeaving(1)).toEqual([0, 2, 1, 3]);
  await afterLeaving(2);
  await afterLeaving(3);
  expect(turns.size).toBe(0);
});

it('lets no connection overtake the current turn when a waiting connection leaves', async () => {
  const { afterLeaving } = queued('a', 'a', 'a');
  expect(await afterLeaving(1)).toEqual([0]);
  expect(await afterLeaving(0)).toContain(2);
});

it('releases all waiting connections when the store fails', async () => {
  const { afterLeaving } = queued('a', 'a', 'a');
  expect(await afterLeaving(0, true)).toEqual([0, 1, 2]);
});
