/** When a connection is replaced to stay below Node's limit on stream resets. */
import { expect, test } from 'vitest';
import { ResetGuard } from '../../src/etcd/transport/reset-guard.js';

test.each([
  ['ordinary reads', 'KV/Range', '5S', 0, 1, false],
  ['reads with a tight deadline', 'KV/Range', '8000u', 0, 1, true],
  ['reads of which one is seen to be canceled', 'KV/Range', '5S', 1, 1, true],
  ['watches of which a few are canceled', 'Watch/Watch', '', 100, 1, false],
  ['watches that are canceled quickly', 'Watch/Watch', '', 900, 1, true],
  ['watches that are canceled slowly', 'Watch/Watch', '', 900, 100, false],
])('900 %s get a GOAWAY only if they may reach the limit', (_, method, timeout, resets, gapMs, isReplaced) => {
  let [nowMs, goAways] = [0, 0];
  const guard = new ResetGuard(
    () => goAways++,
    () => nowMs,
  );
  for (let i = 0; i < 900; i++, nowMs += gapMs) {
    const reset = guard.opened({ ':path': `/etcdserverpb.${method}`, 'grpc-timeout': timeout });
    if (i < resets) reset();
  }
  expect(goAways > 0).toBe(isReplaced);
});
