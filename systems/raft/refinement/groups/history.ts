/**
 * The ghost history of a cluster of groups. It contains a whole cluster of the inner system, in which a host takes the
 * steps of an entry at the moment at which a quorum of its group has that entry.
 */
import { type Check, E, type EndPoint, holds, type Packet, versionSource } from '../../../../src/protocol/index.js';
import {
  type Change,
  ClusterJudge,
  type Evidence,
  type ModelOf,
  type StepInvariant,
  type SystemTypes,
  showValue,
} from '../../../../src/refinement/index.js';
import { entryApplied, type GroupMachine, type Inner, type InnerStep } from '../../protocol/groups/entries.js';
import type { WaitingRead } from '../../protocol/groups/front.js';
import type { GroupMemberState as Member } from '../../protocol/groups/member.js';
import type { Group, GroupConstants } from '../../shared/groups/constants.js';
import type { InnerMessage, ReplicatedMessage } from '../../shared/groups/messages.js';
import { type Committed, noHistory, type RaftHistory, rememberRaft } from '../history.js';

/** What the checks need from the inner system. */
export interface CheckedInner {
  readonly inner: Inner;
  readonly model: (constants: unknown) => ModelOf<SystemTypes>;
  readonly stepInvariants: readonly StepInvariant<unknown>[];
  readonly encode: (message: InnerMessage) => Uint8Array;
}

/** The history of one group. */
export interface GroupHistory {
  readonly group: Group;
  readonly raft: RaftHistory;
  /** The machine after each number of committed entries. */
  readonly machines: GroupMachine[];
}

type GroupChange = Change<Member, ReplicatedMessage>;

/** The ghost history of all groups. */
export class GroupsHistory {
  readonly groups: readonly GroupHistory[];
  /** The judge of the inner cluster. */
  readonly judge: ClusterJudge<SystemTypes>;
  /** The first violation that it found. */
  verdict: Check = holds;
  /** A read that missed an entry which was committed before the read arrived. */
  staleRead: Evidence;
  readonly #checked: CheckedInner;
  readonly #byMember = new Map<EndPoint, GroupHistory>();
  /** The steps of the spec that the inner cluster has taken since `takeSpecSteps`. */
  readonly #specSteps: unknown[] = [];
  /** How many entries were committed when each read arrived, by its leader and its position there. */
  readonly #arrivals = new Map<string, number>();
  /** Replies to reads from a state that the inner host had left by then. They are not in the inner cluster. */
  readonly #earlierReplies = new Set<string>();

  constructor(checked: CheckedInner, constants: GroupConstants, hosts: ReadonlyMap<EndPoint, Member>) {
    const { inner, encode } = checked;
    const model = checked.model(constants.inner);
    const steps: typeof model.refinement.steps = (...parts) => {
      const taken = model.refinement.steps(...parts);
      this.#specSteps.push(...taken);
      return taken;
    };
    this.#checked = checked;
    this.groups = constants.groups.flatMap((group) => {
      const first = [...hosts.values()].find((host) => host.group.name === group.name);
      return first === undefined ? [] : [{ group, raft: noHistory(), machines: [first.machine] }];
    });
    for (const own of this.groups) for (const node of own.group.nodes) this.#byMember.set(node, own);
    const addresses = this.groups.map(({ group }) => group.address);
    const recording = { ...model, refinement: { ...model.refinement, steps } };
    this.judge = new ClusterJudge(recording, inner.protocol, constants.inner, addresses, encode);
  }

  /** The group of a node; `undefined` for a client. */
  of(member: EndPoint): GroupHistory | undefined {
    return this.#byMember.get(member);
  }

  takeSpecSteps(): readonly unknown[] {
    return this.#specSteps.splice(0);
  }

  /**
   * The inner packet in a member's packet; `undefined` if there is none, or it answers a read from an earlier state.
   */
  outputIn({ source, target, message }: Packet<ReplicatedMessage>): Packet<InnerMessage> | undefined {
    const own = this.of(source)?.group.address;
    if (own === undefined) return undefined;
    if (message.tag === 'relay') return { source: own, target: message.to, message: message.message };
    const inner = this.#checked.inner.envelope.unwrap(message);
    const packet = inner && { source: own, target, message: inner };
    if (packet === undefined || this.#earlierReplies.size === 0) return packet;
    return this.#earlierReplies.has(this.#keyOf(packet)) ? undefined : packet;
  }

  /** Updates the history after a change. */
  remember(change: GroupChange): void {
    const { host, before, after } = change;
    const own = host === undefined ? undefined : this.of(host);
    if (own === undefined || before === undefined || after === undefined) {
      for (const packet of change.sends) this.#rememberInput(packet);
      return;
    }
    rememberRaft(own.raft, change);
    const { group, machines, raft } = own;
    while (machines.length <= raft.committed.length) {
      const { entry } = raft.committed[machines.length - 1] as Committed;
      const last = machines[machines.length - 1] as GroupMachine;
      machines.push(entryApplied(this.#checked.inner, group.address, last, entry, (step) => this.#step(step)).machine);
    }
    if (after.reads.next > before.reads.next) this.#arrivals.set(`${host} ${before.reads.next}`, raft.committed.length);
    if (after.reads.first > before.reads.first) this.#rememberRead(own, before, change.sends);
  }

  #rememberInput({ source, target, message }: Packet<ReplicatedMessage>): void {
    const inner = this.#checked.inner.envelope.unwrap(message);
    const own = this.of(target)?.group.address;
    if (inner !== undefined && own !== undefined)
      this.#note(this.judge.environmentSends({ source, target: own, message: inner }));
  }

  /**
   * A read takes effect at some moment between its arrival and its reply. If that can be now, it is a step of the inner
   * host. Otherwise the leader's state must be one that the group had in between.
   */
  #rememberRead({ group, raft }: GroupHistory, leader: Member, sent: GroupChange['sends']): void {
    const { me, reads, machine } = leader;
    const { applied } = leader.raft;
    const arrival = this.#arrivals.get(`${me} ${reads.first}`) ?? 0;
    this.#arrivals.delete(`${me} ${reads.first}`);
    const sends = sent.flatMap((packet) => this.outputIn(packet) ?? []);
    if (sends.length === 0) return;
    const { source, message } = reads.items.get(reads.first) as WaitingRead;
    if (applied < arrival)
      this.staleRead ??= { host: me, applied, committedAtArrival: arrival, read: showValue(message) };
    if (applied < raft.committed.length) {
      for (const packet of sends) this.#earlierReplies.add(this.#keyOf(packet));
      return;
    }
    const step = { tag: 'read', packet: { source, target: group.address, message } };
    const state = this.judge.cluster.hosts.get(group.address) ?? machine.inner;
    this.#step({ host: group.address, before: state, step, after: state, sends });
  }

  #step(step: InnerStep): void {
    const { packet } = step.step;
    if (packet?.source === versionSource) this.#note(this.judge.environmentSends(packet));
    for (const { check } of this.#checked.stepInvariants) this.#note(check(step.before, step.after));
    if (E.isRight(this.verdict)) this.#note(this.judge.observe(step));
  }

  #note(check: Check): void {
    if (E.isRight(this.verdict)) this.verdict = check;
  }

  #keyOf({ source, target, message }: Packet<InnerMessage>): string {
    return `${source} ${target} ${Buffer.from(this.#checked.encode(message)).toString('latin1')}`;
  }
}
