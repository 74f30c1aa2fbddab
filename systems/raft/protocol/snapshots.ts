/** Log compaction and snapshot transfer (README.md, "Compaction and snapshots"; Ongaro, 2014, chapter 5). */

import { E, type EndPoint, equalBytes } from '../../../src/protocol/index.js';
import { sliceOfParts } from '../../../src/replication/shared/index.js';
import { catchUpFactor, compactionEntries, type Image, joinedHead, type Pieces } from '../shared/core.js';
import type { Config, Cursor, Entry, Peered } from '../shared/messages.js';
import { isSplit, joinedApp, preferredCursor, splitPieceAt } from '../shared/split-image.js';
import { digestAt, hashAssembled, pieceWithDigest } from '../shared/verified-image.js';
import { hasEntry } from './follower.js';
import { offersTo, stableIndex, withoutCompacted } from './leader.js';
import { compactedTo, emptyLogAt, termAt } from './log.js';
import { progressOf, withProgress } from './quorum.js';
import {
  type Context,
  type Effect,
  type Inbound,
  isLeader,
  type Leader,
  type Outbound,
  packetTo,
  type Raft,
  replying,
  silent,
} from './state.js';

/** The last entry that no follower which is catching up needs. */
const unneededIndex = (r: Raft): number => {
  if (!isLeader(r)) return r.log.last;
  const streamed = r.lead.peers.filter(({ mode }) => mode === 'stream').map(({ match }) => match);
  return Math.min(r.outbound?.index ?? r.log.last, ...streamed);
};

/** The index to which a server without host code compacts, if that is worth a step. */
export const compactionTargets = ({ parameters: p }: Context, r: Raft, baseMin = 0): readonly number[] => {
  const { log, applied } = r;
  // Not simulated: only a user's service has builds.
  if (baseMin > log.base) return [baseMin];
  const stable = isLeader(r) ? stableIndex(r) : r.stable;
  const unneeded = unneededIndex(r);
  const enough = Math.min(compactionEntries, p.retainOpsMax);
  if (applied - log.base < enough && log.bytes <= p.retainBytesMax) return [];
  let { base, bytes } = log;
  for (; base < applied; base++) {
    const factor = base < unneeded ? 1 : catchUpFactor;
    if (base >= stable && applied - base <= factor * p.retainOpsMax && bytes <= factor * p.retainBytesMax) break;
    bytes -= (log.entries.get(base + 1) as Entry).data.length;
  }
  return base > log.base ? [base] : [];
};

/** A server may drop any applied entries. */
export const compacted = (r: Raft, base: number): Effect | undefined => {
  if (!Number.isInteger(base) || base <= r.log.base || base > r.applied) return undefined;
  const state = { ...r, log: compactedTo(r.log, base) };
  return silent(isLeader(state) ? withoutCompacted(state) : state);
};

/** Whether a follower needs a snapshot, and the leader has none that its log continues. */
export const needsSnapshot = (r: Raft): r is Leader =>
  isLeader(r) && r.lead.peers.some(({ mode }) => mode === 'snapshot') && (r.outbound?.index ?? -1) < r.log.base;

/** The leader captures its applied state, and offers it. */
export const snapshotTaken = (c: Context, r: Leader, { head, tail, app }: Image, headDigest?: number): Effect => {
  const lastTerm = termAt(r.log, r.applied) as number;
  const state = {
    ...r,
    outbound: {
      index: r.applied,
      lastTerm,
      config: r.configs[0] as Config,
      head,
      ...(tail && { tail }),
      app,
      ...(headDigest !== undefined && { headDigest }),
    },
  };
  const waiting = r.lead.peers.filter(({ mode }) => mode === 'snapshot');
  return { state, sends: waiting.flatMap(({ address }) => offersTo(c, state, address)) };
};

const acknowledging = (c: Context, r: Raft, leader: EndPoint, match: number): Effect =>
  replying(c, r, leader, { tag: 'appended', term: r.term, life: c.life, match, round: 0 });

const pulling = (c: Context, r: Raft, leader: EndPoint, inbound: Inbound): Effect => {
  const { index, at } = inbound;
  const state = { ...r, inbound };
  return at === null ? silent(state) : replying(c, state, leader, { tag: 'pull', term: r.term, index, at });
};

/**
 * The leader repeats its offer with every heartbeat, and the follower then repeats its last request. It may put
 * off a transfer, which it does after it has discarded a copy.
 */
export const onSnapshot = (
  c: Context,
  r: Raft,
  source: EndPoint,
  m: Peered<'snapshot'>,
  pieces: Pieces,
  isPutOff = false,
): Effect => {
  const { index, lastTerm, config } = m;
  if (hasEntry(r, index, lastTerm)) return acknowledging(c, r, source, index);
  if (isPutOff) return silent(r);
  if (r.inbound !== null && r.inbound.index >= index) return pulling(c, r, source, r.inbound);
  const at: Cursor = { tag: 'head', offset: 0 };
  return pulling(c, r, source, { index, lastTerm, config, at, head: [], app: pieces.initial });
};

const dataAt = (
  outbound: Outbound,
  at: Cursor,
  bytesMax: number,
  pieces: Pieces,
): Pick<Peered<'piece'>, 'bytes' | 'next'> | undefined => {
  if (isSplit(outbound)) return splitPieceAt(pieces, outbound, at, bytesMax);
  if (at.tag === 'head') {
    const { bytes, hasMore } = sliceOfParts(outbound, at.offset, bytesMax);
    return { bytes, next: hasMore ? { tag: 'head', offset: at.offset + bytesMax } : { tag: 'app', after: null } };
  }
  const piece = pieces.piece(outbound.app, at.after, bytesMax);
  return piece && { bytes: piece.bytes, next: piece.next && { tag: 'app', after: piece.next } };
};

const pieceAt: typeof dataAt = (outbound, at, bytesMax, pieces) =>
  pieceWithDigest(outbound, at, () => dataAt(outbound, at, bytesMax, pieces));

/** A leader may answer with the pieces at any `cursors`, because a follower takes only the one that it expects. */
export const onPull = (
  c: Context,
  r: Leader,
  source: EndPoint,
  { index, at }: Peered<'pull'>,
  pieces: Pieces,
  cursors: readonly Cursor[] = [at],
): Effect => {
  const peer = progressOf(r, source);
  // Not simulated: rare; a pull must arrive after the leader has dropped its sender.
  if (peer === undefined) return silent(r);
  const state = withProgress(r, { ...peer, active: true });
  const sends = cursors.flatMap((from) => {
    const piece = r.outbound?.index === index && pieceAt(r.outbound, from, c.parameters.pieceBytesMax, pieces);
    return piece ? [packetTo(c, source, { tag: 'piece', term: r.term, index, at: from, ...piece })] : [];
  });
  return { state, sends };
};

const isSameCursor = (a: Cursor, b: Cursor): boolean => {
  if (a.tag === 'head' || b.tag === 'head') return a.tag === 'head' && b.tag === 'head' && a.offset === b.offset;
  return a.after === null || b.after === null ? a.after === b.after : equalBytes(a.after, b.after);
};

export const onPiece = (c: Context, r: Raft, source: EndPoint, m: Peered<'piece'>, pieces: Pieces): Effect => {
  const { inbound } = r;
  if (inbound?.index !== m.index || inbound.at === null || !isSameCursor(inbound.at, m.at)) return silent(r);
  const digest = digestAt(m.at);
  if (digest !== undefined) return pulling(c, r, source, { ...inbound, at: null, digest });
  if (m.at.tag === 'head')
    return pulling(c, r, source, { ...inbound, at: preferredCursor(m.next), head: [...inbound.head, m.bytes] });
  const app = joinedApp(pieces, inbound, m.bytes);
  // Not simulated: only a faulty peer fails this check.
  if (E.isLeft(app)) return silent({ ...r, inbound: null });
  hashAssembled(pieces, inbound, app.right, m.bytes);
  return pulling(c, r, source, { ...inbound, at: m.next, app: app.right });
};

/**
 * The image of a complete inbound snapshot; `undefined` if the log has reached its index meanwhile. Installing it then
 * would undo applied entries, or drop acknowledged ones.
 */
export const imageToInstall = (r: Raft, { index, lastTerm, head, app }: Inbound): Image | undefined =>
  hasEntry(r, index, lastTerm) ? undefined : { head: joinedHead(head), app };

/** The state machine has taken over the inbound snapshot, which replaces the whole log. */
export const installed = (c: Context, r: Raft, { index, lastTerm, config }: Inbound): Effect => {
  const log = emptyLogAt(index, lastTerm);
  const state = { ...r, log, configs: [config], commit: index, applied: index, inbound: null };
  // Not simulated: a host installs in the step of the last piece, so it still knows the leader.
  return r.leader === null ? silent(state) : acknowledging(c, state, r.leader, index);
};
