import { expect, test } from 'vitest';
import { SimulatedNetwork } from '../../src/checks/simulator/machine/simulated-network.js';
import { clusterIdOf, frameHeadOf, writeBundle } from '../../src/network/frame.js';
import { openTransport } from '../../src/network/transport.js';
import { addressOf, endPoint, portOf } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { versionSource } from '../../src/spec/version-source.js';

test('the input of a switchover cannot come from the network', async () => {
  const opened = await openTransport<Uint8Array>({
    bind: endPoint('10.0.0.1:7000'),
    clusterName: 'c',
    codec: { encode: (bytes) => bytes, decode: E.right },
    datagramBytesMax: 1400,
    inboxMessagesMax: 8,
    messageIdBase: 0,
    nowMs: () => 0,
    dgram: new SimulatedNetwork(() => undefined).dgram,
  });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const transport = opened.right;
  const datagram = writeBundle([Uint8Array.of(1)], 0, 1, 5, frameHeadOf(clusterIdOf('c')));
  transport.receive(datagram, { address: addressOf(versionSource), port: portOf(versionSource) });
  expect([transport.pending, transport.counters.droppedSource]).toEqual([0, 1]);
  transport.receive(datagram, { address: '10.0.0.2', port: 1 });
  expect(transport.pending).toBe(1);
  await transport.close();
});
