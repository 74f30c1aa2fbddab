/**
 * Pieces of moves. A piece is the range and pairs in one delegate. The recipient holds it until it is settled, and the
 * sender can take it back until the ack arrives (README.md, "delegate", "settle", "takeBack").
 */

import { entryBytes } from '../../../src/key-value/quota.js';
import { add } from '../../../src/spec/nat.js';
import { bytesOfKey, textOfKey } from '../shared/commands.js';
import type { Parameters } from '../shared/configuration.js';
import { type Delegate, digestOf } from '../shared/delegate.js';
import type { Body, Pair, Ttl } from '../shared/messages.js';
import { withoutKeys } from './contents.js';
import { given, isAbove, type KeyRange, meet, ownsSome } from './delegation-map.js';
import { type HostState, type Peer, placeOf, ttlTime, unackedKey } from './state.js';
import { ownCopy } from './values.js';

/** The size that a pair adds to a delegate in addition to its key and value. */
export const pairBytes = 16;

const quotaBytesOf = (pairs: readonly Pair[]): number =>
  pairs.reduce((sum, { key, value }) => sum + entryBytes(key, value), 0);

/** Whether the held pieces and an `arriving` one have keys that would put the host above its quota. */
export const lacksMemory = ({ quota, held }: HostState, arriving?: Body): boolean => {
  if (quota === undefined) return false;
  const pieces = [...held.values(), ...(arriving?.tag === 'delegate' ? [arriving] : [])];
  const bytes = pieces.reduce((sum, { pairs }) => sum + quotaBytesOf(pairs), 0);
  return bytes > 0 && quota.usedBytes + bytes > quota.limitBytes;
};

const withPairs = (s: HostState, pairs: readonly Pair[]): HostState => {
  const table = s.table.withMutations((draft) => {
    for (const { key, value } of pairs) draft.set(textOfKey(key), ownCopy(value));
  });
  const quota = s.quota && { ...s.quota, usedBytes: s.quota.usedBytes + quotaBytesOf(pairs) };
  return { ...s, table, ...(quota && { quota }) };
};

/** Removes these keys and their TTLs. */
export const withoutPairs = (s: HostState, texts: readonly string[]): HostState => ({ ...s, ...withoutKeys(s, texts) });

/** Resumes the piece's TTLs, which were paused in transit. */
const withTtls = (s: HostState, { pairs, ttls }: Delegate, clockMs: number): HostState => {
  if (ttls.length === 0) return s;
  const now = ttlTime(s, clockMs);
  const ends = s.ends.withMutations((draft) => {
    for (const { pair, leftMs } of ttls) draft.set(textOfKey((pairs[pair] as Pair).key), add(now, leftMs));
  });
  return { ...s, ends };
};

/** The remaining TTL of each of these keys that has one. */
export const ttlsOf = (s: HostState, texts: readonly string[], clockMs: number): readonly Ttl[] => {
  if (s.ends.size === 0) return [];
  const now = ttlTime(s, clockMs);
  return texts.flatMap((text, pair) => {
    const endsAtMs = s.ends.get(text);
    return endsAtMs === undefined ? [] : [{ pair, leftMs: Math.max(0, endsAtMs - now) }];
  });
};

/** Whether the TTLs refer to existing pairs, in ascending order. */
const areTtlsInForm = ({ pairs, ttls }: Delegate): boolean =>
  ttls.every(({ pair }, i) => pair < pairs.length && pair > (ttls[i - 1]?.pair ?? -1));

const rangeOf = ({ lo, hi }: Delegate): KeyRange => ({ lo: textOfKey(lo), hi: hi === null ? null : textOfKey(hi) });

/** Whether the pairs ascend within the range, and nothing is longer than the limits. */
const isInForm = (
  { keyBytesMax, valueBytesMax }: Parameters,
  { lo, hi }: KeyRange,
  pairs: readonly Pair[],
): boolean => {
  if (!isAbove(hi, lo) || lo.length > keyBytesMax || (hi ?? '').length > keyBytesMax) return false;
  let last: string | undefined;
  for (const { key, value } of pairs) {
    const text = textOfKey(key);
    // Not simulated: only a faulty peer fails this check.
    if (text.length > keyBytesMax || value.length > valueBytesMax) return false;
    if (last === undefined ? isAbove(lo, text) : !isAbove(text, last)) return false;
    last = text;
  }
  return last === undefined || isAbove(hi, last);
};

/** The next pairs of a move, as many as fit in one delegate, and the key that follows them. */
export const firstPairs = (
  s: HostState,
  lo: string,
  hi: string | null,
): { readonly texts: readonly string[]; readonly pairs: readonly Pair[]; readonly following: string | undefined } => {
  const { delegateBytesMax, delegateKeysMax } = s.constants.configuration.parameters;
  const texts: string[] = [];
  const pairs: Pair[] = [];
  let bytes = 0;
  for (const [text, value] of s.table.entriesFrom(lo)) {
    if (!isAbove(hi, text)) break;
    bytes += text.length + value.length + pairBytes;
    const fits = bytes <= delegateBytesMax && pairs.length < delegateKeysMax;
    if (!fits && pairs.length > 0) return { texts, pairs, following: text };
    texts.push(text);
    pairs.push({ key: bytesOfKey(text), value });
  }
  return { texts, pairs, following: undefined };
};

/** Whether the piece is malformed or does not match its digest. */
export const isWrongPiece = (s: HostState, body: Delegate): boolean =>
  !isInForm(s.constants.configuration.parameters, rangeOf(body), body.pairs) ||
  !areTtlsInForm(body) ||
  body.digest !== digestOf(body);

/** Makes this host the owner of a piece. */
const claimed = (s: HostState, piece: Delegate, now: number): HostState =>
  withPairs({ ...withTtls(s, piece, now), map: given(s.map, rangeOf(piece), s.index) }, piece.pairs);

type Settlement = Extract<Body, { tag: 'settle' }>;

/** The map keys, in `held`, of the pieces that this `settle` covers, in the order in which they were sent. */
const settledBy = ({ held }: HostState, from: number, { upTo }: Settlement): readonly string[] =>
  [...held.keys()]
    .filter((key) => placeOf(key).peer === from && placeOf(key).seqno <= upTo)
    .sort((a, b) => placeOf(a).seqno - placeOf(b).seqno);

const isTakenBack = ({ takenBack }: Settlement, key: string): boolean => takenBack.includes(placeOf(key).seqno);

/** Whether the `settle` would give this host a key that it already owns, or one key twice. */
export const isWrongSettlement = (s: HostState, from: number, body: Settlement): boolean =>
  // Not simulated: rare; one settlement must cover pieces of several moves, out of key order.
  settledBy(s, from, body)
    .filter((key) => !isTakenBack(body, key))
    .map((key) => rangeOf(s.held.get(key) as Delegate))
    .sort((a, b) => (a.lo < b.lo ? -1 : 1))
    .some((range, i, all) => ownsSome(s.map, range, s.index) || (i > 0 && meet(all[i - 1] as KeyRange, range)));

/** Applies a `settle`: this host takes in the pieces that it covers, and discards those that were taken back. */
export const settled = (s: HostState, from: number, body: Settlement, now: number): HostState => {
  const keys = settledBy(s, from, body);
  const held = s.held.withMutations((draft) => {
    for (const key of keys) draft.delete(key);
  });
  const mine = keys.filter((key) => !isTakenBack(body, key)).map((key) => s.held.get(key) as Delegate);
  return mine.reduce((state, piece) => claimed(state, piece, now), { ...s, held } as HostState);
};

/** Takes back the pieces that peer `to` has not acknowledged, and cancels all moves to it. */
export const takenBackFrom = (s: HostState, to: number, now: number): HostState => {
  const { acked, pieces } = s.peers.get(to) as Peer;
  const isOut = ({ seqno, takenBack }: Peer['pieces'][number]): boolean => seqno > acked && !takenBack;
  const owning = pieces
    .filter(isOut)
    .reduce((state, { seqno }) => claimed(state, s.unacked.get(unackedKey(to, seqno)) as Delegate, now), s);
  const moves = s.moves.filter(({ recipient }) => recipient !== to);
  const shards = s.shards.withMutations((draft) => {
    for (const { recipient, administrator, seqno } of s.moves)
      if (recipient === to && s.shards.get(administrator)?.seqno === seqno)
        draft.set(administrator, { seqno, verdict: 'TAKEN_BACK' });
  });
  const peer: Peer = {
    ...(s.peers.get(to) as Peer),
    pieces: pieces.map((piece) => (isOut(piece) ? { ...piece, takenBack: true } : piece)),
  };
  return { ...owning, moves, shards, peers: s.peers.set(to, peer) };
};
