/** A leader's side of replication (README.md, "Replication"; Ongaro, 2014, sections 3.5, 3.6 and 10.2). */
import { add, type EndPoint, type Packet } from '../../../src/protocol/index.js';
import type { Entry, Members, Peered, PeerMessage } from '../shared/messages.js';
import { bytesBetween, entriesFrom, termAt, withEntry } from './log.js';
import { isVoter, progressOf, quorumValue, withPeers, withProgress } from './quorum.js';
import {
  type Context,
  clockAfter,
  type Effect,
  isLeader,
  type Leader,
  measuringFrom,
  type Progress,
  packetTo,
  type Raft,
  replying,
  silent,
} from './state.js';

/** The stamp of an entry that the leader appends now. */
export const stampAt = (r: Leader, nowMs: number): number => add(nowMs, r.ahead);

/** The leader with one more entry. */
export const appendedByLeader = (r: Leader, data: Uint8Array, members: Members | null, nowMs: number): Leader => {
  const stamp = stampAt(r, nowMs);
  const entry = { term: r.term, stamp, data, members };
  const log = withEntry(r.log, entry);
  const configs = members === null ? r.configs : [...r.configs, { index: log.last, members }];
  return measuringFrom({ ...r, log, configs, clock: clockAfter(r.clock, stamp, nowMs) }, [entry], nowMs);
};

/** A leader that is leaving appends nothing, so that its successor can have the whole log. */
export const mayPropose = (c: Context, r: Raft): r is Leader =>
  isLeader(r) && r.lead.handover === null && isVoter(r, c.me, c.life);

/** The index that the leader and all its followers have. */
export const stableIndex = (r: Leader): number =>
  r.lead.peers.reduce((low, { match }) => Math.min(low, match), r.log.last);

const appendFor = (r: Leader, { next }: Progress, count: number): PeerMessage => ({
  tag: 'append',
  term: r.term,
  prevIndex: next - 1,
  prevTerm: termAt(r.log, next - 1) as number,
  entries: entriesFrom(r.log, next, count),
  commit: r.commit,
  stable: stableIndex(r),
  round: r.round,
});

const afterSending = (r: Leader, peer: Progress, count: number): Progress => ({
  address: peer.address,
  life: peer.life,
  mode: peer.mode,
  next: peer.next + count,
  match: peer.match,
  round: peer.round,
  sentRound: r.round,
  sentCommit: r.commit,
  active: peer.active,
});

const sendingAppend = (c: Context, r: Leader, peer: Progress, count: number): Effect => {
  const state = withProgress(r, afterSending(r, peer, count));
  return replying(c, r.roundSent ? state : { ...state, roundSent: true }, peer.address, appendFor(state, peer, count));
};

/** How many entries fit into the next append, within the limits of one message and of the follower's window. */
const sendableTo = ({ parameters: p }: Context, { log }: Leader, { next, match }: Progress): number => {
  const countMax = Math.min(log.last + 1 - next, p.catchUpOpsMax, p.inflightEntriesMax - (next - 1 - match));
  if (countMax <= 0) return 0;
  const inflightBytes = bytesBetween(log, match + 1, next - 1);
  let bytes = 0;
  for (let count = 0; count < countMax; count++) {
    if (inflightBytes + bytes >= p.inflightBytesMax) return count;
    bytes += (log.entries.get(next + count) as Entry).data.length;
    if (count > 0 && bytes > p.catchUpBytesMax) return count;
  }
  return countMax;
};

/** The followers for which the leader has entries, a commit index or a read round that it has not sent. */
export const followersWithNews = (c: Context, r: Raft): readonly EndPoint[] => {
  if (!isLeader(r)) return [];
  const hasNews = (peer: Progress): boolean =>
    peer.sentCommit < r.commit || peer.sentRound < r.round || sendableTo(c, r, peer) > 0;
  return r.lead.peers.filter((peer) => peer.mode === 'stream' && hasNews(peer)).map(({ address }) => address);
};

/** Sends a follower as many entries as fit, possibly none, without waiting for earlier acknowledgements. */
export const replicated = (c: Context, r: Leader, to: EndPoint): Effect | undefined => {
  const peer = progressOf(r, to);
  return peer?.mode === 'stream' ? sendingAppend(c, r, peer, sendableTo(c, r, peer)) : undefined;
};

/** The offer of the outbound snapshot, if there is one. */
export const offersTo = (c: Context, { term, outbound }: Raft, to: EndPoint): readonly Packet<PeerMessage>[] => {
  if (outbound === null) return [];
  const { index, lastTerm, config } = outbound;
  return [packetTo(c, to, { tag: 'snapshot', term, index, lastTerm, config })];
};

/** An empty append at `next` makes the follower report any gap, so a heartbeat also recovers from lost messages. */
export const heartbeatSent = (c: Context, r: Leader, nowMs: number): Effect => {
  const { peers, handover } = r.lead;
  const sends = peers.flatMap((peer) =>
    peer.mode === 'snapshot' ? offersTo(c, r, peer.address) : [packetTo(c, peer.address, appendFor(r, peer, 0))],
  );
  const lead = {
    ...r.lead,
    peers: peers.map((peer) => (peer.mode === 'snapshot' ? peer : afterSending(r, peer, 0))),
    handover: handover === null || nowMs >= handover.untilMs ? null : { ...handover, urged: false },
  };
  return { state: { ...r, lead, roundSent: true, beatMs: nowMs + c.parameters.heartbeatPeriodMs }, sends };
};

/** A new incarnation has none of the entries that the earlier one acknowledged. */
const inIncarnation = (peer: Progress, life: number): Progress =>
  peer.life === life ? peer : { ...peer, life, match: 0, round: 0, mode: peer.mode === 'stream' ? 'probe' : peer.mode };

export const onAppended = (r: Leader, source: EndPoint, m: Peered<'appended'>): Effect => {
  const known = progressOf(r, source);
  if (known === undefined || m.match > r.log.last || m.round > r.round) return silent(r);
  const peer = inIncarnation(known, m.life);
  const match = Math.max(peer.match, m.match);
  const streams = match >= (peer.mode === 'snapshot' ? r.log.base : peer.next - 1);
  return silent(
    withProgress(r, {
      address: source,
      life: m.life,
      mode: streams ? 'stream' : peer.mode,
      next: streams ? match + 1 : peer.next,
      match,
      round: Math.max(peer.round, m.round),
      sentRound: peer.sentRound,
      sentCommit: peer.sentCommit,
      active: true,
    }),
  );
};

/** The leader skips its own entries of later terms than the follower's hint, so it probes once for each term. */
const nextAfter = ({ log }: Leader, peer: Progress, m: Peered<'rejected'>): number => {
  let index = Math.min(m.hintIndex, m.prevIndex - 1, log.last);
  while (index > peer.match && (termAt(log, index) ?? 0) > m.hintTerm) index--;
  return Math.max(index, peer.match) + 1;
};

export const onRejected = (c: Context, r: Leader, source: EndPoint, m: Peered<'rejected'>): Effect => {
  const known = progressOf(r, source);
  if (known === undefined) return silent(r);
  const peer: Progress = { ...inIncarnation(known, m.life), active: true };
  // A pipeline causes one rejection for each append after a gap. Only the answer to the current probe counts.
  const isCurrent = peer.mode === 'stream' ? m.prevIndex > peer.match : m.prevIndex === peer.next - 1;
  if (peer.mode === 'snapshot' || !isCurrent) return silent(withProgress(r, peer));
  const next = nextAfter(r, peer, m);
  if (next > r.log.base) return sendingAppend(c, r, { ...peer, mode: 'probe', next }, 0);
  const state = withProgress(r, { ...peer, mode: 'snapshot', next: r.log.base + 1 });
  return { state, sends: offersTo(c, state, source) };
};

/** Only an entry of the leader's own term is committed by counting (Ongaro and Ousterhout, 2014, figure 8). */
export const committed = (c: Context, r: Leader): Effect | undefined => {
  const commit = quorumValue(c, r, r.log.last, ({ match }) => match);
  return commit > r.commit && commit >= r.lead.start ? silent({ ...r, commit }) : undefined;
};

/** After compaction, a follower whose next entry is gone is probed at the log's base. */
export const withoutCompacted = (r: Leader): Leader =>
  withPeers(
    r,
    r.lead.peers.map((peer): Progress => {
      if (peer.next > r.log.base) return peer;
      return { ...peer, mode: peer.mode === 'stream' ? 'probe' : peer.mode, next: r.log.base + 1 };
    }),
  );
