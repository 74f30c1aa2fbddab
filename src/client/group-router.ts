/**
 * Lets a client address a replicated group as one host. It finds each group's leader and follows failovers. It has no
 * socket and no clock, so the simulator can drive it too.
 */
import type { GroupMember, GroupRoster, GroupStatus } from '../network/codec/group-schema.js';
import type { EndPoint } from '../spec/endpoint.js';
import { groupAddress, groupNameOf, isGroupName } from '../spec/groups.js';
import { isAnnouncedSize } from '../spec/large-requests.js';
import type { ReportedMember } from './member-list.js';

/** Some members of each group, by the group's name. A client learns the others from them. */
export type GroupMembers = Readonly<Record<string, readonly EndPoint[]>>;

/** A router's side effects. `T` is a message in any form. */
export interface GroupRouterEffects<T> {
  send(member: EndPoint, message: T): void;
  /** Sends a `groupRequest`. */
  ask(member: EndPoint): void;
  /** Tells a follower that its leader will be busy with a request of `bytes`. */
  announce?(member: EndPoint, bytes: number): void;
  /** Reports the public key of a member. */
  know?(member: EndPoint, key: string): void;
  /** Reports the members of a group, whenever they have changed. */
  listed?(members: readonly ReportedMember[]): void;
  /** The size of a message in bytes; 0 by default. */
  bytesOf?(message: T): number;
}

/** How often the members of a silent group are asked for their leader. */
const probeMsDefault = 100;
/** A leader that answers probes is only slow, so it is probed this many times less often. */
const slowLeaderFactor = 4;
/** Probing ends this many periods after the client's last message. A waiting client retries well before that. */
const probesMax = 30;
/** After this many unanswered probes, another group is asked for this group's members, in case all were replaced. */
const probesBeforeDetour = 3;
/** A client that uses a group reads its members again after this many periods. */
const refreshPeriods = 50;

const [unansweredMax, unansweredBytesMax] = [4096, 1 << 20];

class Group<T> {
  /** The members that the client was given, which it never drops. */
  readonly seeds: readonly EndPoint[];
  members: readonly EndPoint[];
  configuration = -1;
  /** The highest term whose leader is known. */
  term = -1;
  /** The leader, or a guess while `term` is -1; `undefined` once that node has denied that it leads. */
  target: EndPoint | undefined;
  /** The messages sent since the group's last reply. */
  readonly unanswered: T[] = [];
  unansweredBytes = 0;
  sentAtMs = 0;
  probeAtMs = Infinity;
  refreshAtMs = -Infinity;
  unansweredProbes = 0;

  constructor(seeds: readonly EndPoint[]) {
    this.seeds = seeds;
    this.members = seeds;
    this.target = seeds[0];
  }

  stopWaiting(): void {
    this.unanswered.length = 0;
    this.unansweredBytes = 0;
    this.probeAtMs = Infinity;
  }
}

/**
 * Routes a client's messages to the leaders of groups. It sends unanswered messages again as soon as it finds a new
 * leader, because the client's own retries have backed off by then. The system must tolerate such duplicates.
 */
export class GroupRouter<T> {
  readonly #effects: GroupRouterEffects<T>;
  readonly #probeMs: number;
  readonly #groups = new Map<EndPoint, Group<T>>();
  /**
   * Maps each node to its group's address. Former members stay, because their late replies still count as the group's.
   */
  readonly #groupOf = new Map<EndPoint, EndPoint>();
  readonly #keys = new Map<EndPoint, string>();
  #detours = 0;

  /** Throws if a group's name is not valid. */
  constructor(groups: GroupMembers, effects: GroupRouterEffects<T>, probeMs = probeMsDefault) {
    this.#effects = effects;
    this.#probeMs = probeMs;
    for (const [name, members] of Object.entries(groups)) {
      const address = groupAddress(name);
      this.#groups.set(address, new Group(members));
      for (const member of members) this.#groupOf.set(member, address);
    }
  }

  /** When to call `onTime` next, or `Infinity` if no reply is awaited. */
  get wakeAtMs(): number {
    let atMs = Infinity;
    for (const { probeAtMs } of this.#groups.values()) atMs = Math.min(atMs, probeAtMs);
    return atMs;
  }

  /** The members and public keys that the router knows by now. */
  get contacts(): { readonly groups: GroupMembers; readonly keys: ReadonlyMap<EndPoint, string> } {
    const known = [...this.#groups].filter(([, { members }]) => members.length > 0);
    const groups = Object.fromEntries(
      known.map(([address, { members }]) => [groupNameOf(address) ?? address, members]),
    );
    return { groups, keys: this.#keys };
  }

  /** The address of the group of `member`; `undefined` for an unknown node. */
  groupOf(member: EndPoint): EndPoint | undefined {
    return this.#groupOf.get(member);
  }

  /** Adds a member that another socket has discovered. It is asked for the leader when its group is silent. */
  meet({ address, group: name }: ReportedMember): void {
    if (name === undefined || this.#groupOf.has(address)) return;
    const at = groupAddress(name);
    const group = this.#groups.get(at) ?? this.#add(at);
    group.members = [...group.members, address];
    this.#groupOf.set(address, at);
  }

  /** Sends `message` to the leader if `target` is a group's address, and otherwise to `target` itself. */
  send(target: EndPoint, message: T, nowMs: number): void {
    const group = this.#groups.get(target) ?? (groupNameOf(target) === undefined ? undefined : this.#add(target));
    if (group === undefined) {
      this.#effects.send(target, message);
      return;
    }
    const bytes = this.#effects.bytesOf?.(message) ?? 0;
    const { length } = group.unanswered;
    // Keep the message, within limits, to resend it to a new leader. The client's own retries cover the others.
    if (length === 0 || (length < unansweredMax && group.unansweredBytes + bytes <= unansweredBytesMax)) {
      group.unanswered.push(message);
      group.unansweredBytes += bytes;
    }
    group.sentAtMs = nowMs;
    if (group.target !== undefined) this.#sendToLeader(group, group.target, message);
    if (nowMs >= group.refreshAtMs) this.#probe(group, nowMs);
    else if (group.probeAtMs === Infinity) group.probeAtMs = nowMs + this.#probeMs;
  }

  /** Call it for each reply of the replicated system. Returns the source that the client should see. */
  sourceOf(source: EndPoint): EndPoint {
    const address = this.#groupOf.get(source);
    if (address === undefined) return source;
    this.#groups.get(address)?.stopWaiting();
    return address;
  }

  /** Handles a member's status. A status from an unknown node is ignored. */
  onStatus(source: EndPoint, status: GroupStatus, nowMs: number): void {
    if (!this.#groupOf.has(source) || !isGroupName(status.group)) return;
    const address = groupAddress(status.group);
    const group = this.#learn(status);
    const { leader, term, learners } = status;
    // The node knows its group better than the client's options do.
    this.#groupOf.set(source, address);
    for (const learner of learners) this.#meet(learner, address);
    for (const other of status.groups) if (isGroupName(other.group)) this.#learnOther(other, nowMs);
    group.unansweredProbes = 0;
    if (leader === null || term < group.term) {
      if (source === group.target && leader !== source) group.target = undefined;
      return;
    }
    this.#groupOf.set(leader, address);
    const isNew = leader !== group.target || (group.term >= 0 && term > group.term);
    group.term = term;
    group.target = leader;
    if (isNew) for (const message of group.unanswered) this.#sendToLeader(group, leader, message);
    else if (source === leader && group.probeAtMs < Infinity)
      group.probeAtMs = nowMs + slowLeaderFactor * this.#probeMs;
  }

  /** Asks the silent groups for their leaders. */
  onTime(nowMs: number): void {
    for (const group of this.#groups.values()) {
      if (nowMs < group.probeAtMs) continue;
      if (nowMs - group.sentAtMs > probesMax * this.#probeMs) group.stopWaiting();
      else this.#probe(group, nowMs);
    }
  }

  /** The cluster was bootstrapped again, so its terms and configurations start over. */
  reset(): void {
    for (const group of this.#groups.values()) {
      group.term = -1;
      group.configuration = -1;
    }
  }

  /**
   * Sends `message`, and first warns the followers if it is large. Such a request stalls the leader before it can warn
   * them itself, so they would start an election.
   */
  #sendToLeader({ members }: Group<T>, leader: EndPoint, message: T): void {
    const bytes = this.#effects.bytesOf?.(message) ?? 0;
    if (isAnnouncedSize(bytes))
      for (const member of members) if (member !== leader) this.#effects.announce?.(member, bytes);
    this.#effects.send(leader, message);
  }

  #add(address: EndPoint): Group<T> {
    const group = new Group<T>([]);
    this.#groups.set(address, group);
    return group;
  }

  #probe(group: Group<T>, nowMs: number): void {
    group.probeAtMs = nowMs + this.#probeMs;
    group.refreshAtMs = nowMs + refreshPeriods * this.#probeMs;
    for (const member of group.members) this.#effects.ask(member);
    if (group.unansweredProbes++ < probesBeforeDetour && group.members.length > 0) return;
    const others = [...this.#groups.values()].filter(({ members }) => members !== group.members && members.length > 0);
    for (const member of others[this.#detours++ % others.length]?.members ?? []) this.#effects.ask(member);
  }

  #learn({ group: name, configuration, members }: GroupRoster): Group<T> {
    const address = groupAddress(name);
    const group = this.#groups.get(address) ?? this.#add(address);
    if (configuration <= group.configuration || members.length === 0) return group;
    group.configuration = configuration;
    group.members = [...new Set([...members.map((member) => member.address), ...group.seeds])];
    for (const member of members) this.#meet(member, address);
    this.#effects.listed?.(members.map((member) => ({ ...member, group: name })));
    return group;
  }

  #learnOther(roster: GroupRoster, nowMs: number): void {
    const before = this.#groups.get(groupAddress(roster.group))?.configuration;
    const group = this.#learn(roster);
    if (group.configuration !== before && group.term < 0 && group.probeAtMs < Infinity) this.#probe(group, nowMs);
  }

  #meet({ address, key }: GroupMember, group: EndPoint): void {
    this.#groupOf.set(address, group);
    if (key === '' || this.#keys.get(address) === key) return;
    this.#keys.set(address, key);
    this.#effects.know?.(address, key);
  }
}
