/**
 * Preloaded into a node (`node --import`) to trigger plants sooner. It drops, duplicates and delays outgoing datagrams,
 * and replays some from an unauthorized address.
 */
import { createSocket, Socket } from 'node:dgram';
import { bundledMessageHeaderBytes, frameHeadOf, readFrame, writeBundle } from '../../../network/frame.js';
import { bundleMessagesDefault } from '../../../network/transport.js';
import { E } from '../../../spec/prelude.js';

/** Fault probabilities per datagram. Storms are simultaneous on all nodes, so requests complete between them. */
const calm = { lost: 0, twice: 0.05, late: 0.01, strange: 0.01 };
const storm = { lost: 0.3, twice: 0.1, late: 0.5, strange: 0.1 };
const stormMs = 500;
/** The probability that a destination is cut off for a whole storm, so that proposals may reach only a minority. */
const cutShare = 0.4;
/** Storms stop this long after the node's last pause, because the load has ended and its writes are being read back. */
const peaceAfterMs = 6000;
/** Long enough for a replica to lead again, so that messages for its previous ballot arrive during the next. */
const lateMsMax = 3000;

let wokenMs = performance.now();
process.on('SIGCONT', () => {
  wokenMs = performance.now();
});

const isStormy = (): boolean =>
  Math.floor(Date.now() / stormMs) % 2 === 1 && performance.now() - wokenMs < peaceAfterMs;

const drawn = (share: number): boolean => Math.random() < share;

let stormOfCuts = 0;
/** Whether each destination port is cut off in the current storm. */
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

// The direct socket would bypass the patched `send`.
process.env.IRONKEEL_SOCKET = 'node';

const send = Socket.prototype.send as Send;

// Keeps the original `send`, because an unbound socket calls `send` again after binding.
const stranger = Object.assign(createSocket('udp4'), { send });
stranger.unref();
stranger.on('error', () => undefined);

/** Replays a datagram's messages from a non-member's address, to both its sender and its receiver. */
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
