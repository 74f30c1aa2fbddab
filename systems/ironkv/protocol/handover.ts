/** Transfers ranges piece by piece (README.md, "delegate", "inform", "settle"). */

import { successor } from '../../../src/spec/nat.js';
import { bytesOfKey } from '../shared/commands.js';
import { delegateOf } from '../shared/delegate.js';
import type { Body } from '../shared/messages.js';
import { given } from './delegation-map.js';
import { hasRoom, send } from './deliveries.js';
import { isPaused } from './key-snapshots.js';
import { firstPairs, ttlsOf, withoutPairs } from './pieces.js';
import { knowledgeOf, newsFor } from './sessions.js';
import type { Effect, HostState, Move, Peer } from './state.js';
import { withoutVersionsIn } from './versions.js';

/** Whether the peer's unacked bytes are below the limit, which keeps the transport's queue from overflowing. */
const hasRoomForBytes = (s: HostState, { unackedBytes }: Peer): boolean =>
  unackedBytes < s.constants.configuration.parameters.deliveryBytesMax;

/** A move that has keys left to send, and for which flow control allows another body. */
interface Sendable {
  readonly move: Move;
  readonly next: string;
  readonly peer: Peer;
}

const sendable = (s: HostState, position: number): Sendable | undefined => {
  const move = s.moves[position];
  if (move === undefined || move.last !== null || move.next === null) return undefined;
  // The next owner may not be paused, and would change keys that a snapshot relies on.
  if (isPaused(s)) return undefined;
  const peer = s.peers.get(move.recipient);
  if (peer === undefined || !hasRoom(s, peer) || !hasRoomForBytes(s, peer)) return undefined;
  // Settle acked pieces first, which limits how many pieces a recipient holds.
  if (peer.pieces.some(({ seqno }) => seqno <= peer.acked)) return undefined;
  // Send the roster first. The recipient discards sessions opened by hosts that it does not know. Also, a piece with
  // the empty key puts it in charge of membership changes, for which it needs the current roster.
  if (peer.introduced < s.roster.version) return undefined;
  return { move, next: move.next, peer };
};

/** The `delegate` action: sends the next piece of the move at `position`, or returns `undefined` if it may not. */
export const delegated = (s: HostState, now: number, position: number): Effect | undefined => {
  const ready = sendable(s, position);
  if (ready === undefined) return undefined;
  const { move, next, peer } = ready;
  const news = newsFor(s, peer.told);
  if (news.length > s.constants.configuration.parameters.sessionsPerMessageMax) return undefined;
  const { texts, pairs, following } = firstPairs(s, next, move.hi);
  const hi = following ?? move.hi;
  const body = delegateOf({
    lo: bytesOfKey(next),
    hi: hi === null ? null : bytesOfKey(hi),
    ttls: ttlsOf(s, texts, now),
    pairs,
    horizons: s.horizons,
    sessions: news.map(knowledgeOf),
  });
  const last = following === undefined ? successor(peer.sent) : null;
  const state: HostState = {
    ...withoutPairs(s, texts),
    map: given(s.map, { lo: next, hi }, move.recipient),
    moves: s.moves.map((m) => (m === move ? { ...move, next: hi, last } : m)),
  };
  const pieces = [...peer.pieces, { seqno: successor(peer.sent), takenBack: false }];
  const unwatched = withoutVersionsIn(state, { lo: next, hi });
  return send(unwatched, move.recipient, { ...peer, told: s.counts.stamp, pieces }, body, now);
};

/** The `inform` action. Enabled only if the recipient lacks more session updates than fit in a delegate. */
export const informed = (s: HostState, now: number, position: number): Effect | undefined => {
  const ready = sendable(s, position);
  if (ready === undefined) return undefined;
  const { move, peer } = ready;
  const { sessionsPerMessageMax } = s.constants.configuration.parameters;
  const news = newsFor(s, peer.told);
  if (news.length <= sessionsPerMessageMax) return undefined;
  const told = news.slice(0, sessionsPerMessageMax);
  const body: Body = { tag: 'inform', horizons: s.horizons, sessions: told.map(knowledgeOf) };
  // Not simulated: `told` is never empty.
  return send(s, move.recipient, { ...peer, told: told.at(-1)?.stamp ?? peer.told }, body, now);
};

/** The `settle` action. Disabled if the peer has no acked, unsettled piece, or has no room. */
export const toldWhose = (s: HostState, now: number, to: number): Effect | undefined => {
  const peer = s.peers.get(to);
  if (peer === undefined || !hasRoom(s, peer)) return undefined;
  const { acked, sent } = peer;
  const come = peer.pieces.filter(({ seqno }) => seqno <= acked);
  if (come.length === 0) return undefined;
  const takenBack = come.flatMap((piece) => (piece.takenBack ? [piece.seqno] : []));
  const isOver = ({ recipient, last }: Move): boolean => recipient === to && last !== null && last <= acked;
  // These moves complete when the recipient acks this `settle`.
  const moves = s.moves.map((move) => (isOver(move) ? { ...move, last: successor(sent) } : move));
  const pieces = peer.pieces.filter(({ seqno }) => seqno > acked);
  return send({ ...s, moves }, to, { ...peer, pieces }, { tag: 'settle', upTo: acked, takenBack }, now);
};
