/**
 * Reliable, ordered streams between hosts (README.md, "deliver", "ack", "introduce", "announce", "farewell", "resend").
 */
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { add, successor } from '../../../src/spec/nat.js';
import type { Packet } from '../../../src/spec/packet.js';
import { unreachable } from '../../../src/spec/prelude.js';
import type { Body, HostEntry, KvMessage, Message } from '../shared/messages.js';
import { announcementTo, heard } from './announcements.js';
import { isWrongPiece, isWrongSettlement, lacksMemory, pairBytes, settled, takenBackFrom } from './pieces.js';
import {
  broughtIn,
  farewellTo,
  indexOfHost,
  introducedTo,
  introductionTo,
  isWrongFarewell,
  isWrongIntroduction,
  leftBy,
  standingOf,
} from './roster.js';
import { learned } from './sessions.js';
import { type Effect, type HostState, type Move, type Peer, packetTo, unackedKey } from './state.js';

/** The size that each session, and each of its records, adds to a body. */
const knowledgeBytes = 16;

const sizeOf = (body: Body): number => {
  if (!('sessions' in body)) return 0;
  let bytes = 0;
  for (const { records } of body.sessions) bytes += knowledgeBytes * (1 + records.length);
  if (body.tag === 'delegate') for (const { key, value } of body.pairs) bytes += key.length + value.length + pairBytes;
  return bytes;
};

/**
 * Whether a body has the wrong number of session expiry horizons. It needs one per host, but may have fewer if the
 * sender's roster is older.
 */
const hasWrongHorizons = (s: HostState, from: number, horizons: readonly number[]): boolean =>
  horizons.length > s.horizons.length ||
  (horizons.length < s.horizons.length && (s.peers.get(from)?.knows ?? 0) >= s.roster.version);

/** Whether the body is malformed, conflicts with this host's state, or is a piece that does not match its digest. */
const isWrong = (s: HostState, from: number, body: Body): boolean => {
  switch (body.tag) {
    case 'announce':
      return false;
    case 'introduce':
      return isWrongIntroduction(s, body) || body.roster.hosts[from]?.standing === 'left';
    case 'farewell':
      return isWrongFarewell(s, from, body.map);
    case 'inform':
      return hasWrongHorizons(s, from, body.horizons);
    case 'delegate':
      return hasWrongHorizons(s, from, body.horizons) || isWrongPiece(s, body);
    case 'settle':
      return isWrongSettlement(s, from, body);
    default:
      return unreachable(body);
  }
};

/** Applies body `seqno` of a peer's stream. */
const accepted = (
  s: HostState,
  from: number,
  { seqno, body }: { readonly seqno: number; readonly body: Exclude<Body, { tag: 'farewell' }> },
  now: number,
): HostState => {
  switch (body.tag) {
    case 'announce':
      return heard(s, from, body.bound, body.horizon);
    case 'introduce':
      return introducedTo(s, from, body);
    case 'settle':
      return settled(s, from, body, now);
    case 'inform':
      return learned(s, body.horizons, body.sessions);
    case 'delegate':
      return { ...learned(s, body.horizons, body.sessions), held: s.held.set(unackedKey(from, seqno), body) };
    default:
      return unreachable(body);
  }
};

/** The peer at an address, with its index; `undefined` for any other sender. */
const peerAt = (s: HostState, source: EndPoint): { readonly index: number; readonly peer: Peer } | undefined => {
  const index = indexOfHost(s, source);
  const peer = index < 0 ? undefined : s.peers.get(index);
  return peer && { index, peer };
};

/**
 * Handles a message of a peer's stream. Unknown senders are ignored, except one that gives a joining host its first
 * roster (`broughtIn`).
 */
export const processDeliver = (
  before: HostState,
  { source, message }: Packet<Message<'deliver'>>,
  now: number,
): Effect => {
  const { seqno, body } = message;
  const s = broughtIn(before, source, message);
  const sender = peerAt(s, source);
  const ack = (state: HostState, upTo: number): Effect => {
    // Check the quota for duplicates too. Otherwise, if the first `takeBack` were lost, a retransmission would get a
    // plain ack, and the sender would settle pieces for which this host has no memory.
    const isFull = sender !== undefined && lacksMemory(s, upTo > sender.peer.received ? body : undefined);
    const answer: KvMessage = isFull
      ? { tag: 'takeBack', seqno: upTo, recipient: s.constants.me, full: true }
      : { tag: 'ack', seqno: upTo };
    return { state, sends: [packetTo(s, source, answer)] };
  };
  // A host that has left has nothing new to send, but it retransmits until it gets an ack.
  if (sender === undefined)
    return standingOf(s, indexOfHost(s, source)) === 'left' ? ack(s, seqno) : { state: s, sends: [] };
  const { index: from, peer } = sender;
  if (seqno <= peer.received) return ack(s, peer.received);
  // Acks are cumulative, so accepting a body past a gap would lose the missing one. The sender will retransmit.
  if (seqno !== successor(peer.received)) return { state: s, sends: [] };
  if (isWrong(s, from, body)) return { state: s, sends: [] };
  if (body.tag === 'farewell') return ack(leftBy(s, from, body.map), seqno);
  const state = accepted(s, from, { seqno, body }, now);
  const heardFrom: Peer = { ...(state.peers.get(from) as Peer), received: seqno };
  return ack({ ...state, peers: state.peers.set(from, heardFrom) }, seqno);
};

/** Handles a peer's ack. Acks from other senders are ignored. */
export const processAck = (s: HostState, { source, message: { seqno } }: Packet<Message<'ack'>>): Effect => {
  const sender = peerAt(s, source);
  if (sender === undefined || seqno <= sender.peer.acked || seqno > sender.peer.sent) return { state: s, sends: [] };
  const { index: to, peer } = sender;
  let { unackedBytes } = peer;
  const unacked = s.unacked.withMutations((draft) => {
    for (let dropped = peer.acked + 1; dropped <= seqno; dropped++) {
      const key = unackedKey(to, dropped);
      unackedBytes -= sizeOf(s.unacked.get(key) as Body);
      draft.delete(key);
    }
  });
  const isDone = ({ recipient, last }: Move): boolean =>
    recipient === to && last !== null && last <= seqno && peer.pieces.every((piece) => piece.seqno !== last);
  const moves = s.moves.some(isDone) ? s.moves.filter((move) => !isDone(move)) : s.moves;
  const peers = s.peers.set(to, { ...peer, acked: seqno, unackedBytes });
  return { state: { ...s, peers, unacked, moves }, sends: [] };
};

/**
 * Handles a `takeBack` with `full`: an ack from a peer that has no memory for the pieces sent to it. This host takes
 * the pieces back before it applies the ack, because an acknowledged piece can no longer be taken back.
 */
export const processFullAck = (s: HostState, packet: Packet<Message<'takeBack'>>, now: number): Effect => {
  const { seqno } = packet.message;
  const from = peerAt(s, packet.source);
  const isRefused = from?.peer.pieces.some((p) => !p.takenBack && from.peer.acked < p.seqno && p.seqno <= seqno);
  const state = from !== undefined && isRefused ? takenBackFrom(s, from.index, now) : s;
  return processAck(state, { ...packet, message: { tag: 'ack', seqno } });
};

const addressOf = ({ roster }: HostState, index: number): EndPoint => (roster.hosts[index] as HostEntry).address;

/** Sends a body and keeps it until it is acked. `peer` is the entry for `to`, including the caller's changes. */
export const send = (s: HostState, to: number, peer: Peer, body: Body, now: number): Effect => {
  const { resendMs } = s.constants.configuration.parameters;
  const seqno = successor(peer.sent);
  const timed =
    peer.sent === peer.acked
      ? { ...peer, resendAtMs: add(now, resendMs), waitMs: resendMs, ackedAtCheck: peer.acked }
      : peer;
  const state: HostState = {
    ...s,
    peers: s.peers.set(to, { ...timed, sent: seqno, unackedBytes: add(peer.unackedBytes, sizeOf(body)) }),
    unacked: s.unacked.set(unackedKey(to, seqno), body),
  };
  return { state, sends: [packetTo(s, addressOf(s, to), { tag: 'deliver', seqno, body })] };
};

/** Flow control: whether the peer has fewer than `deliveriesMax` unacked bodies, so that another may be sent. */
export const hasRoom = (s: HostState, { sent, acked }: Peer): boolean =>
  sent - acked < s.constants.configuration.parameters.deliveriesMax;

/** The `announce` action. Disabled if there is nothing new to announce, or the peer has no room. */
export const announced = (s: HostState, now: number, to: number): Effect | undefined => {
  const peer = s.peers.get(to);
  if (peer === undefined || !hasRoom(s, peer)) return undefined;
  // A new host may not recognize this sender until it has received the sender's roster.
  if (peer.introduced === 0 && s.roster.version > 0) return undefined;
  const body = announcementTo(s, to, peer);
  return body && send(s, to, { ...peer, announced: body.bound, warned: body.horizon }, body, now);
};

/** The `introduce` action. Disabled if the peer was already sent this roster, or has no room. */
export const introduced = (s: HostState, now: number, to: number): Effect | undefined => {
  const peer = s.peers.get(to);
  if (peer === undefined || !hasRoom(s, peer)) return undefined;
  const body = introductionTo(s, peer);
  return body && send(s, to, { ...peer, introduced: s.roster.version }, body, now);
};

/** The `farewell` action. Disabled unless this host is ready to leave, has not sent it yet, and the peer has room. */
export const tookLeave = (s: HostState, now: number, to: number): Effect | undefined => {
  const peer = s.peers.get(to);
  if (peer === undefined || !hasRoom(s, peer)) return undefined;
  const body = farewellTo(s, peer);
  return body && send(s, to, { ...peer, introduced: successor(s.roster.version) }, body, now);
};

/** When a peer's unacked bodies are due for retransmission, or `Infinity` if there are none. */
const resendDueMs = (s: HostState, { sent, acked, resendAtMs, unackedBytes }: Peer): number => {
  if (sent === acked) return Infinity;
  // Large bodies take longer to arrive, and retransmitting them meanwhile would be wasted.
  return add(resendAtMs, Math.floor(unackedBytes / s.constants.configuration.parameters.deliveryBytesPerMs));
};

/** The earliest retransmission time over all peers. */
export const firstResendMs = (s: HostState): number => {
  let firstMs = Infinity;
  for (const peer of s.peers.values()) firstMs = Math.min(firstMs, resendDueMs(s, peer));
  return firstMs;
};

/** The `resend` action. Disabled until the peer's retransmission is due. */
export const resent = (s: HostState, now: number, to: number): Effect | undefined => {
  const peer = s.peers.get(to);
  if (peer === undefined || now < resendDueMs(s, peer)) return undefined;
  const { parameters } = s.constants.configuration;
  const progressed = peer.acked > peer.ackedAtCheck;
  const waitMs = progressed ? parameters.resendMs : Math.min(add(peer.waitMs, peer.waitMs), parameters.resendMsMax);
  const sends: Packet<KvMessage>[] = [];
  if (!progressed) {
    const end = Math.min(peer.sent, peer.acked + parameters.resendMax);
    for (let seqno = peer.acked + 1; seqno <= end; seqno++) {
      const body = s.unacked.get(unackedKey(to, seqno)) as Body;
      sends.push(packetTo(s, addressOf(s, to), { tag: 'deliver', seqno, body }));
    }
  }
  const peers = s.peers.set(to, { ...peer, waitMs, ackedAtCheck: peer.acked, resendAtMs: add(now, waitMs) });
  return { state: { ...s, peers }, sends };
};
