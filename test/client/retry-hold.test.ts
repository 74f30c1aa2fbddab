/** IronRSM's failover needs a client's retry, so no transfer may hold it back for ever. */
import { expect, it } from 'vitest';
import { RetryHold } from '../../src/client/retry-hold.js';

it.each([
  ['no transfer', () => undefined, 0],
  ['a transfer of 3 s', (nowMs: number) => (nowMs < 3000 ? nowMs + 1 : undefined), 3000],
  ['one transfer after another', (nowMs: number) => nowMs % 300, 1000],
  ['a transfer that never ends', (nowMs: number) => nowMs + 1, 30_000],
])('a due retry waits a bounded time for %s', (_, transferMs, heldMs) => {
  const hold = new RetryHold();
  let nowMs = 0;
  while (nowMs < 60_000 && hold.holds(nowMs, transferMs(nowMs), () => true)) nowMs += 100;
  expect(nowMs).toBe(heldMs);
});
