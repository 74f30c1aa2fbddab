/** What a Redis client learns when the replicas no longer store a reply. */
import { expect, it } from 'vitest';
import type { GatewaySession } from '../../src/client/gateway-sessions.js';
import { type Outcome, replyGone } from '../../src/replication/client/outcome.js';
import type { Asked } from '../../src/replication/client/pending.js';
import { rsmStoreOn } from '../../src/replication/client/resp-store.js';

it('reports an unknown outcome, because the executed request may have been a failed commit', async () => {
  const session: GatewaySession<Asked, Outcome> = {
    request: (_asked, settled) => queueMicrotask(() => settled({ tag: 'failed', error: replyGone })),
    close: () => undefined,
  };
  const store = rsmStoreOn(
    { session: () => session, close: async () => undefined },
    1000,
    () => 0,
    () => 4,
  );
  const key = Buffer.from('k');
  const ended = await new Promise((resolve) =>
    store.session().all([{ tag: 'delete', key }], [{ key, value: key }], resolve),
  );
  const message = expect.stringMatching(/^REPLY_GONE: .*whether the command took effect is unknown$/);
  expect(ended).toEqual({ tag: 'failed', error: { message, known: 'unknown' } });
});
