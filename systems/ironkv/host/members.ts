/**
 * Membership changes. The owner of the empty key maintains the roster, and every host sends its roster to all peers
 * (README.md, "member", "introduce", "farewell").
 */
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { successor } from '../../../src/spec/nat.js';
import { bytesOfKey, textOfKey } from '../shared/commands.js';
import {
  type Body,
  type HostEntry,
  hostsMax,
  type MembershipStatus,
  type MemberVerdict,
  type Message,
  type Roster,
  wireMax,
} from '../shared/messages.js';
import type { Cluster } from './cluster.js';
import type { Custody } from './custody.js';
import type { Holdings, Mover } from './mover.js';
import type { StepScope } from './step-scope.js';

type Introduction = Extract<Body, { tag: 'introduce' }>;

/** Maintains this host's roster, and handles its own joining and leaving. */
export class Members {
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #holdings: Holdings;
  readonly #mover: Mover;
  readonly #custody: Custody;

  constructor(cluster: Cluster, scope: StepScope, holdings: Holdings, mover: Mover, custody: Custody) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#holdings = holdings;
    this.#mover = mover;
    this.#custody = custody;
  }

  /** Whether all peers have acknowledged this host's `farewell`, so that its process may exit. */
  get hasLeft(): boolean {
    const { peers } = this.#holdings.deliveries;
    const { version } = this.#cluster.roster;
    if (this.#cluster.standingOf(this.#cluster.myIndex) !== 'leaving') return false;
    for (const { introduced, unacked } of peers.values()) {
      if (introduced <= version || unacked.length > 0) return false;
    }
    return true;
  }

  /** Whether this host may open sessions. It stops at its first `farewell`, after which it cannot announce them. */
  get mayOpen(): boolean {
    const standing = this.#cluster.standingOf(this.#cluster.myIndex);
    if (standing !== 'leaving') return standing === 'member';
    const { version } = this.#cluster.roster;
    for (const { introduced } of this.#holdings.deliveries.peers.values()) if (introduced > version) return false;
    return true;
  }

  /** Handles an admin command to add or remove a host. */
  order(source: EndPoint, { host, key, change }: Message<'member'>): MemberVerdict {
    const { administrators, indexOf, myIndex } = this.#cluster;
    if (!administrators.has(source)) return 'NOT_ADMINISTRATOR';
    if (this.#holdings.map.hostAt(0) !== myIndex) return 'NOT_KEEPER';
    const index = indexOf.get(host);
    const standing = index === undefined ? undefined : this.#cluster.standingOf(index);
    const progress = this.#isInFlight() ? 'changing' : 'done';
    if (change === 'join') {
      if (standing !== undefined) return standing === 'member' ? progress : 'HAS_LEFT';
      return this.#join(host, key);
    }
    if (index === undefined) return 'UNKNOWN_HOST';
    return standing === 'member' ? this.#leave(index) : progress;
  }

  /** Sends `introduce` to each peer that has not been sent the current roster, if flow control allows. */
  introduce(): void {
    const { roster, myIndex } = this.#cluster;
    if (myIndex < 0) return;
    const { deliveries, sessions } = this.#holdings;
    for (const [index, peer] of deliveries.peers) {
      if (peer.introduced >= roster.version || !deliveries.hasRoom(index)) continue;
      this.#scope.record({ action: 'introduce', witness: index });
      peer.introduced = roster.version;
      deliveries.send(index, { tag: 'introduce', roster, bounds: sessions.bounds.slice() });
    }
  }

  /** Takes `farewell` for each peer, once this host is leaving and has nothing left. */
  takeLeave(): void {
    if (this.#cluster.standingOf(this.#cluster.myIndex) !== 'leaving' || !this.#isFree()) return;
    const { map, deliveries, sessions } = this.#holdings;
    const { version } = this.#cluster.roster;
    const bound = sessions.bounds[this.#cluster.myIndex] as number;
    for (const [index, peer] of deliveries.peers) {
      if (peer.introduced > version || peer.announced < bound || !deliveries.hasRoom(index)) continue;
      this.#scope.record({ action: 'farewell', witness: index });
      peer.introduced = successor(version);
      const claims = map.entries().map(({ lo, host }) => ({ lo: bytesOfKey(lo), host }));
      deliveries.send(index, { tag: 'farewell', map: claims });
    }
  }

  /** Whether a peer's number of horizons is valid: one per host, or fewer if its roster is older. */
  isAsMany(sender: number, openers: number): boolean {
    const { hosts, roster } = this.#cluster;
    if (openers === hosts.length) return true;
    return openers < hosts.length && this.#holdings.deliveries.peer(sender).knows < roster.version;
  }

  /** Whether a correct host could send this introduction to this host. */
  isRightList({ roster: { hosts, version }, bounds }: Introduction): boolean {
    if (bounds.length !== hosts.length || new Set(hosts.map(({ address }) => address)).size < hosts.length)
      return false;
    const mine = this.#cluster.hosts;
    // A roster never shrinks, because hosts that have left keep their indices.
    // Not simulated: only a faulty peer fails this check.
    if (version > this.#cluster.roster.version && hosts.length < mine.length) return false;
    const common = Math.min(mine.length, hosts.length);
    // Not simulated: only a faulty peer fails this check.
    for (let i = 0; i < common; i++) if (mine[i] !== hosts[i]?.address) return false;
    return hosts.some(({ address }) => address === this.#cluster.me);
  }

  /** Whether this is a valid `farewell` from the host at `sender`. */
  isRightFarewell(sender: number, { map }: Extract<Body, { tag: 'farewell' }>): boolean {
    // Not simulated: only a faulty peer fails this check.
    if (this.#cluster.standingOf(sender) !== 'leaving') return false;
    let last: string | undefined;
    for (const { lo, host } of map) {
      const text = textOfKey(lo);
      const comesNext = last === undefined ? text === '' : last < text;
      // Not simulated: only a faulty peer fails this check.
      if (!comesNext || host === sender || this.#cluster.standingOf(host) !== 'member') return false;
      last = text;
    }
    return last !== undefined;
  }

  /** Applies an `introduce` from the host at `sender`. */
  hear(sender: number, { roster, bounds }: Introduction): void {
    this.#receiveRoster(sender, roster);
    this.#holdings.sessions.hearBounds(bounds);
  }

  #receiveRoster(sender: number, roster: Roster): void {
    const peer = this.#holdings.deliveries.peer(sender);
    if (roster.version > peer.knows) {
      peer.knows = roster.version;
      this.#scope.touchAt('peers', sender);
    }
    if (roster.version <= this.#cluster.roster.version) return;
    const isNew = this.#cluster.myIndex < 0;
    // Wait for the leaving host's own `farewell`, because only that says where its keys went.
    const isEarly = roster.hosts.some(
      ({ standing }, index) => standing === 'left' && (this.#cluster.standingOf(index) ?? 'left') !== 'left',
    );
    if (isNew) this.#enter(sender, roster);
    else if (!isEarly) this.#goBy(roster);
  }

  /** Lets a joining host adopt its first roster from a host that is not among the initial ones. */
  meet(source: EndPoint, { seqno, body }: Message<'deliver'>): void {
    const { me } = this.#cluster;
    if (seqno !== 1 || body.tag !== 'introduce' || source === me || !this.#cluster.mayHaveJoined(source)) return;
    const { hosts, version } = body.roster;
    const sender = hosts.findIndex(({ address }) => address === source);
    const isIn = sender >= 0 && hosts[sender]?.standing !== 'left';
    if (isIn && version > this.#cluster.roster.version && this.isRightList(body)) this.#enter(sender, body.roster);
  }

  #enter(sender: number, roster: Roster): void {
    this.#goBy(roster);
    this.#holdings.map.assign('', null, sender);
    this.#scope.touch('map');
  }

  /** Marks the host at `sender` as left, and reassigns its ranges according to the map in its `farewell`. */
  depart(sender: number, { map: claims }: Extract<Body, { tag: 'farewell' }>): void {
    const { map } = this.#holdings;
    const believed = map.entries().flatMap(({ lo, host }, at) => (host === sender ? [{ lo, hi: map.hiAt(at) }] : []));
    for (const { lo, hi } of believed) {
      for (const [at, claim] of claims.entries()) {
        const from = textOfKey(claim.lo);
        const following = claims[at + 1];
        const to = following === undefined ? null : textOfKey(following.lo);
        map.assign(from > lo ? from : lo, lower(to, hi), claim.host);
      }
    }
    this.#scope.touch('map');
    this.#mover.forget(sender);
    this.#goBy(this.#with(sender, 'left'));
  }

  #with(index: number, standing: MembershipStatus): Roster {
    const { version, hosts } = this.#cluster.roster;
    return { version: successor(version), hosts: hosts.map((host, i) => (i === index ? { ...host, standing } : host)) };
  }

  #join(address: EndPoint, key: string): MemberVerdict {
    const { roster, administrators } = this.#cluster;
    if (administrators.has(address)) return 'IS_ADMINISTRATOR';
    // Not simulated: a run is too small to reach this limit.
    if (roster.hosts.length === hostsMax) return 'TOO_MANY_HOSTS';
    if (this.#isInFlight()) return 'UNDER_WAY';
    const hosts = [...roster.hosts, { address, key, standing: 'member' } as const];
    this.#goBy({ version: successor(roster.version), hosts });
    return 'changing';
  }

  #leave(index: number): MemberVerdict {
    if (this.#isInFlight()) return 'UNDER_WAY';
    const isOther = ({ standing }: HostEntry, i: number): boolean => i !== index && standing === 'member';
    // Not simulated: the workload never removes the host that its clients start from.
    if (!this.#cluster.roster.hosts.some(isOther)) return 'LAST_HOST';
    this.#goBy(this.#with(index, 'leaving'));
    return 'changing';
  }

  /** A change is in progress until all peers have confirmed the roster and no host is leaving. */
  #isInFlight(): boolean {
    const { version, hosts } = this.#cluster.roster;
    return hosts.some(({ standing }) => standing === 'leaving') || !this.#allKnow(version);
  }

  #allKnow(version: number): boolean {
    for (const { knows } of this.#holdings.deliveries.peers.values()) if (knows < version) return false;
    return true;
  }

  /**
   * Whether this host may leave. A peer that has confirmed the roster sends it no more pieces, and that peer's earlier
   * pieces arrived before the confirmation.
   */
  #isFree(): boolean {
    const { map } = this.#holdings;
    if (this.#mover.moves.length > 0 || map.length > wireMax.ranges) return false;
    if (map.ownsAny(this.#cluster.myIndex, '', null) || this.#custody.held.size > 0) return false;
    // Not simulated: rare; a leaving host must have unsettled pieces after its last move has ended.
    for (const { pieces } of this.#holdings.deliveries.peers.values()) if (pieces.length > 0) return false;
    return this.#allKnow(this.#cluster.roster.version);
  }

  #goBy(roster: Roster): void {
    const { deliveries, sessions } = this.#holdings;
    const known = this.#cluster.hosts.length;
    this.#cluster.roster = roster;
    this.#scope.touch('roster');
    for (const [index, { standing, address }] of roster.hosts.entries()) {
      if (standing === 'left') deliveries.close(index);
      else if (index >= known && address !== this.#cluster.me) deliveries.open(index);
    }
    if (roster.hosts.length > known) sessions.admit(roster.hosts.length);
    this.#mover.cutMovesToLeavers();
  }
}

/** The lower of two upper bounds; null means unbounded. */
const lower = (a: string | null, b: string | null): string | null => {
  if (a === null || b === null) return a ?? b;
  return a < b ? a : b;
};
