/** Elections: pre-vote, vote and check-quorum (README.md, "Elections"; Ongaro, 2014, sections 3.4, 6.2 and 9.6). */
import { type Booted, drawInt, type EndPoint, successor } from '../../../src/protocol/index.js';
import type { Peered, PeerMessage } from '../shared/messages.js';
import { appendedByLeader } from './leader.js';
import { lastTermOf } from './log.js';
import { configOf, isVoter, knownTo, mayCampaign, quorumOf, quorumValue, withAllMembers, withPeers } from './quorum.js';
import {
  type Context,
  type Effect,
  estimatedTime,
  isLeader,
  type Leader,
  type Progress,
  packetTo,
  type Raft,
  replying,
  silent,
} from './state.js';

/** Starts the election timer with a new random length. */
export const withNewTimer = (c: Context, r: Raft, nowMs: number): Raft => {
  const { electionTimeoutMs } = c.parameters;
  const { value, seed } = drawInt(r.seed, electionTimeoutMs, 2 * electionTimeoutMs);
  return { ...r, seed, heardMs: nowMs, waitMs: value };
};

/** A follower that knows no leader. */
export const steppedDown = (c: Context, r: Raft, nowMs: number): Raft => ({
  ...(isLeader(r) ? withNewTimer(c, r, nowMs) : r),
  role: 'follower',
  leader: null,
  votes: [],
  forced: false,
  ahead: 0,
  lead: null,
  outbound: null,
});

/** A follower in a higher term. */
export const inTerm = (c: Context, r: Raft, term: number, nowMs: number): Raft => ({
  ...steppedDown(c, r, nowMs),
  term,
  votedFor: null,
  inbound: null,
});

/** A process starts as a follower. It keeps its term, its vote and its log. */
export const rebooted = (c: Context, r: Raft, { nowMs, seed }: Booted): Raft => {
  const { voters } = configOf(r).members;
  const isFirst = voters[0]?.address === c.me && (r.term === 0 || voters.length === 1);
  const isUrgent = isLeader(r) || isFirst || !mayCampaign(c, r);
  const follower = withNewTimer(c, { ...steppedDown(c, r, nowMs), seed, inbound: null }, nowMs);
  return isUrgent ? { ...follower, waitMs: 0 } : follower;
};

export const timeoutDueMs = (r: Raft): number => (isLeader(r) ? Infinity : r.heardMs + r.waitMs);

const ownVote = (c: Context, r: Raft): readonly EndPoint[] => (isVoter(r, c.me, c.life) ? [c.me] : []);

/** The election timer has expired: the server forgets its leader, and starts a pre-vote if it may. */
export const timedOut = (c: Context, r: Raft, nowMs: number): Effect => {
  const follower = { ...withNewTimer(c, steppedDown(c, r, nowMs), nowMs), beatMs: nowMs };
  return silent(mayCampaign(c, r) ? { ...follower, role: 'preCandidate', votes: ownVote(c, r) } : follower);
};

export const canvassDueMs = (c: Context, r: Raft): number =>
  r.leader === null && (r.role !== 'follower' || !mayCampaign(c, r)) ? r.beatMs : Infinity;

/** Asks the voters that have not granted their vote yet, and asks all other known nodes for a leader. */
export const canvassed = (c: Context, r: Raft, nowMs: number): Effect => {
  const { index: configIndex, members } = configOf(r);
  const [lastIndex, lastTerm] = [r.log.last, lastTermOf(r.log)];
  const request: PeerMessage =
    r.role === 'candidate'
      ? { tag: 'requestVote', term: r.term, life: c.life, lastIndex, lastTerm, forced: r.forced, sentMs: nowMs }
      : { tag: 'preVote', term: successor(r.term), lastIndex, lastTerm, configIndex };
  const sends = knownTo(c, r).flatMap((target) => {
    const isAsked = r.role !== 'follower' && members.voters.some(({ address }) => address === target);
    if (!isAsked) return [packetTo(c, target, { tag: 'seek', configIndex })];
    return r.votes.includes(target) ? [] : [packetTo(c, target, request)];
  });
  return { state: { ...r, beatMs: nowMs + c.parameters.heartbeatPeriodMs }, sends };
};

/** A candidate in the next term. */
export const campaigning = (c: Context, r: Raft, forced: boolean, nowMs: number): Raft => ({
  ...withNewTimer(c, inTerm(c, r, successor(r.term), nowMs), nowMs),
  role: 'candidate',
  votedFor: { address: c.me, life: c.life },
  votes: ownVote(c, r),
  forced,
  ahead: estimatedTime(r.clock, nowMs) - nowMs,
  beatMs: nowMs,
});

/** A pre-candidate with a quorum starts a real election. */
export const campaignBegun = (c: Context, r: Raft, nowMs: number): Effect | undefined =>
  r.role === 'preCandidate' && r.votes.length >= quorumOf(r) ? silent(campaigning(c, r, false, nowMs)) : undefined;

/** A candidate with a quorum leads. Its first entry lets it commit the entries of earlier terms. */
export const elected = (c: Context, r: Raft, nowMs: number): Effect | undefined => {
  if (r.role !== 'candidate' || r.votes.length < quorumOf(r)) return undefined;
  const start = r.log.last + 1;
  const round = successor(r.round);
  const leader: Leader = {
    ...r,
    role: 'leader',
    leader: c.me,
    votes: [],
    forced: false,
    heardMs: nowMs,
    beatMs: nowMs,
    round,
    roundSent: false,
    lead: { start, firstRound: round, peers: [], handover: null },
  };
  // Not simulated: only groups have a first entry with data.
  const data = c.firstEntry?.(r, nowMs) ?? new Uint8Array();
  return silent(appendedByLeader(withAllMembers(c, leader, start), data, null, nowMs));
};

/**
 * Whether the server has a working leader. It then ignores candidates, so that one partitioned or removed node cannot
 * depose that leader. A request from the leader itself shows that it has stepped down.
 */
export const hasLeader = (c: Context, r: Raft, candidate: EndPoint, nowMs: number): boolean =>
  isLeader(r) || (r.leader !== null && r.leader !== candidate && nowMs < r.heardMs + c.parameters.electionTimeoutMs);

const isUpToDate = ({ log }: Raft, m: Peered<'preVote' | 'requestVote'>): boolean =>
  m.lastTerm > lastTermOf(log) || (m.lastTerm === lastTermOf(log) && m.lastIndex >= log.last);

/** A pre-vote changes no state. */
export const onPreVote = (c: Context, r: Raft, source: EndPoint, m: Peered<'preVote'>, nowMs: number): Effect => {
  // Without this answer, a candidate with the longest log and a low term could never win (etcd issue 8243).
  if (m.term <= r.term) return replying(c, r, source, { tag: 'outdated', term: r.term });
  if (hasLeader(c, r, source, nowMs) || !isUpToDate(r, m)) return silent(r);
  return replying(c, r, source, { tag: 'preVoted', term: m.term, life: c.life });
};

const withVote = (r: Raft, source: EndPoint, life: number): Raft =>
  isVoter(r, source, life) && !r.votes.includes(source) ? { ...r, votes: [...r.votes, source].sort() } : r;

export const onPreVoted = (r: Raft, source: EndPoint, m: Peered<'preVoted'>): Effect =>
  silent(r.role === 'preCandidate' && m.term === r.term + 1 ? withVote(r, source, m.life) : r);

/** A server votes even if it believes that it is a learner: it may not have the entry that promoted it yet. */
export const onRequestVote = (
  c: Context,
  r: Raft,
  source: EndPoint,
  m: Peered<'requestVote'>,
  nowMs: number,
): Effect => {
  const isFree = r.votedFor === null || (r.votedFor.address === source && r.votedFor.life === m.life);
  if (!isFree || !isUpToDate(r, m)) return silent(r);
  const state = { ...withNewTimer(c, r, nowMs), votedFor: { address: source, life: m.life } };
  const time = estimatedTime(r.clock, nowMs);
  return replying(c, state, source, {
    tag: 'voted',
    term: r.term,
    life: c.life,
    candidateLife: m.life,
    sentMs: m.sentMs,
    time,
  });
};

/** The candidate counts the voter's time from when it asked, so the log's clock does not lose the transit time. */
export const onVoted = (c: Context, r: Raft, source: EndPoint, m: Peered<'voted'>): Effect => {
  if (r.role !== 'candidate' || m.candidateLife !== c.life) return silent(r);
  const counted = withVote(r, source, m.life);
  return silent(counted === r ? r : { ...counted, ahead: Math.max(r.ahead, m.time - m.sentMs) });
};

export const quorumCheckDueMs = (c: Context, r: Raft): number =>
  isLeader(r) ? r.heardMs + c.parameters.electionTimeoutMs : Infinity;

/** A leader that has not heard from a quorum steps down. Otherwise it stops streaming to its silent followers. */
export const quorumChecked = (c: Context, r: Leader, nowMs: number, awaited: readonly EndPoint[] = []): Effect => {
  if (quorumValue(c, r, 1, ({ active }) => Number(active)) === 0) return silent(steppedDown(c, r, nowMs));
  const { voters, learners } = configOf(r).members;
  const isMember = (peer: Progress): boolean =>
    [...voters, ...learners].some(({ address }) => address === peer.address);
  // A silent follower that is `awaited` keeps its snapshot, but has not counted toward the quorum.
  const peers = r.lead.peers
    .map((peer) => (peer.mode === 'snapshot' && awaited.includes(peer.address) ? { ...peer, active: true } : peer))
    .filter((peer) => peer.active || isMember(peer))
    .map(
      (peer): Progress => (peer.active ? { ...peer, active: false } : { ...peer, mode: 'probe', next: r.log.last + 1 }),
    );
  return silent({ ...withPeers(r, peers), heardMs: nowMs });
};
