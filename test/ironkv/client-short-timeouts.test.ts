import { expect, it } from 'vitest';
import { ClientCore } from '../../systems/ironkv/client/core.js';

it('a client asks another host for a session although each request times out before its first retry', () => {
  const hosts = ['10.0.0.1:7000', '10.0.0.2:7000'];
  const sentTo = [];
  const client = new ClientCore(
    {
      hosts,
      ordered: false,
      window: 4,
      renewMs: 1e6,
      nonce: () => 1,
      random: () => 0,
      retryMs: 150,
      retryMsMax: 1000,
      paced: true,
    },
    { send: (targets, { tag }) => tag !== 'open' || sentTo.push(...targets) > 0, settled: () => undefined },
  );
  for (const nowMs of [0, 1000]) {
    client.request(nowMs, { tag: 'get', key: Uint8Array.of(1) }, 100);
    client.onTime(nowMs + 100);
  }
  expect(sentTo).toEqual(hosts);
});
