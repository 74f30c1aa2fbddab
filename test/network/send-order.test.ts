/** Messages to one destination keep their order, within bounds on delay and memory. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { messageOf } from './chunks.js';
import { a, b, c, calm, LossyNetwork, sendBlob, takeBlobs } from './lossy-network.js';

const arrivals = async (lengths: readonly number[], pacing = {}) => {
  const network = new LossyNetwork(1, { ...calm, delayMsMax: 0.1 });
  const [from, to] = [await network.open(a, { pacing }), await network.open(b)];
  for (const [i, length] of lengths.entries()) sendBlob(from, b, messageOf(length, i));
  network.run(200);
  expect(from.unacknowledgedBytes).toBe(0);
  return takeBlobs(to).map(({ length }) => length);
};

it('delivers small and chunked messages in order if the network keeps their order', async () => {
  const length = fc.oneof(fc.integer({ min: 1, max: 3000 }), fc.integer({ min: 30_000, max: 100_000 }));
  await fc.assert(
    fc.property(fc.uniqueArray(length, { minLength: 4, maxLength: 10 }), async (lengths) => {
      expect(await arrivals(lengths)).toEqual(lengths);
    }),
    { numRuns: 20 },
  );
  expect(await arrivals([100_000, 10], { orderMsMax: 0 })).toEqual([10, 100_000]);
});

/** A sender whose acknowledgements are lost, with several unfinished messages to b. */
const stalled = async () => {
  const network = new LossyNetwork(1, calm);
  const [from, to, other] = [await network.open(a), await network.open(b), await network.open(c)];
  network.onDatagram = ({ source }) => source === a;
  for (let i = 0; i < 3; i++) sendBlob(from, b, messageOf(300_000, i));
  return { network, from, to, other };
};

it('delays a message by at most 50 ms, and no message to another destination', async () => {
  const { network, from, to, other } = await stalled();
  for (const target of [b, c]) sendBlob(from, target, messageOf(10));
  network.run(40);
  expect([takeBlobs(to).length, takeBlobs(other).length]).toEqual([0, 1]);
  network.run(15);
  expect(takeBlobs(to)).toHaveLength(1);
});

it('lets messages overtake once 8 MiB wait', async () => {
  const { network, from, to } = await stalled();
  const message = messageOf(1000);
  for (let i = 0; i < 9000; i++) sendBlob(from, b, message);
  expect(from.unacknowledgedBytes).toBeLessThan(8 * 2 ** 20 + 310_000);
  network.run(5);
  expect(takeBlobs(to).length).toBeGreaterThan(0);
});
