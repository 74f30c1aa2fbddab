/**
 * A cluster of groups as a model: the front's own actions on the spec of the log (GROUPS.md, "Checks"). Each
 * commit is a step of the inner system's model, whose properties are checked there.
 *
 * The reductions: an entry holds one packet or one action, because a batch does what such entries do in a row. A leader
 * proposes a packet as it admits it. A follower applies an entry as it is committed. An entry is left out if it would
 * change no state and send nothing new to a group. One read waits at a time.
 */
import {
  type ActionModel,
  always,
  type ExploredCluster,
  leadsTo,
  sometimes,
  type Verdict,
} from '../../../../src/checks/index.js';
import type { ProtocolModel } from '../../../../src/index.js';
import {
  type Action,
  type Check,
  defaultsIn,
  E,
  type EndPoint,
  endPoint,
  holds,
  type Packet,
  violated,
} from '../../../../src/protocol/index.js';
import { equalValues, type SystemTypes, showValue, toPlain } from '../../../../src/refinement/index.js';
import { itemsOf, queueOf } from '../../../../src/replication/protocol/index.js';
import { entryApplied, type GroupMachine, type Inner, type InnerStep } from '../../protocol/groups/entries.js';
import { emptied, frontActions, initFront } from '../../protocol/groups/front.js';
import { type Group, type GroupConstants, groupParameterTable } from '../../shared/groups/constants.js';
import type { LoggedAction } from '../../shared/groups/entries.js';
import type { InnerMessage, ReplicatedMessage } from '../../shared/groups/messages.js';
import { logSpec, type OnSpec, type SpecLog, type SpecMember } from './log-spec.js';
import { digestOf, memoized } from './memo.js';

/** What is explored. `T` are the types of the inner system. */
export interface GroupModelParts<T extends SystemTypes> {
  readonly name: string;
  /** The inner system's model. Its first state has the hosts, and the packets of the clients. */
  readonly inner: ProtocolModel<T>;
  readonly constants: T['constants'];
  /** The actions without a packet that leaders propose. */
  readonly actions: readonly string[];
  /** Failovers of all groups together. */
  readonly failoversMax: number;
  /** What must become true of the committed host states, whatever the failovers lose. */
  readonly goal: { readonly name: string; readonly holds: (hosts: readonly T['state'][]) => boolean };
}

type InnerState = ExploredCluster<unknown, InnerMessage, unknown>;
type InnerPacket = Packet<InnerMessage>;

interface GroupState {
  readonly log: SpecLog;
  readonly members: readonly SpecMember[];
  /** The machine after all committed entries. */
  readonly committed: GroupMachine;
}

interface State {
  readonly groups: readonly GroupState[];
  readonly inner: InnerState;
  /** The packets to groups that were sent. Each may arrive at any time, and any number of times. */
  readonly network: readonly InnerPacket[];
  readonly failovers: number;
  /** The waiting read. `missing` counts the entries committed before it that its leader has not applied. */
  readonly read: 'none' | { readonly group: number; readonly member: number; readonly missing: number };
  readonly violation: Check | null;
}

type Move = { readonly group: number } & (
  | { readonly tag: 'deliver' | 'read'; readonly member: number; readonly packet: InnerPacket }
  | { readonly tag: 'propose'; readonly action: LoggedAction }
  | { readonly tag: 'apply' | 'answerRead' | 'confirm' | 'stepDown'; readonly member: number }
  | { readonly tag: 'commit' | 'failover' | 'failoverLosingEntry' }
);

const has = (packets: readonly InnerPacket[], packet: InnerPacket): boolean =>
  packets.some((other) => equalValues(other, packet));

const checkOf = (name: string, verdict: Verdict): Check =>
  typeof verdict !== 'boolean' ? verdict : verdict ? holds : violated('INVARIANT', name);

/** The group without the entries that all members have applied, and with its queues back at position 0. */
const trimmed = ({ log, members, committed }: GroupState): GroupState => {
  const count = Math.min(...members.map(({ applied }) => applied));
  return {
    log: { ...log, entries: log.entries.slice(count), commit: log.commit - count },
    members: members.map((member) => {
      const reads = itemsOf(member.reads).map((read) => ({ ...read, index: Math.max(0, read.index - count) }));
      const isConfirmed = member.isConfirmed && reads.length > 0;
      const queues = { queue: queueOf(0, itemsOf(member.queue)), reads: queueOf(0, reads) };
      return { ...member, ...queues, applied: member.applied - count, isConfirmed };
    }),
    committed,
  };
};

const withGroup = (state: State, g: number, group: GroupState): State => ({
  ...state,
  groups: state.groups.with(g, trimmed(group)),
});

const failing = (state: State, rule: string, evidence: object): State => ({
  ...state,
  violation: state.violation ?? violated('INVARIANT', rule, { ...evidence }),
});

class GroupModel {
  readonly #inner: Inner;
  readonly #parts: GroupModelParts<SystemTypes>;
  readonly #front: Readonly<Record<string, Action<OnSpec, ReplicatedMessage>>>;
  readonly #constants: GroupConstants;
  readonly #initial: InnerState;
  /** The results of `#innerStep`, which many states share. */
  readonly #innerSteps = new Map<string, { readonly inner: InnerState; readonly check: Check }>();

  constructor(inner: Inner, parts: GroupModelParts<SystemTypes>) {
    this.#inner = { ...inner, protocol: memoized(inner.protocol) };
    this.#parts = parts;
    this.#front = frontActions(this.#inner, logSpec);
    [this.#initial] = [...parts.inner.init()] as [InnerState];
    const groups = [...this.#initial.hosts.keys()].sort().map((address, g): Group => {
      const nodes = [1, 2].map((i) => endPoint(`10.1.${g + 1}.${i}:7000`));
      return { name: `g${g + 1}`, address, founders: nodes, nodes };
    });
    const parameters = { ...defaultsIn(groupParameterTable), requestsHeldMax: 1 };
    this.#constants = { inner: parts.constants, groups, administrators: [], parameters };
  }

  init(): State {
    const groups = this.#constants.groups.map((group): GroupState => {
      const members = group.nodes.map((me, index): SpecMember => {
        const front = initFront(this.#inner, this.#constants, group, me);
        const machine = { ...front.machine, started: true };
        return { ...front, machine, index, applied: 0, leads: index === 0, isConfirmed: false };
      });
      return { log: { entries: [], commit: 0, leader: 0 }, members, committed: (members[0] as SpecMember).machine };
    });
    const network = [...this.#initial.sent.values()];
    return { groups, inner: this.#initial, network, failovers: 0, read: 'none', violation: null };
  }

  *moves(state: State): Iterable<Move> {
    for (const [group, { log, members, committed }] of state.groups.entries()) {
      const { address } = this.#constants.groups[group] as Group;
      for (const { index: member, leads, reads, machine } of members) {
        if (!leads) continue;
        const version = this.#inner.versionOf?.(machine.inner) ?? 1;
        yield { tag: 'apply', group, member };
        for (const packet of state.network.filter(({ target }) => target === address))
          yield { tag: this.#inner.isRead(packet.message, version) ? 'read' : 'deliver', group, member, packet };
        if (reads.items.size > 0) yield* (['confirm', 'answerRead'] as const).map((tag) => ({ tag, group, member }));
        if (member !== log.leader) yield { tag: 'stepDown', group, member };
      }
      for (const name of log.entries.length === 0 ? this.#parts.actions : [])
        for (const { witness } of this.#inner.protocol.stepsFor(name, committed.inner, undefined, 0)) {
          const text = witness === undefined ? null : JSON.stringify(toPlain(witness));
          yield { tag: 'propose', group, action: { name, witness: text } };
        }
      const hasUncommitted = log.commit < log.entries.length;
      if (hasUncommitted) yield { tag: 'commit', group };
      if (state.failovers >= this.#parts.failoversMax) continue;
      yield { tag: 'failover', group };
      if (hasUncommitted) yield { tag: 'failoverLosingEntry', group };
    }
  }

  next(state: State, move: Move): State | undefined {
    const next = this.#moved(state, move);
    const follower = next?.groups[move.group]?.members.find(({ leads }) => !leads);
    if (next === undefined || follower === undefined) return next;
    return this.#taken(next, { group: move.group, member: follower.index }, 'apply') ?? next;
  }

  #moved(state: State, move: Move): State | undefined {
    const group = state.groups[move.group] as GroupState;
    switch (move.tag) {
      case 'deliver': {
        const admitted = move.member === group.log.leader ? this.#admitted(state, move) : undefined;
        return admitted && this.#proposed(state, admitted, move.group, []);
      }
      case 'propose':
        return this.#proposed(state, state, move.group, [move.action]);
      case 'read': {
        const admitted = state.read === 'none' ? this.#admitted(state, move) : undefined;
        const missing = group.log.commit - (group.members[move.member] as SpecMember).applied;
        return admitted && { ...admitted, read: { group: move.group, member: move.member, missing } };
      }
      case 'confirm':
        return move.member === group.log.leader ? this.#changed(state, move, { isConfirmed: true }) : undefined;
      case 'stepDown': {
        const next = this.#changed(state, move, { leads: false });
        return this.#taken(next, move, 'abandon') ?? next;
      }
      case 'apply':
      case 'answerRead':
        return this.#taken(state, move, move.tag, undefined, null);
      case 'commit':
        return this.#committed(state, move.group);
      default:
        return this.#failedOver(state, move.group, move.tag === 'failoverLosingEntry');
    }
  }

  #changed(state: State, at: { group: number; member: number }, fields: Partial<SpecMember>): State {
    const group = state.groups[at.group] as GroupState;
    const member = { ...(group.members[at.member] as SpecMember), ...fields };
    return withGroup(state, at.group, { ...group, members: group.members.with(at.member, member) });
  }

  #admitted(state: State, move: Extract<Move, { tag: 'deliver' | 'read' }>): State | undefined {
    const { source, target, message } = move.packet;
    const me = (this.#constants.groups[move.group] as Group).nodes[move.member] as EndPoint;
    const sender = this.#constants.groups.find(({ address }) => address === source)?.nodes[0];
    if (sender === undefined)
      return this.#taken(state, move, 'admit', { source, target: me, message: this.#inner.envelope.wrap(message) });
    const relay = { tag: 'relay', from: source, to: target, message } as const;
    return this.#taken(state, move, 'admitRelay', { source: sender, target: me, message: relay });
  }

  /** The leader of `from`, which came from `state`, proposes what it has queued and the actions `after`. */
  #proposed(state: State, from: State, g: number, after: readonly LoggedAction[]): State | undefined {
    const { log, members, committed } = from.groups[g] as GroupState;
    const count = (members[log.leader] as SpecMember).queue.items.size;
    const at = { group: g, member: log.leader };
    const next = this.#taken(from, at, 'propose', undefined, { count, before: [], after });
    const data = next?.groups[g]?.log.entries[0];
    if (data === undefined) return undefined;
    const { address } = this.#constants.groups[g] as Group;
    const { machine, sends } = entryApplied(this.#inner, address, committed, { data, stamp: 0 });
    const isNew = (packet: InnerPacket): boolean => state.inner.hosts.has(packet.target) && !has(state.network, packet);
    return machine.inner !== committed.inner || sends.some(isNew) ? next : undefined;
  }

  /** A member takes an action of the front. */
  #taken(
    state: State,
    at: { readonly group: number; readonly member: number },
    name: string,
    packet?: Packet<ReplicatedMessage>,
    witness?: unknown,
  ): State | undefined {
    const group = state.groups[at.group] as GroupState;
    const before = group.members[at.member] as SpecMember;
    const action = this.#front[name] as Action<OnSpec, ReplicatedMessage>;
    const taken = action.act({ ...before, log: group.log }, packet as Packet<ReplicatedMessage>, 0, witness);
    if (taken === undefined) return undefined;
    const { log, ...member } = taken.state;
    let next = withGroup(state, at.group, { ...group, log, members: group.members.with(at.member, member) });
    const { read } = state;
    if (typeof read === 'object' && read.group === at.group && read.member === at.member) {
      const missing = Math.max(0, read.missing - (member.applied - before.applied));
      next = { ...next, read: member.reads.items.size === 0 ? 'none' : { ...read, missing } };
      if (name === 'answerRead') return missing > 0 ? failing(next, 'ReadsAreFresh', { host: before.me }) : next;
    }
    return taken.sends.reduce((sent, one) => this.#sent(sent, before, one), next);
  }

  #sent(state: State, sender: SpecMember, { target, message: outer }: Packet<ReplicatedMessage>): State {
    const source = sender.group.address;
    const message = outer.tag === 'relay' ? outer.message : (this.#inner.envelope.unwrap(outer) as InnerMessage);
    const packet = { source, target: outer.tag === 'relay' ? outer.to : target, message };
    const evidence = { host: sender.me, packet: showValue(packet) };
    if (!sender.leads) return failing(state, 'OnlyLeadersSend', evidence);
    if (!has([...state.inner.sent.values()], packet)) return failing(state, 'OutputsAreCommitted', evidence);
    if (outer.tag !== 'relay' || has(state.network, packet)) return state;
    return { ...state, network: [...state.network, packet].sort((a, b) => (digestOf(a) < digestOf(b) ? -1 : 1)) };
  }

  #committed(state: State, g: number): State {
    const group = state.groups[g] as GroupState;
    const { log } = group;
    const { address } = this.#constants.groups[g] as Group;
    let { inner, violation } = state;
    const entry = { data: log.entries[log.commit] as Uint8Array, stamp: 0 };
    const { machine } = entryApplied(this.#inner, address, group.committed, entry, (step) => {
      const result = this.#innerStep(inner, step);
      inner = result.inner;
      if (E.isLeft(result.check)) violation ??= result.check;
    });
    const next = { ...group, log: { ...log, commit: log.commit + 1 }, committed: machine };
    return { ...withGroup(state, g, next), inner, violation };
  }

  /** A step of the inner model, and what its properties say of that step and of the new state. */
  #innerStep(before: InnerState, { host, step }: InnerStep) {
    const key = `${digestOf(before)} ${host} ${digestOf(step)}`;
    const known = this.#innerSteps.get(key);
    if (known !== undefined) return known;
    const model = this.#parts.inner;
    const action = { tag: step.tag, host, step };
    const after = model.next(before, action);
    const verdicts = model.properties.map((property) => {
      if (after === undefined) return violated('INVARIANT', 'EntriesAreInnerSteps', { step: showValue(step) });
      if (property.kind === 'always') return checkOf(property.name, property.holds(after));
      return property.kind === 'alwaysStep' ? checkOf(property.name, property.holds(before, action, after)) : holds;
    });
    const result = { inner: after ?? before, check: verdicts.find(E.isLeft) ?? holds };
    this.#innerSteps.set(key, result);
    return result;
  }

  /** The other member leads from now on. The old leader goes on believing that it leads, until it steps down. */
  #failedOver(state: State, g: number, losesEntry: boolean): State {
    const group = state.groups[g] as GroupState;
    const { entries, commit, leader: old } = group.log;
    const leader = 1 - old;
    const successor = group.members[leader] as SpecMember;
    const members = group.members.with(leader, { ...emptied(successor), leads: true });
    const log = { entries: losesEntry ? entries.slice(0, commit) : entries, commit, leader };
    const read = successor.reads.items.size > 0 ? 'none' : state.read;
    // A read that waited for the lost entry is never answered.
    const deposed = group.members[old] as SpecMember;
    const isCutOff = itemsOf(deposed.reads).some(({ index }) => index > log.entries.length);
    const kept = isCutOff ? members.with(old, emptied(deposed)) : members;
    const next = withGroup(state, g, { ...group, log, members: kept });
    return { ...next, read: isCutOff ? 'none' : read, failovers: state.failovers + 1 };
  }
}

const memberKey = ({ machine, reads, applied, leads, isConfirmed }: SpecMember): string =>
  [
    digestOf(machine.inner),
    itemsOf(reads).map(({ message, index }) => digestOf(message) + index),
    applied,
    leads,
    isConfirmed,
  ].join();

const shown = ({ groups, network, read, failovers }: State) => ({
  groups: groups.map(({ log, members }) => ({
    log: { entries: log.entries.length, commit: log.commit, leader: log.leader },
    members: members.map(({ applied, leads, reads }) => ({ applied, leads, reads: reads.items.size })),
  })),
  network,
  read,
  failovers,
});

/** The model of the groups that replicate the hosts of `parts.inner`. */
export const groupModel = (inner: Inner, parts: GroupModelParts<SystemTypes>): ActionModel<State, Move> => {
  const model = new GroupModel(inner, parts);
  const { name: goal, holds: isGoal } = parts.goal;
  const isDone = ({ groups }: State): boolean => isGoal(groups.map(({ committed }) => committed.inner));
  const isLost = ({ inner: { sent, hosts }, network, groups }: State): boolean =>
    groups.every(({ log }) => log.entries.length === 0) &&
    [...sent.values()].filter(({ target }) => hosts.has(target)).length > network.length;
  return {
    name: parts.name,
    init: () => [model.init()],
    actions: (state) => model.moves(state),
    next: (state, move) => model.next(state, move),
    finerThanKey: [],
    key: ({ groups, inner: cluster, network, failovers, read, violation }) =>
      [
        ...groups.flatMap(({ log, members }) => [
          ...log.entries.map(digestOf),
          log.commit,
          log.leader,
          ...members.map(memberKey),
        ]),
        digestOf(cluster),
        ...network.map(digestOf),
        JSON.stringify([failovers, read, violation !== null]),
      ].join(),
    fair: ({ tag }) => !tag.startsWith('failover'),
    show: shown,
    showAction: showValue,
    properties: [
      always("the groups' invariants and the inner system's hold", ({ violation }) => violation ?? true),
      sometimes('a failover has lost what an entry sent', isLost),
      sometimes(`${goal} after a failover`, (state) => state.failovers > 0 && isDone(state)),
      sometimes('a read waits at a deposed leader', ({ read, groups }) =>
        typeof read === 'object' ? groups[read.group]?.log.leader !== read.member && read.missing > 0 : false,
      ),
      leadsTo(`eventually ${goal}`, () => true, isDone),
    ],
  };
};
