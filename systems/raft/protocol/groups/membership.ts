/** How a group is founded, changes its members, and tells other groups about them (GROUPS.md, "Members"). */
import type { GroupMessage } from '../../../../src/host/index.js';
import {
  actionsOf,
  anytime,
  type EndPoint,
  isGroupName,
  type Next,
  type Packet,
} from '../../../../src/protocol/index.js';
import type { MemberChange } from '../../shared/core.js';
import { formerMembersMax, groupMembersMax, introductionTimeouts } from '../../shared/groups/constants.js';
import { hasRoster, otherRosters, routesOf, withRoster } from '../../shared/groups/directory.js';
import type { GroupIntroduced, ReplicatedMessage } from '../../shared/groups/messages.js';
import type { Config, Members, Peer } from '../../shared/messages.js';
import {
  caughtUp,
  changeProposed,
  handoverBegun,
  mayReconfigure,
  promotionProposed,
  successorsOf,
} from '../members.js';
import { configOf, hasVoter } from '../quorum.js';
import { isLeader } from '../state.js';
import type { Inner } from './entries.js';
import { queued } from './front.js';
import { contextOf, type GroupMemberState as Member, peerOf, statusOf, withRaft } from './member.js';

type Result = Next<Member, ReplicatedMessage>;
type Command<T> = Packet<Extract<GroupMessage, { tag: T }>>;

const silently = (state: Member): Result => ({ state, sends: [] });

const answering = (s: Member, target: EndPoint, message: ReplicatedMessage): Result => ({
  state: s,
  sends: [{ source: s.me, target, message }],
});

const isAdministrator = (s: Member, source: EndPoint): boolean => s.constants.administrators.includes(source);

const routesIn = (s: Member) => routesOf(s.constants, s.machine.directory);

const peersOf = ({ voters, learners }: Members): readonly Peer[] => [...voters, ...learners].map(peerOf);

const changeTo = (peers: readonly Peer[], former: readonly EndPoint[]): MemberChange => ({
  data: () => new Uint8Array(),
  peers,
  former,
});

/** A command names the incarnation, so a delayed copy cannot found the group again on a node that lost its state. */
const founded = (s: Member, { source, message: { life, key } }: Command<'groupFound'>): Result => {
  const { raft: r } = s;
  const isBlank = r.term === 0 && configOf(r).members.voters.length === 0;
  if (!isAdministrator(s, source) || life !== s.life || !isBlank) return silently(s);
  const members = { voters: [{ address: s.me, key, life }], learners: [], former: [] };
  return silently(withRaft(s, { ...r, configs: [{ index: 0, members }], waitMs: 0 }));
};

const changed = (s: Member, { source, message }: Command<'groupChange'>, nowMs: number): Result => {
  const { configuration, add, remove } = message;
  const { raft: r } = s;
  const { index, members } = configOf(r);
  if (!isAdministrator(s, source) || !mayReconfigure(contextOf(s), r) || configuration !== index) return silently(s);
  const all = peersOf(members);
  const isMember = (node: EndPoint): boolean => all.some(({ address }) => address === node);
  const isTaken = (node: EndPoint): boolean =>
    isMember(node) ||
    otherRosters(routesIn(s), s.group.name).some((other) => other.members.some(({ address }) => address === node));
  if (add === null ? remove === null : isTaken(add.address)) return silently(s);
  if (remove !== null && !isMember(remove)) return silently(s);
  const peers = [...all.filter(({ address }) => address !== remove), ...(add === null ? [] : [add])];
  if (peers.length > groupMembersMax) return silently(s);
  const former = [...members.former.filter((node) => node !== add?.address), ...(remove === null ? [] : [remove])];
  const next = changeProposed(contextOf(s), r, changeTo(peers, former.slice(-formerMembersMax)), remove, nowMs);
  return silently(next === undefined ? s : withRaft(s, next));
};

/** The leader also replicates to nodes that were removed or never added. Those must not become voters. */
const promotable = (s: Member) => {
  const servers = caughtUp(contextOf(s), s.raft);
  if (servers.length === 0) return servers;
  const peers = peersOf(configOf(s.raft).members);
  return servers.filter((server) => peers.some(({ address }) => address === server.address));
};

const promoted = (s: Member, nowMs: number, address: EndPoint): Result => {
  const server = promotable(s).find((one) => one.address === address);
  if (server === undefined || !isLeader(s.raft)) return undefined;
  const { members } = configOf(s.raft);
  const change = changeTo(peersOf(members), members.former);
  return silently(withRaft(s, promotionProposed(contextOf(s), s.raft, server, change, nowMs)));
};

const transferred = (s: Member, { source, message }: Command<'transferLeadership'>, nowMs: number): Result => {
  const { raft: r } = s;
  if (!isAdministrator(s, source) || !isLeader(r) || message.term !== r.term) return silently(s);
  const to = message.to ?? successorsOf(r)[0]?.address;
  const begun = to && handoverBegun(contextOf(s), r, to, nowMs);
  return silently(begun === undefined ? s : withRaft(s, begun.state));
};

const rosterAdmitted = (inner: Inner, s: Member, { source, message }: Command<'groupIntroduce'>): Result => {
  const { group, configuration, members } = message;
  const roster = { group, configuration, members };
  const isOfGroup = routesIn(s).byName.get(group)?.senders.has(source) === true;
  if (!(isOfGroup || isAdministrator(s, source)) || !isGroupName(group) || group === s.group.name) return silently(s);
  const { directory } = s.machine;
  if (isOfGroup && hasRoster(directory, roster))
    return answering(s, source, { tag: 'groupIntroduced', group: s.group.name, configuration });
  const isNews = withRoster(directory, roster) !== directory;
  return silently(isNews && isLeader(s.raft) ? queued(inner, s, { tag: 'roster', roster }) : s);
};

const introductionNoted = (
  s: Member,
  { source, message: { group, configuration } }: Packet<GroupIntroduced>,
): Result => {
  const { introductions: own } = s;
  const isOfGroup = group !== s.group.name && routesIn(s).byName.get(group)?.senders.has(source) === true;
  if (!isOfGroup || configuration !== own.configuration || own.acknowledged.includes(group)) return silently(s);
  return silently({ ...s, introductions: { ...own, acknowledged: [...own.acknowledged, group] } });
};

/** Every voter introduces its group, because the other groups may not know the leader yet. */
const introductionDueMs = (s: Member): number => {
  const { index, members } = s.raft.configs[0] as Config;
  const { configuration, acknowledged, dueMs } = s.introductions;
  if (index === 0 || !hasVoter(members, s.me, s.life)) return Infinity;
  if (configuration !== index) return 0;
  return acknowledged.length < routesIn(s).byName.size - 1 ? dueMs : Infinity;
};

const introduced = (s: Member, nowMs: number): Result => {
  const { index: configuration, members } = s.raft.configs[0] as Config;
  const { acknowledged = [], tries = 0 } = s.introductions.configuration === configuration ? s.introductions : {};
  const message = { tag: 'groupIntroduce', group: s.group.name, configuration, members: peersOf(members) } as const;
  const sends = otherRosters(routesIn(s), s.group.name)
    .filter(({ group }) => !acknowledged.includes(group))
    .flatMap((other) => other.members.map(({ address }) => ({ source: s.me, target: address, message })));
  const dueMs = nowMs + introductionTimeouts(tries) * s.constants.parameters.electionTimeoutMs;
  return { state: { ...s, introductions: { configuration, acknowledged, tries: tries + 1, dueMs } }, sends };
};

const { on, onAt, at, choosing } = actionsOf<Member, ReplicatedMessage>();

/** The actions that concern the members of groups. */
export const membershipActions = (inner: Inner) => ({
  sendStatus: on('groupRequest', (s, { source, message }) =>
    answering(s, source, statusOf(s, message.nonce, otherRosters(routesIn(s), s.group.name))),
  ),
  foundGroup: on('groupFound', founded),
  changeGroup: onAt('groupChange', changed),
  transferLeadership: onAt('transferLeadership', transferred),
  admitRoster: on('groupIntroduce', (s, packet) => rosterAdmitted(inner, s, packet)),
  noteIntroduction: on('groupIntroduced', introductionNoted),
  promote: choosing((s) => promotable(s).map(({ address }) => address)).at(anytime, promoted),
  introduceGroup: at(introductionDueMs, introduced),
});
