/** The reader of a stream, with a client that behaves as the real one does after it has reconnected. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { tail } from '../../../src/tools/campaign/nats/tail.js';

it('replaces a consumer whose server is down, although its fetch never ends', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const message = { seq: 1, info: { deliverySequence: 1 } };
  const endless = () => {
    let stop = () => {};
    const next = new Promise((resolve) => {
      stop = () => resolve({ done: true });
    });
    return { stop, [Symbol.asyncIterator]: () => ({ next: () => next }) };
  };
  const consumers = [
    { fetch: endless, info: () => Promise.reject(new Error('consumer is offline')) },
    { fetch: () => Object.assign([message], { stop() {} }) },
  ];
  const manager = {
    consumers: { add: async () => ({ config: {} }) },
    jetstream: () => ({ consumers: { getConsumerFromInfo: () => consumers.shift() } }),
  };
  const connection = { attempt: (request) => request, pauseAfter: async () => {} };
  const options = { stream: 's', subject: 's', quietMs: 1000, signal: new AbortController().signal };
  const read = vi.fn();
  void tail(connection, manager, options).next().then(read);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(read).toHaveBeenCalledWith({ done: false, value: message });
});
