/** How large messages are paced, and what lying receivers and senders can do. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { clusterIdOf, frameHeadOf, writeAck, writeChunk } from '../../src/network/frame.js';
import { chunksOf, messageOf } from './chunks.js';
import { a, b, blobCodec, c, calm, LossyNetwork, sendBlob, takeBlobs } from './lossy-network.js';

const empty = new Uint8Array(0);
const partial = { id: 100, assembly: 7, status: 'partial', missing: 0, bitmap: empty } as const;

describe('pacing', () => {
  test('keeps the bytes in flight on a short link within one burst, however many messages there are', async () => {
    const windowBytesMax = 60_000;
    let widest = 0;
    let narrowest = Infinity;
    await fc.assert(
      fc.property(fc.nat(), fc.double({ min: 0, max: 0.2, noNaN: true }), async (seed, loss) => {
        const network = new LossyNetwork(seed, { ...calm, loss, delayMsMax: 2 });
        const from = await network.open(a, { pacing: { windowBytesMax } });
        await network.open(b);
        network.onDatagram = ({ source }) => {
          const window = from.windowTo(b);
          if (source === a && window !== undefined) {
            expect(window.inFlightBytes).toBeLessThanOrEqual(windowBytesMax);
            widest = Math.max(widest, window.bytes);
            narrowest = Math.min(narrowest, window.bytes);
          }
          return true;
        };
        for (let i = 0; i < 5; i++) sendBlob(from, b, messageOf(200_000, i));
        network.run(60_000, () => from.unacknowledgedBytes === 0);
      }),
      { numRuns: 10, seed: 20_261_121 },
    );
    expect([widest, narrowest <= 30_000]).toEqual([windowBytesMax, true]);
  });

  test('sends at most the initial window before the first ack', async () => {
    const network = new LossyNetwork(1, calm);
    const from = await network.open(a);
    let bytes = 0;
    network.onDatagram = (datagram) => {
      bytes += datagram.bytes.length;
      return false;
    };
    sendBlob(from, b, messageOf(5_000_000));
    expect(bytes).toBeGreaterThan(50_000);
    expect(bytes).toBeLessThanOrEqual(64 * 1024 + 10_000);
  });

  test('lets a small message overtake a large one that takes long', async () => {
    const network = new LossyNetwork(1, { ...calm, delayMsMax: 10 });
    const [from, to] = [await network.open(a), await network.open(b)];
    from.send(b, blobCodec.encode({ tag: 'blob', bytes: messageOf(3_000_000) }));
    sendBlob(from, b, messageOf(10));
    network.run(65);
    expect(takeBlobs(to).map((blob) => blob.length)).toEqual([10]);
  });

  test('delivers a long message that precedes short ones first', async () => {
    const network = new LossyNetwork(1, calm);
    const [from, to] = [await network.open(a), await network.open(b)];
    sendBlob(from, b, messageOf(3_000_000));
    for (let i = 0; i < 40; i++) sendBlob(from, b, messageOf(20_000, i));
    network.run(60_000, () => from.unacknowledgedBytes === 0);
    const sizes = takeBlobs(to).map((blob) => blob.length);
    expect(sizes.length).toBe(41);
    expect(sizes.indexOf(3_000_000)).toBe(0);
  });
});

describe('a lying receiver', () => {
  const sending = async () => {
    const network = new LossyNetwork(1, calm);
    const from = await network.open(a);
    const lie = (change: Partial<Parameters<typeof writeAck>[0]>, source = b): void =>
      network.inject({
        source,
        target: a,
        bytes: writeAck({ ...partial, ...change }, frameHeadOf(clusterIdOf('test'))),
      });
    sendBlob(from, b, messageOf(2_000_000));
    return { network, from, lie };
  };

  test('cannot ack unsent chunks, or messages to other nodes', async () => {
    const { from, lie } = await sending();
    const sent = from.counters.chunksSent;
    lie({ missing: 1_000 });
    lie({ missing: 2 ** 32 - 1 });
    lie({ bitmap: new Uint8Array(128).fill(255) });
    lie({ status: 'complete' }, c);
    lie({ status: 'complete', id: 101 });
    expect(from.counters).toMatchObject({
      droppedAckFalse: 3,
      droppedAckUnknown: 2,
      acksReceived: 0,
      chunksSent: sent,
    });
    lie({ bitmap: Uint8Array.of(3) });
    expect(from.counters.acksReceived).toBe(1);
  });

  test('that keeps starting over is abandoned after a few attempts', async () => {
    const { from, lie } = await sending();
    for (let assembly = 0; assembly < 1_000; assembly++) lie({ assembly, missing: 1 });
    expect(from.counters).toMatchObject({ chunkedGivenUp: 1, acksReceived: 10, droppedAckUnknown: 990 });
    expect(from.counters.chunksSent).toBeLessThan(2_000);
    expect(from.unacknowledgedBytes).toBe(0);
  });

  test('triggers no sends with duplicate acks', async () => {
    const { from, lie } = await sending();
    const sent = from.counters.chunksSent;
    for (let i = 0; i < 1_000; i++) lie({});
    expect(from.counters.chunksSent).toBe(sent);
    lie({ assembly: 8 });
    lie({ assembly: 7 });
    expect(from.counters.droppedAckStale).toBe(1);
  });
});

describe('a lying sender', () => {
  test("cannot block another sender's message", async () => {
    const network = new LossyNetwork(1, { ...calm, delayMsMax: 0.11 });
    const reassembly = {
      messageBytesMax: 400_000,
      heldBytesPerSourceMax: 800_000,
      heldBytesMax: 1_600_000,
      messagesPerSourceMax: 8,
    };
    const [from, to] = [await network.open(a), await network.open(b, { reassembly })];
    const message = messageOf(350_000);
    sendBlob(from, b, message);
    let id = 0;
    network.onDatagram = () => {
      // As many chunks of messages that never complete as there are datagrams of others.
      for (const chunk of chunksOf(messageOf(4_000, id), id++, 1_200).slice(1))
        network.inject({ source: c, target: b, bytes: writeChunk(chunk, frameHeadOf(clusterIdOf('test'))) });
      expect(to.heldBytes).toBeLessThanOrEqual(1_600_000);
      return true;
    };
    expect(network.run(10_000, () => to.pending === 1)).toBe(true);
    expect(Buffer.compare(takeBlobs(to)[0] as Uint8Array, message)).toBe(0);
    expect(to.counters.evictedPartialMessages).toBeGreaterThan(100);
    expect(from.counters.chunksSentAgain).toBe(0);
  });
});
