import { expect, it } from 'vitest';
import { ClientCore } from '../../src/replication/client/core.js';
import { replicaAt } from '../ironrsm/recorder.js';

it.each([
  ['request', Uint8Array.of(1)],
  ['read', { reads: Uint8Array.of(1) }],
])('a client leaves a dead leader although each %s times out before its first retry', (tag, asked) => {
  const replicas = [0, 1, 2].map(replicaAt);
  const sentTo = [];
  const client = new ClientCore(
    {
      replicas,
      ordered: false,
      window: 4,
      token: () => 8,
      random: () => 0.5,
      retryMs: 150,
      retryMsMax: 1000,
      paced: true,
    },
    { send: (targets, message) => message.tag !== tag || sentTo.push(targets) > 0, settled: () => undefined },
  );
  client.request(0, Uint8Array.of(0), 100);
  client.onPacket(replicaAt(0), { tag: 'opened', token: 8, session: 3, time: 0 }, 1);
  client.onPacket(replicaAt(0), { tag: 'refused', session: 3, seqno: 1, time: 0, reason: 'REPLY_GONE' }, 2);
  sentTo.length = 0;
  for (const nowMs of [1000, 2000]) {
    client.request(nowMs, asked, 100);
    client.onTime(nowMs + 100);
  }
  expect(sentTo).toEqual([[replicaAt(0)], replicas]);
});
