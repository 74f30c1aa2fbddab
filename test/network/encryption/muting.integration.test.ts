/** From a cluster's keys to the kernel's filter: a member's transport on a real socket, under a virtual clock. */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { VirtualTime } from '../../../src/checks/simulator/machine/virtual-time.js';
import { loadSystemCalls } from '../../../src/network/direct/system-calls.js';
import { MemberKeys } from '../../../src/network/encryption/member-keys.js';
import { clusterIdOf, frameHeadOf, wireVersion, writeBundle } from '../../../src/network/frame.js';
import { openTransport } from '../../../src/network/transport.js';
import { endPoint, portOf } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';

const address = '127.0.0.1';
const isDirect = loadSystemCalls() !== undefined && process.env.IRONKEEL_SOCKET !== 'node';

const bound = async (): Promise<Socket> => {
  const socket = createSocket('udp4').bind(0, address);
  onTestFinished(() => void socket.close());
  await once(socket, 'listening');
  return socket;
};

const frame = Uint8Array.from(writeBundle([Uint8Array.of(1)], 0, 1, 5, frameHeadOf(clusterIdOf('test'))));

test.skipIf(!isDirect).each([
  ['droppedUnsealed', frame],
  ['droppedVersion', frame.with(2, wireVersion + 1)],
] as const)(
  'a flood counted as %s mutes an unauthorized sender, but no administrator (64-bit Linux)',
  async (counter, junk) => {
    const [stranger, administrator, time] = [await bound(), await bound(), new VirtualTime()];
    const from = new Set([endPoint(`${address}:${administrator.address().port}`)]);
    const opened = await openTransport({
      ...{ bind: { address }, clusterName: 'test', datagramBytesMax: 1200, inboxMessagesMax: 10, messageIdBase: 0 },
      codec: { encode: (bytes: Uint8Array) => bytes, decode: (bytes) => E.right(bytes) },
      nowMs: () => time.nowMs,
      after: (ms, callback) => time.after(ms, callback),
      keys: new MemberKeys({ members: new Map(), administrators: { from, keys: new Set() }, clients: undefined })
        .forTransport,
    });
    if (E.isLeft(opened)) throw new Error(opened.left);
    onTestFinished(() => opened.right.close());
    const { me, counters } = opened.right;
    const send = (socket: Socket, bytes: Uint8Array) =>
      new Promise((resolve) => socket.send(bytes, portOf(me), address, resolve));
    const eventually = (check: () => void) => vi.waitFor(check, { timeout: 10_000, interval: 5 });
    // The node listens, waits, and listens again; a timer ends each.
    for (const round of [1, 2, 3]) {
      for (let i = 0; i < 70; i++) for (const socket of [stranger, administrator]) await send(socket, junk);
      await eventually(() => expect(counters[counter]).toBe(140 * round));
      time.runNext();
    }
    const before = counters.bytesReceived;
    await send(stranger, new Uint8Array(1));
    await send(administrator, new Uint8Array(2));
    await eventually(() => expect(counters.bytesReceived - before).toBe(2));
  },
);
