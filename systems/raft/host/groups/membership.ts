/** How a group is founded, changes its members, and tells other groups about them (GROUPS.md, "Members"). */
import {
  type ActionRecord,
  type EndPoint,
  type GroupMessage,
  type GroupRoster,
  type GroupStatus,
  isGroupName,
} from '../../../../src/host/index.js';
import type { MemberChange } from '../../shared/core.js';
import {
  formerMembersMax,
  type Group,
  type GroupConstants,
  groupMembersMax,
  introductionTimeouts,
} from '../../shared/groups/constants.js';
import { type Directory, hasRoster, otherRosters, type Routes, withRoster } from '../../shared/groups/directory.js';
import type { GroupIntroduced, ReplicatedMessage } from '../../shared/groups/messages.js';
import type { Config, Members, Peer } from '../../shared/messages.js';
import type { Consensus } from '../consensus.js';

type Command<T> = Extract<GroupMessage, { tag: T }>;

/** What the membership code needs from its member. */
export interface MembershipParts {
  readonly constants: GroupConstants;
  readonly group: Group;
  readonly consensus: Consensus;
  readonly replica: { readonly directory: Directory; readonly routes: Routes };
  send(target: EndPoint, message: ReplicatedMessage): void;
  /** Queues a roster for the log. */
  log(roster: GroupRoster): void;
}

const introducing: ActionRecord = { action: 'introduceGroup' };
const noData = (): Uint8Array => new Uint8Array();
const keyed = ({ address, key }: Peer): Peer => ({ address, key });
const everyone = ({ voters, learners }: Members): Peer[] => voters.map(keyed).concat(learners);

/** The membership of one node. */
export class GroupMembership {
  /** The configuration that this node last introduced, the groups that have recorded it, and when it tries again. */
  configuration = 0;
  acknowledged: string[] = [];
  tries = 0;
  dueMs = 0;
  readonly #parts: MembershipParts;

  constructor(parts: MembershipParts) {
    this.#parts = parts;
  }

  /** When `introduce` next has something to do. */
  get introductionDueMs(): number {
    const { me, life } = this.#parts.consensus.server;
    const { index, members } = this.#applied;
    if (index === 0 || !members.voters.some((voter) => voter.address === me && voter.life === life)) return Infinity;
    if (index !== this.configuration) return 0;
    return this.acknowledged.length + 1 < this.#parts.replica.routes.byName.size ? this.dueMs : Infinity;
  }

  /** The node's status. A referral has the nonce 0, and leaves out the other groups. */
  status(nonce: number, withOthers: boolean): GroupStatus {
    const { life, term, leader } = this.#parts.consensus.server;
    const { index: configuration, members } = this.#applied;
    return {
      tag: 'groupStatus',
      nonce,
      group: this.#parts.group.name,
      configuration,
      members: members.voters.map(keyed),
      life,
      term,
      leader,
      learners: members.learners,
      groups: withOthers ? this.#others : [],
    };
  }

  found(source: EndPoint, { life, key }: Command<'groupFound'>): void {
    const { server } = this.#parts.consensus;
    if (!this.#isAdministrator(source) || life !== server.life) return;
    if (server.term > 0 || server.log.config.members.voters.length > 0) return;
    const voters = [{ address: server.me, key, life }];
    server.log.configs = [{ index: 0, members: { voters, learners: [], former: [] } }];
    server.waitMs = 0;
  }

  change(source: EndPoint, { configuration, add, remove }: Command<'groupChange'>): void {
    const { server, membership } = this.#parts.consensus;
    const { index, members } = server.log.config;
    if (!this.#isAdministrator(source) || !membership.mayChange || configuration !== index) return;
    if (add === null && remove === null) return;
    const before = everyone(members);
    const peers = before.filter(({ address }) => address !== remove);
    const former = members.former.filter((address) => address !== add?.address);
    if (remove !== null) {
      if (peers.length === before.length) return;
      former.push(remove);
    }
    if (add !== null) {
      const taken = before.concat(this.#others.flatMap((other) => other.members));
      if (taken.some(({ address }) => address === add.address)) return;
      peers.push(add);
    }
    const change: MemberChange = { data: noData, peers, former: former.slice(-formerMembersMax) };
    if (peers.length <= groupMembersMax) membership.change(change, remove);
  }

  transferLeadership(source: EndPoint, { term, to }: Command<'transferLeadership'>): void {
    const { server, membership } = this.#parts.consensus;
    const successor = to ?? membership.bestSuccessor();
    if (successor !== undefined && term === server.term && this.#isAdministrator(source))
      membership.beginHandover(successor);
  }

  /** Action `promote`, of a leader; returns whether it took it. */
  promote(): boolean {
    const { server, membership } = this.#parts.consensus;
    for (const peer of server.lead?.peers ?? []) {
      if (!membership.isPromotable(peer)) continue;
      const { members } = server.log.config;
      const peers = everyone(members);
      if (peers.every(({ address }) => address !== peer.address)) continue;
      membership.promote(peer, { data: noData, peers, former: members.former });
      return true;
    }
    return false;
  }

  onIntroduce(source: EndPoint, { group, configuration, members }: Command<'groupIntroduce'>): void {
    const { consensus, replica, group: own } = this.#parts;
    const speaksForIt = this.#speaksFor(source, group);
    if (group === own.name || !isGroupName(group) || (!speaksForIt && !this.#isAdministrator(source))) return;
    const roster = { group, configuration, members };
    const { directory } = replica;
    if (speaksForIt && hasRoster(directory, roster))
      this.#parts.send(source, { tag: 'groupIntroduced', group: own.name, configuration });
    else if (consensus.server.lead !== null && withRoster(directory, roster) !== directory) this.#parts.log(roster);
  }

  onIntroduced(source: EndPoint, { group, configuration }: GroupIntroduced): void {
    if (configuration !== this.configuration || group === this.#parts.group.name) return;
    if (this.#speaksFor(source, group) && !this.acknowledged.includes(group))
      this.acknowledged = [...this.acknowledged, group];
  }

  /** Action `introduceGroup`. */
  introduce(): void {
    const { server } = this.#parts.consensus;
    if (server.now < this.introductionDueMs) return;
    server.record(introducing);
    const { index: configuration, members } = this.#applied;
    if (configuration !== this.configuration) [this.acknowledged, this.tries] = [[], 0];
    this.configuration = configuration;
    this.dueMs = server.now + introductionTimeouts(this.tries++) * server.parameters.electionTimeoutMs;
    const group = this.#parts.group.name;
    const message: ReplicatedMessage = { tag: 'groupIntroduce', group, configuration, members: everyone(members) };
    for (const other of this.#others)
      if (!this.acknowledged.includes(other.group))
        for (const { address } of other.members) this.#parts.send(address, message);
  }

  get #applied(): Config {
    return this.#parts.consensus.server.log.configs[0] as Config;
  }

  get #others(): readonly GroupRoster[] {
    return otherRosters(this.#parts.replica.routes, this.#parts.group.name);
  }

  #isAdministrator(source: EndPoint): boolean {
    return this.#parts.constants.administrators.includes(source);
  }

  #speaksFor(source: EndPoint, group: string): boolean {
    return this.#parts.replica.routes.byName.get(group)?.senders.has(source) === true;
  }
}
