/**
 * Preloaded into a node (`node --import`), so that what bugs need comes soon: some datagrams that it sends are lost,
 * some come twice, some late, and a stranger repeats some of them to the node.
 */
import { createSocket, Socket } from 'node:dgram';
import { bundledMessageHeaderBytes, frameHeadOf, readFrame, writeBundle } from '../../../network/frame.js';
import { bundleMessagesDefault } from '../../../network/transport.js';
import { E } from '../../../spec/prelude.js';

/** Shares of all datagrams. All nodes have their storms at once: requests are answered between them. */
const calm = { lost: 0, twice: 0.05, late: 0.01, strange: 0.01 };
const storm = { lost: 0.3, twice: 0.1, late: 0.5, strange: 0.1 };
const stormMs = 500;
/** Share of those whom a node does not reach for the whole of a storm: so a leader's proposals reach a minority. */
const cutShare = 0.4;
/** Who was not paused for so long is left in peace: the load is over, and what it left is read back. */
const peaceAfterMs = 6000;
/** Long enough for a replica to lead once more: what was for its last ballot comes in the next. */
const lateMsMax = 3000;

let wokenMs = performance.now();
process.on('SIGCONT', () => {
  wokenMs = performance.now();
});

const isStormy = (): boolean =>
  Math.floor(Date.now() / stormMs) % 2 === 1 && performance.now() - wokenMs < peaceAfterMs;

const drawn = (share: number): boolean => Math.random() < share;

let stormOfCuts = 0;
/** By port, whether it is cut off in this storm. */
const cuts = new Map<number, boolean>();

const isCut = (port: number): boolean => {
  const stormNow = Math.floor(Date.now() / stormMs);
  if (stormNow !== stormOfCuts) cuts.clear();
  stormOfCuts = stormNow;
  const known = cuts.get(port) ?? drawn(cutShare);
  cuts.set(port, known);
  return known;
};

type Send = (this: Socket, datagram: Buffer, port: number, address: string, sent?: () => void) => void;

// A direct socket would go past it.
process.env.IRONKEEL_SOCKET = 'node';

const send = Socket.prototype.send as Send;

// With a `send` of its own: a socket that is not bound yet calls it again.
const stranger = Object.assign(createSocket('udp4'), { send });
stranger.unref();
stranger.on('error', () => undefined);

/** The same messages, from somebody who is no member, to their sender and their receiver. */
const repeatStrangely = (socket: Socket, datagram: Buffer, port: number, address: string): void => {
  const clusterId = datagram.readUInt32BE(4);
  const frame = readFrame(datagram, clusterId, bundleMessagesDefault);
  if (E.isLeft(frame) || frame.right.tag !== 'bundle') return;
  const { messages } = frame.right;
  const bytes = messages.reduce((sum, message) => sum + message.length + bundledMessageHeaderBytes, 0);
  const strange = writeBundle(messages, 0, messages.length, bytes, frameHeadOf(clusterId));
  send.call(stranger, strange, socket.address().port, address);
  send.call(stranger, strange, port, address);
};

const sendLate = (socket: Socket, datagram: Buffer, port: number, address: string): void => {
  const again = (): void => {
    // The node may have closed its socket meanwhile.
    try {
      send.call(socket, datagram, port, address);
    } catch {}
  };
  setTimeout(again, Math.random() * lateMsMax).unref();
};

const sendBadly: Send = function (datagram, port, address, sent) {
  const shares = isStormy() ? storm : calm;
  if (drawn(shares.strange)) repeatStrangely(this, datagram, port, address);
  if (drawn(shares.lost) || (shares === storm && isCut(port))) return;
  const isLate = drawn(shares.late);
  if (!isLate) send.call(this, datagram, port, address, sent);
  if (isLate || drawn(shares.twice)) sendLate(this, datagram, port, address);
};

Socket.prototype.send = sendBadly as typeof Socket.prototype.send;
