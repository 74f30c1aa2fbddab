import { expect, it } from 'vitest';
import { type AskingTransport, askAll } from '../../src/client/ask-all.js';
import type { Codec } from '../../src/network/codec/codec.js';
import type { EndPoint } from '../../src/spec/endpoint.js';

it('a stall of the asking process does not make a node look unreachable', async () => {
  const source = '127.0.0.1:7001' as EndPoint;
  const inbox: unknown[] = [];
  let deliver = (): void => undefined;
  let sent = 0;
  const transport = {
    inbox,
    send: () => ++sent === 3 && inbox.push({ packet: { source, message: 'up' } }),
    flush: () => deliver(),
    onMessages: (listener: () => void) => {
      deliver = listener;
    },
  } as unknown as AskingTransport<string>;
  const codec = { encode: () => new Uint8Array() } as unknown as Codec<string>;
  const answers = askAll(transport, codec, { targets: [source], message: '', answerIn: (m) => m, timeoutMs: 500 });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600);
  expect([...(await answers)]).toEqual([[source, 'up']]);
});
