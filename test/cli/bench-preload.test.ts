import { expect, test } from 'vitest';
import { E } from '../../src/spec/prelude.js';
import { preloadRecords } from '../../src/tools/bench/preload.js';

const overloaded = E.left({ message: 'OVERLOADED' });

test('a store that stalls for a while gets every record exactly once', async () => {
  const written: number[] = [];
  let calls = 0;
  await preloadRecords(25_000, async (record) => {
    calls++;
    return calls > 12_000 && calls < 30_000 ? overloaded : E.right(written.push(record));
  });
  expect(written.sort((a, b) => a - b)).toEqual(Array.from({ length: 25_000 }, (_, i) => i));
});

test('a record that is never accepted ends the preload, with the reason', async () => {
  const preloaded = preloadRecords(10, async (record) => (record === 7 ? overloaded : E.right(undefined)));
  await expect(preloaded).rejects.toThrow('key 7 could not be written: OVERLOADED');
});
