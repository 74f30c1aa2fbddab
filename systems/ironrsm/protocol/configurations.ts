/**
 * Who may act in a configuration, and how a replica gets from one to the next (README.md, "Configurations"; Lamport,
 * Malkhi and Zhou, Reconfiguring a State Machine, 2010, section 3.2).
 */
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Packet } from '../../../src/spec/packet.js';
import {
  type Ballot,
  configurationOf,
  firstBallotOf,
  type Membership,
  type MembersRequest,
  type Message,
  type RsmMessage,
} from '../shared/messages.js';
import { changed } from './membership.js';
import { acceptorWith, indexIn, membershipOf, packetTo, quorumOf, type Replica, withRoles } from './state.js';

/** Whether this replica, in the life that it has, belongs to the configuration that it has come to. */
export const isMember = (s: Replica): boolean =>
  membershipOf(s).members.some(({ address, life }) => address === s.constants.me && life === s.life);

/** Whether a ballot is of the configuration that this replica has come to. */
export const isCurrent = (s: Replica, ballot: Ballot): boolean =>
  configurationOf(ballot) === membershipOf(s).configuration;

/** Those that are no members, and may be ahead or behind: awaited, removed, or named by the cluster's file. */
const outsiders = (s: Replica): readonly EndPoint[] => {
  const { awaited, former } = membershipOf(s);
  const known = [...(awaited === null ? [] : [awaited]), ...former].map(({ address }) => address);
  const all = [...known, ...(s.constants.configuration.joined ?? [])];
  return [...new Set(all)].filter((address) => indexIn(s, address) < 0);
};

/** Whether somebody is still to become a member: it is awaited, or in the cluster's file and was never removed. */
export const expectsNewcomer = (s: Replica): boolean => {
  const { awaited, former } = membershipOf(s);
  const isNew = (address: EndPoint): boolean => indexIn(s, address) < 0 && former.every((f) => f.address !== address);
  return awaited !== null || s.constants.configuration.joined?.some(isNew) === true;
};

/** Whether what was decided is told to `address`, and believed when it tells it. */
export const isOutsider = (s: Replica, address: EndPoint): boolean => outsiders(s).includes(address);

/** Who leads first: whoever led, and else the next one. */
const leaderAfter = (was: Membership, { members }: Membership, leader: number): number => {
  const before = was.members[leader];
  const index = members.findIndex(({ address }) => address === before?.address);
  // The next one has moved up.
  if (index < 0) return leader % members.length;
  return members[index]?.life === before?.life ? index : (index + 1) % members.length;
};

/** `s`, which executed on from where `before` was: where that led to another configuration, it begins anew in it. */
export const inConfiguration = (before: Replica, s: Replica): Replica => {
  const is = membershipOf(s);
  const was = membershipOf(before);
  if (is.configuration === was.configuration) return s;
  const maxBal = firstBallotOf(is.configuration);
  const none = is.members.map(() => 0);
  return withRoles(s, {
    proposer: { ...s.proposer, phase: 'idle' },
    // Nothing of an earlier configuration counts: what it chose from `since` on is void.
    acceptor: acceptorWith(s.acceptor, {
      maxBal,
      votes: PersistentMap.empty(),
      voteBytes: 0,
      truncationPoint: is.since,
      checkpoints: none,
    }),
    learner: { maxBal, slots: PersistentMap.empty() },
    election: {
      ...s.election,
      view: { seqno: maxBal.seqno + 1, proposer: leaderAfter(was, is, s.election.view.proposer) },
      suspectors: [],
    },
    reads: { ...s.reads, round: 0, confirmed: none },
  });
};

/** The request of a replica that asks to be let in; `undefined` where it asks in vain, or for nothing. */
export const joinRequest = (
  s: Replica,
  source: EndPoint,
  { configuration, life }: Message<'join'>,
): MembersRequest | undefined => {
  const { members, awaited, configuration: mine } = membershipOf(s);
  const index = indexIn(s, source);
  const member = index < 0 && awaited?.address === source ? members.length : index;
  if (configuration !== mine || member < 0 || members[member]?.life === life) return undefined;
  return { tag: 'replace', configuration, member, life };
};

/** An administrator's order; `undefined` where it is none, or cannot be followed. */
export const changeRequest = (s: Replica, source: EndPoint, m: Message<'change'>): MembersRequest | undefined => {
  if (s.constants.configuration.administrators?.includes(source) !== true) return undefined;
  const membership = membershipOf(s);
  return changed(membership, m, 0) === membership ? undefined : m;
};

/** What a replica that does not belong to the cluster says instead of heartbeats. */
export const askingToJoin = (s: Replica): readonly Packet<RsmMessage>[] => {
  const { configuration, members } = membershipOf(s);
  const all = [...members.map(({ address }) => address), ...outsiders(s)];
  return all
    .filter((address) => address !== s.constants.me)
    .map((address) => packetTo(s, address, { tag: 'join', configuration, life: s.life }));
};

/** Whether this replica was removed, and a majority of those that go on have what it has. */
export const hasLeft = (s: Replica): boolean => {
  const { former, since } = membershipOf(s);
  // Whoever comes back to that address in another life executes its removal too.
  if (!former.some(({ address, life }) => address === s.constants.me && life === s.life)) return false;
  return s.acceptor.checkpoints.filter((opsComplete) => opsComplete >= since).length >= quorumOf(s);
};

/**
 * The first state of a replica whose process ended without leaving what it promised, or that is new: in this life it
 * belongs to the cluster once the log says so.
 */
export const comingBack = (initial: Replica, life: number): Replica => ({ ...initial, life });
