/** Cluster membership, as far as this replica has executed the log (systems/ironrsm/README.md, "Configurations"). */
import type { EndPoint } from '../../spec/endpoint.js';
import { frozen } from '../../spec/frozen.js';
import { type Configuration, firstLimits, type Limits, limitNames } from '../shared/configuration.js';
import {
  type Awaited,
  type Ballot,
  type ChangeRequest,
  configurationOf,
  configurationsMax,
  formerMax,
  type Membership,
  type MembersRequest,
  type Message,
  type ReplaceRequest,
  replicasMax,
} from '../shared/messages.js';
import type { Cluster } from './cluster.js';

/** The result of a change, without its configuration number and log position. */
type Next = Omit<Membership, 'configuration' | 'since'>;

/** A replica's current membership, and its own incarnation ID. */
export class Members {
  /** The incarnation ID of a replica that is new or lost its state; 0 for a founding member. */
  life = 0;
  /** The non-members with which this replica exchanges decided batches. */
  outsiders: ReadonlySet<EndPoint>;
  /** Whether one of the `outsiders` has yet to join. */
  expectNewcomer: boolean;
  #current: Membership;
  readonly #cluster: Cluster;
  readonly #joined: readonly EndPoint[];
  readonly #administrators: readonly EndPoint[];

  constructor(cluster: Cluster, { replicas, joined = [], administrators = [], parameters }: Configuration) {
    this.#cluster = cluster;
    this.#joined = joined;
    this.#administrators = administrators;
    const members = replicas.map((address) => ({ address, key: '', life: 0 }));
    const limits = firstLimits(parameters);
    this.#current = frozen({ configuration: 1, since: 0, members, awaited: null, former: [], limits });
    this.outsiders = new Set(joined);
    this.expectNewcomer = joined.some((address) => !replicas.includes(address));
  }

  /** The current membership. It is frozen, because the judge compares it only when the object is replaced. */
  get current(): Membership {
    return this.#current;
  }

  /** Switches to the membership from an executed batch or an installed state. */
  set current(membership: Membership) {
    this.#current = frozen(membership);
    const { members, awaited, former } = membership;
    this.#cluster.consistOf(members.map(({ address }) => address));
    const outsiders = new Set([...this.#joined, ...former.map(({ address }) => address)]);
    if (awaited !== null) outsiders.add(awaited.address);
    for (const { address } of members) outsiders.delete(address);
    this.outsiders = outsiders;
    const removed = new Set(former.map(({ address }) => address));
    this.expectNewcomer = awaited !== null || this.#joined.some((other) => outsiders.has(other) && !removed.has(other));
  }

  /** The active protocol version. */
  get version(): number {
    return this.#current.version ?? 1;
  }

  /** Whether this incarnation was a member and has been removed. */
  get excludeMe(): boolean {
    return this.#current.former.some(({ address, life }) => address === this.#cluster.me && life === this.life);
  }

  /**
   * Whether this incarnation is a voting member. The address alone is not enough: a replica that lost its state could
   * contradict its earlier promises and votes.
   */
  get includeMe(): boolean {
    return this.#current.members[this.#cluster.myIndex]?.life === this.life;
  }

  // Not simulated: only IronRSM calls this.
  /** Whether a ballot belongs to this replica's current configuration. */
  hold(ballot: Ballot): boolean {
    return configurationOf(ballot) === this.#current.configuration;
  }

  // Not simulated: only IronRSM calls this.
  /** The request that makes `source` a voting member; `undefined` if it is ineligible or already is one. */
  requestOf(source: EndPoint, { configuration, life }: Message<'join'>): MembersRequest | undefined {
    const { members, awaited } = this.#current;
    let member = this.#cluster.indexOf.get(source);
    if (member === undefined && awaited !== null && awaited.address === source) member = members.length;
    if (member === undefined || configuration !== this.#current.configuration) return undefined;
    return members[member]?.life === life ? undefined : { tag: 'replace', configuration, member, life };
  }

  /** The request for an admin command; `undefined` if it is unauthorized, invalid or has no effect. */
  orderOf(source: EndPoint, { configuration, add, remove, limits }: Message<'change'>): MembersRequest | undefined {
    const order: MembersRequest = { tag: 'change', configuration, add, remove, limits };
    const isHeard = this.#administrators.includes(source) && configuration === this.#current.configuration;
    return isHeard && this.#after(order) !== undefined ? order : undefined;
  }

  /** Executes a change, which is a part of operation `opn`. */
  execute(request: MembersRequest, opn: number): void {
    const { configuration } = this.#current;
    // Not simulated: Raft appends one change at a time, so none is outdated; IronRSM's can be.
    if (request.configuration !== configuration || configuration === configurationsMax) return;
    const after = this.#after(request);
    if (after !== undefined)
      this.current = { ...this.#current, configuration: configuration + 1, since: opn + 1, ...after };
  }

  // Not simulated: of the engines, only Raft calls this.
  /** The members that executing `request` now would lead to; `undefined` if it would change nothing. */
  preview(request: MembersRequest): Pick<Membership, 'members' | 'awaited' | 'former'> | undefined {
    const { configuration } = this.#current;
    return request.configuration === configuration && configuration < configurationsMax
      ? this.#after(request)
      : undefined;
  }

  #after(request: MembersRequest): Next | undefined {
    return request.tag === 'replace' ? this.#letIn(request) : this.#ordered(request);
  }

  #letIn({ member, life }: ReplaceRequest): Next | undefined {
    const { members, awaited, former, limits } = this.#current;
    // Not simulated: only a faulty peer fails this check.
    if (member > members.length) return undefined;
    if (member < members.length) {
      return { members: members.map((m, i) => (i === member ? { ...m, life } : m)), awaited, former, limits };
    }
    // Not simulated: only a faulty peer fails this check.
    if (awaited === null) return undefined;
    return { members: members.concat({ ...awaited, life }), awaited: null, former, limits };
  }

  #ordered({ add, remove, limits }: ChangeRequest): Next | undefined {
    const { current } = this;
    let { members, awaited, former } = current;
    if (remove !== null) {
      const index = this.#cluster.indexOf.get(remove);
      if (index !== undefined) members = members.toSpliced(index, 1);
      else if (awaited !== null && awaited.address === remove) awaited = null;
      else return undefined;
      former = [
        ...former,
        { address: remove, life: index === undefined ? null : (current.members[index]?.life ?? null) },
      ];
    } else if (add === null && !this.#isNews(limits)) return undefined;
    // Not simulated: rare; the operator must try to remove the only member.
    if (members.length === 0) return undefined;
    if (add !== null) {
      if (!this.#hasRoomFor(add, members, awaited)) return undefined;
      awaited = add;
      former = former.filter(({ address }) => address !== add.address);
    }
    return { members, awaited, former: former.slice(-formerMax), limits: limits ?? current.limits };
  }

  #isNews(limits: Limits | null): boolean {
    const { limits: now } = this.#current;
    return limits !== null && limitNames.some((name) => limits[name] !== now[name]);
  }

  // Only one replica may be awaited. If two joined at once, the old and new majorities might not intersect.
  #hasRoomFor(add: Awaited, members: Membership['members'], awaited: Awaited | null): boolean {
    if (awaited !== null || members.length >= replicasMax) return false;
    return members.every(({ address }) => address !== add.address);
  }
}
