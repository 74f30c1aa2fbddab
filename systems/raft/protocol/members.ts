/** Membership changes and leadership transfer (README.md, "Membership"; Ongaro, 2014, chapter 4 and section 3.10). */
import type { EndPoint } from '../../../src/protocol/index.js';
import { caughtUpEntries, type MemberChange } from '../shared/core.js';
import { type Members, type Peered, peerWireMax, type ServerId, type Voter } from '../shared/messages.js';
import { steppedDown } from './election.js';
import { appendedByLeader, heartbeatSent, mayPropose, stampAt } from './leader.js';
import { configOf, isVoter, newProgress, progressOf, withAllMembers, withPeers } from './quorum.js';
import {
  type Context,
  type Effect,
  isLeader,
  type Leader,
  measuredBy,
  type Progress,
  packetTo,
  type Raft,
  replying,
  silent,
} from './state.js';

/**
 * One change at a time, and only after an entry of the leader's own term is committed. Otherwise an uncommitted change
 * of an earlier leader could still take effect, with a quorum that does not overlap the new one (Ongaro, 2015).
 */
export const mayReconfigure = (c: Context, r: Raft): r is Leader =>
  mayPropose(c, r) && r.configs.length === 1 && r.applied >= r.lead.start;

const reconfigured = (c: Context, r: Leader, voters: readonly Voter[], change: MemberChange, nowMs: number): Leader => {
  const learners = change.peers
    .filter((peer) => voters.every(({ address }) => address !== peer.address))
    .map(({ address, key }) => ({ address, key }));
  const members: Members = { voters, learners, former: change.former };
  const data = change.data(stampAt(r, nowMs), measuredBy(r, nowMs));
  return withAllMembers(c, appendedByLeader(r, data, members, nowMs), r.log.last + 1);
};

const votersWithout = (r: Raft, removed: EndPoint | null): readonly Voter[] =>
  configOf(r).members.voters.filter(({ address }) => address !== removed);

/** Appends a change that adds no voter, and removes at most one; `undefined` if no voter would be left. */
export const changeProposed = (
  c: Context,
  r: Leader,
  change: MemberChange,
  removed: EndPoint | null,
  nowMs: number,
): Leader | undefined => {
  const voters = votersWithout(r, removed);
  return voters.length === 0 ? undefined : reconfigured(c, r, voters, change, nowMs);
};

/**
 * The servers that have caught up and do not vote. Each must have acknowledged the current configuration, so a delayed
 * acknowledgement of a lost incarnation cannot replace its successor.
 */
export const caughtUp = (c: Context, r: Raft): readonly ServerId[] => {
  if (!mayReconfigure(c, r)) return [];
  const needed = Math.max(configOf(r).index, r.commit - caughtUpEntries);
  return r.lead.peers.filter((p) => p.mode === 'stream' && p.match >= needed && !isVoter(r, p.address, p.life));
};

/**
 * Appends the next step that makes `server` a voter. An earlier incarnation at its address is removed by an entry of
 * its own: after a swap in one step, a quorum with the old incarnation and a quorum with the new one need not overlap.
 */
export const promotionProposed = (
  c: Context,
  r: Leader,
  { address, life }: ServerId,
  change: MemberChange,
  nowMs: number,
): Leader => {
  const voters = votersWithout(r, address);
  if (voters.length < configOf(r).members.voters.length)
    return reconfigured(c, r, voters, { ...change, data: () => new Uint8Array() }, nowMs);
  const key = change.peers.find((peer) => peer.address === address)?.key ?? '';
  return reconfigured(c, r, [...voters, { address, key, life }], change, nowMs);
};

/**
 * A node without a leader has asked for one. The leader starts replicating to it, even if it is not a member. Every
 * server names its voters if the node has another configuration, because the node may not know the leader's address.
 */
export const greeted = (c: Context, r: Raft, source: EndPoint, configIndex: number): Effect => {
  if (isLeader(r)) {
    const isNew = progressOf(r, source) === undefined;
    return silent(isNew ? withPeers(r, [...r.lead.peers, newProgress(source, r.log.last + 1)]) : r);
  }
  const { index, members } = configOf(r);
  if (index === configIndex) return silent(r);
  return replying(c, r, source, {
    tag: 'introduce',
    peers: members.voters.map(({ address, key }) => ({ address, key })),
  });
};

// Not simulated: all nodes of a run are in its cluster configuration, so an introduction adds none.
export const onIntroduce = (c: Context, r: Raft, { peers }: Peered<'introduce'>): Effect => {
  const added = peers.filter(
    ({ address, key }) =>
      !c.contacts.includes(address) && !r.introduced.some((known) => known.address === address && known.key === key),
  );
  if (added.length === 0) return silent(r);
  const kept = r.introduced.filter((known) => added.every(({ address }) => address !== known.address));
  return silent({ ...r, introduced: [...kept, ...added].slice(-peerWireMax.peers) });
};

/** The other voters that receive entries, the one with the longest log first. */
export const successorsOf = (r: Leader): readonly Progress[] =>
  r.lead.peers.filter((p) => p.mode === 'stream' && isVoter(r, p.address, p.life)).sort((a, b) => b.match - a.match);

/** The leader stops appending until `to` has taken over, or for one election timeout. */
export const handoverBegun = (c: Context, r: Raft, to: EndPoint, nowMs: number): Effect | undefined => {
  if (!mayPropose(c, r) || successorsOf(r).every(({ address }) => address !== to)) return undefined;
  const handover = { to, untilMs: nowMs + c.parameters.electionTimeoutMs, urged: false };
  return silent({ ...r, lead: { ...r.lead, handover } });
};

/** Once the successor has the whole log, the leader tells it to campaign. */
export const successorUrged = (c: Context, r: Leader): Effect | undefined => {
  const { handover } = r.lead;
  if (handover === null || handover.urged || progressOf(r, handover.to)?.match !== r.log.last) return undefined;
  const state = { ...r, lead: { ...r.lead, handover: { ...handover, urged: true } } };
  return replying(c, state, handover.to, { tag: 'timeoutNow', term: r.term });
};

/** A leader that has applied its own removal announces the commit, names a successor and steps down. */
export const abdicated = (c: Context, r: Leader, nowMs: number): Effect | undefined => {
  if (r.configs.length > 1 || isVoter(r, c.me, c.life)) return undefined;
  const { state, sends } = heartbeatSent(c, r, nowMs);
  const [best] = successorsOf(r);
  // Not simulated: rare; no other voter may be receiving entries when the leader leaves.
  const urges = best === undefined ? [] : [packetTo(c, best.address, { tag: 'timeoutNow', term: r.term })];
  return { state: steppedDown(c, state, nowMs), sends: [...sends, ...urges] };
};
