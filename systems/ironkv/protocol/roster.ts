/** Membership: how hosts join and leave (README.md, "member", "introduce", "farewell"). */
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { groupNameOf } from '../../../src/spec/groups.js';
import { successor } from '../../../src/spec/nat.js';
import type { Packet } from '../../../src/spec/packet.js';
import { bytesOfKey, textOfKey } from '../shared/commands.js';
import {
  type Body,
  type Claim,
  hostsMax,
  type MembershipStatus,
  type MemberVerdict,
  type Message,
  type Roster,
  wireMax,
} from '../shared/messages.js';
import { given, type MapEntry, rangeAt } from './delegation-map.js';
import { type Effect, firstPeer, type HostState, type Move, type Peer, packetTo, placeOf } from './state.js';

/** The membership status of the host with this index, or `undefined` if there is no such host. */
export const standingOf = ({ roster }: HostState, index: number): MembershipStatus | undefined =>
  roster.hosts[index]?.standing;

/** The index of the host at an address, or -1. */
export const indexOfHost = ({ roster }: HostState, address: EndPoint): number =>
  roster.hosts.findIndex((host) => host.address === address);

const withStanding = ({ version, hosts }: Roster, index: number, standing: MembershipStatus): Roster => ({
  version: successor(version),
  hosts: hosts.map((host, i) => (i === index ? { ...host, standing } : host)),
});

/**
 * Whether this host is the keeper, the only host that accepts membership changes. The keeper is the owner of the empty
 * key, so there is at most one.
 */
const isKeeper = ({ map, index }: HostState): boolean => (map[0] as MapEntry).host === index;

/** Whether a change is in progress: a host is still leaving, or a peer has not confirmed the roster. */
const isInFlight = ({ roster: { version, hosts }, peers }: HostState): boolean =>
  hosts.some(({ standing }) => standing === 'leaving') || [...peers.values()].some(({ knows }) => knows < version);

/** Cancels the moves that still have keys to send to a host that is no longer a member. */
const withoutMovesToLeavers = (s: HostState): HostState => {
  const isCut = ({ last, recipient }: Move): boolean => last === null && standingOf(s, recipient) !== 'member';
  const cut = s.moves.filter(isCut);
  if (cut.length === 0) return s;
  const shards = s.shards.withMutations((draft) => {
    for (const { administrator, seqno } of cut)
      if (s.shards.get(administrator)?.seqno === seqno) draft.set(administrator, { seqno, verdict: 'HAS_LEFT' });
  });
  return { ...s, shards, moves: s.moves.filter((move) => !isCut(move)) };
};

/** Adopts a roster that extends the current one. */
const withRoster = (s: HostState, roster: Roster): HostState => {
  const { me, configuration } = s.constants;
  const { parameters } = configuration;
  const more = roster.hosts.slice(s.roster.hosts.length);
  const peers = s.peers.withMutations((draft) => {
    for (const [i, { address, standing }] of roster.hosts.entries()) {
      if (standing === 'left') draft.delete(i);
      else if (i >= s.roster.hosts.length && address !== me) draft.set(i, firstPeer(parameters));
    }
  });
  return withoutMovesToLeavers({
    ...s,
    roster,
    peers,
    index: roster.hosts.findIndex(({ address }) => address === me),
    horizons: [...s.horizons, ...more.map(() => 0)],
    bounds: [...s.bounds, ...more.map(() => parameters.sessionsAnnounced)],
  });
};

const joined = (s: HostState, { host: address, key }: Message<'member'>): MemberVerdict | Roster => {
  const { version, hosts } = s.roster;
  const known = hosts.find((host) => host.address === address);
  if (known !== undefined) {
    if (known.standing !== 'member') return 'HAS_LEFT';
    return isInFlight(s) ? 'changing' : 'done';
  }
  if (s.constants.configuration.administrators.includes(address)) return 'IS_ADMINISTRATOR';
  // Not simulated: a run is too small to reach this limit.
  if (hosts.length >= hostsMax) return 'TOO_MANY_HOSTS';
  if (isInFlight(s)) return 'UNDER_WAY';
  return { version: successor(version), hosts: [...hosts, { address, key, standing: 'member' }] };
};

const leaving = (s: HostState, address: EndPoint): MemberVerdict | Roster => {
  const index = indexOfHost(s, address);
  const standing = standingOf(s, index);
  if (standing === undefined) return 'UNKNOWN_HOST';
  if (standing !== 'member') return isInFlight(s) ? 'changing' : 'done';
  if (isInFlight(s)) return 'UNDER_WAY';
  // Not simulated: the workload never removes the host that its clients start from.
  if (s.roster.hosts.filter((host) => host.standing === 'member').length < 2) return 'LAST_HOST';
  return withStanding(s.roster, index, 'leaving');
};

/** Handles an admin command to add or remove a host. */
export const processMember = (s: HostState, { source, message }: Packet<Message<'member'>>): Effect => {
  const { host, change } = message;
  const reply = (state: HostState, verdict: MemberVerdict): Effect => ({
    state,
    sends: [packetTo(s, source, { tag: 'memberReply', host, change, verdict })],
  });
  if (!s.constants.configuration.administrators.includes(source)) return reply(s, 'NOT_ADMINISTRATOR');
  if (!isKeeper(s)) return reply(s, 'NOT_KEEPER');
  const result = change === 'join' ? joined(s, message) : leaving(s, host);
  return typeof result === 'string' ? reply(s, result) : reply(withRoster(s, result), 'changing');
};

/** The pending `introduce` for a peer, or `undefined` if there is none. */
export const introductionTo = ({ roster, index, bounds }: HostState, { introduced }: Peer): Body | undefined =>
  index >= 0 && introduced < roster.version ? { tag: 'introduce', roster, bounds } : undefined;

type Introduction = Extract<Body, { tag: 'introduce' }>;

/** Whether the introduction is invalid: no correct host would send it to this host. */
export const isWrongIntroduction = (
  { roster, constants }: HostState,
  { roster: { hosts, version }, bounds }: Introduction,
): boolean =>
  (version > roster.version && hosts.length < roster.hosts.length) ||
  bounds.length !== hosts.length ||
  hosts.some(({ address }, i) => hosts.findIndex((host) => host.address === address) < i) ||
  !hosts.some(({ address }) => address === constants.me) ||
  roster.hosts.some(({ address }, i) => i < hosts.length && hosts[i]?.address !== address);

/**
 * Lets a joining host adopt its first roster from a host that is not among the initial ones. Returns `s` unchanged
 * unless the message is a valid `introduce` that starts such a host's stream.
 */
export const broughtIn = (s: HostState, source: EndPoint, { seqno, body }: Message<'deliver'>): HostState => {
  const { configuration, me } = s.constants;
  if (s.index >= 0 || source === me) return s;
  // Not simulated: only replicated IronKV takes this path.
  const isGroup = configuration.grouped === true && groupNameOf(source) !== undefined;
  if (!isGroup && configuration.joined?.includes(source) !== true) return s;
  // Not simulated: rare; a joining host must miss the first message of a host that joined earlier.
  if (seqno !== 1 || body.tag !== 'introduce' || isWrongIntroduction(s, body)) return s;
  const from = body.roster.hosts.findIndex(({ address, standing }) => address === source && standing !== 'left');
  // Not simulated: only a faulty peer fails this check.
  return from < 0 ? s : goingBy(s, from, body.roster);
};

/** Applies an `introduce` from the host with index `from`. */
export const introducedTo = (s: HostState, from: number, { roster, bounds }: Introduction): HostState => {
  const peer = s.peers.get(from) as Peer;
  const peers = s.peers.set(from, { ...peer, knows: Math.max(peer.knows, roster.version) });
  const next = goingBy({ ...s, peers }, from, roster);
  // Session bounds travel with the roster, because a host that has left cannot announce its bound to a new host.
  return { ...next, bounds: next.bounds.map((bound, i) => Math.max(bound, bounds[i] ?? 0)) };
};

/** Adopts a peer's roster if it is newer. */
const goingBy = (s: HostState, from: number, roster: Roster): HostState => {
  if (roster.version <= s.roster.version) return s;
  // Wait for the leaving host's own `farewell`. Without its map, this host would redirect to a host that is gone.
  if (
    s.index >= 0 &&
    s.roster.hosts.some(({ standing }, i) => standing !== 'left' && roster.hosts[i]?.standing === 'left')
  )
    return s;
  const next = withRoster(s, roster);
  // A new host redirects all keys to the host that introduced it, because the first host may have left.
  return s.index < 0 ? { ...next, map: [{ lo: '', host: from }] } : next;
};

/** Whether this leaving host has nothing left, and no peer will send it more pieces. */
const isFree = (s: HostState): boolean =>
  standingOf(s, s.index) === 'leaving' &&
  s.moves.length === 0 &&
  s.map.every(({ host }) => host !== s.index) &&
  s.map.length <= wireMax.ranges &&
  s.held.size === 0 &&
  [...s.peers.values()].every(({ knows, pieces }) => knows >= s.roster.version && pieces.length === 0);

/** Whether this host may open sessions: only after joining, and only while it can still announce them. */
export const mayOpen = (s: HostState): boolean => {
  const standing = standingOf(s, s.index);
  if (standing !== 'leaving') return standing === 'member';
  return [...s.peers.values()].every(({ introduced }) => introduced <= s.roster.version);
};

/** Whether all peers have acknowledged this host's `farewell`, so that its process may exit. */
export const hasLeft = (s: HostState): boolean =>
  standingOf(s, s.index) === 'leaving' &&
  [...s.peers.values()].every(({ introduced, sent, acked }) => introduced > s.roster.version && sent === acked);

/** The `farewell` for a peer, or `undefined` if it was already sent or is not yet allowed. */
export const farewellTo = (s: HostState, { introduced, announced }: Peer): Body | undefined => {
  // Clients may keep using the sessions that this host opened, so it must announce them all before it leaves.
  if (introduced > s.roster.version || announced < (s.bounds[s.index] ?? 0) || !isFree(s)) return undefined;
  return { tag: 'farewell', map: s.map.map(({ lo, host }): Claim => ({ lo: bytesOfKey(lo), host })) };
};

/** Whether the `farewell` is invalid: no correct host would send it. */
export const isWrongFarewell = (s: HostState, from: number, map: readonly Claim[]): boolean => {
  // Not simulated: only a faulty peer fails this check.
  if (standingOf(s, from) !== 'leaving' || map[0]?.lo.length !== 0) return true;
  return map.some(({ lo, host }, i) => {
    const next = map[i + 1];
    const ascends = next === undefined || textOfKey(lo) < textOfKey(next.lo);
    return !ascends || host === from || standingOf(s, host) !== 'member';
  });
};

/** Marks host `from` as left, and reassigns its ranges according to the map in its `farewell`. */
export const leftBy = (s: HostState, from: number, map: readonly Claim[]): HostState => {
  const told = map.map(({ lo, host }): MapEntry => ({ lo: textOfKey(lo), host }));
  let repaired = s.map;
  for (const [position, { host }] of s.map.entries()) {
    if (host !== from) continue;
    const range = rangeAt(s.map, position);
    for (const [i, claim] of told.entries()) {
      const lo = claim.lo > range.lo ? claim.lo : range.lo;
      const next = told[i + 1]?.lo ?? null;
      const hi = next === null || (range.hi !== null && range.hi < next) ? range.hi : next;
      if (hi === null || lo < hi) repaired = given(repaired, { lo, hi }, claim.host);
    }
  }
  const unacked = s.unacked.withMutations((draft) => {
    for (const key of s.unacked.keys()) if (placeOf(key).peer === from) draft.delete(key);
  });
  const moves = s.moves.filter(({ recipient }) => recipient !== from);
  return withRoster({ ...s, map: repaired, unacked, moves }, withStanding(s.roster, from, 'left'));
};
