/**
 * How a member of a group queues, proposes, applies and reads (GROUPS.md, "Actions"). These actions know the log
 * only as an `Engine`. Raft is one, and the model checker runs them on the engine's spec.
 */
import {
  type Action,
  actionsOf,
  anytime,
  E,
  type EndPoint,
  groupNameOf,
  type Next,
  type Packet,
} from '../../../../src/protocol/index.js';
import { appended, dropped, type Queue, queueOf } from '../../../../src/replication/protocol/index.js';
import type { Group, GroupConstants } from '../../shared/groups/constants.js';
import { routesOf } from '../../shared/groups/directory.js';
import { batchCodec, type Input, inputBytesMax, type Plan } from '../../shared/groups/entries.js';
import type { InnerMessage, Relay, ReplicatedMessage } from '../../shared/groups/messages.js';
import type { Entry } from '../../shared/messages.js';
import {
  applications,
  entryApplied,
  type GroupMachine,
  type Inner,
  type InnerStep,
  planFor,
  readAnswered,
  readings,
  wantsEntry,
} from './entries.js';

/** What a read waits for: a quorum that confirms `round` and `time`, and the application of `index`. */
export interface ReadBarrier {
  readonly round: number;
  readonly index: number;
  /** The log's time when the read arrived. */
  readonly time: number;
}

/** A read that waits for its barrier. */
export interface WaitingRead extends ReadBarrier {
  readonly source: EndPoint;
  readonly message: InnerMessage;
}

/** The part of a member's state that does not depend on the engine. */
export interface GroupFront<C = unknown, S = unknown> {
  readonly me: EndPoint;
  readonly constants: GroupConstants<C>;
  readonly group: Group;
  readonly machine: GroupMachine<S>;
  /** The encoded inputs that the leader has not proposed yet. */
  readonly queue: Queue<Uint8Array>;
  readonly queueBytes: number;
  readonly reads: Queue<WaitingRead>;
}

/** A replicated log, as one member in state `S` sees it. */
export interface Engine<S> {
  /** Whether the member believes that it leads. It may have been deposed. */
  readonly leads: (s: S) => boolean;
  readonly mayAppend: (s: S) => boolean;
  /** Whether it has applied its whole log. */
  readonly isIdle: (s: S) => boolean;
  /** For a leader, the log's time minus its own clock. */
  readonly aheadMs: (s: S) => number;
  readonly appended: (s: S, data: Uint8Array, nowMs: number) => S;
  readonly nextCommitted: (s: S) => { readonly data: Uint8Array; readonly stamp: number } | undefined;
  readonly appliedOne: (s: S) => S;
  readonly barrier: (s: S, nowMs: number) => { readonly state: S; readonly barrier: ReadBarrier };
  readonly hasPassed: (s: S, barrier: ReadBarrier) => boolean;
  /** Whether the barrier is of an earlier leadership, and so can never be passed. */
  readonly isAbandoned: (s: S, barrier: ReadBarrier) => boolean;
  /** The message that refers a client to the leader. */
  readonly referral: (s: S) => ReplicatedMessage;
}

/** The witness of `propose`: how many queued inputs the entry takes, and its actions. */
export interface Proposal extends Plan {
  readonly count: number;
}

type Result<S> = Next<S, ReplicatedMessage>;

/** A member of `group` before its first step. */
export const initFront = (inner: Inner, constants: GroupConstants, group: Group, me: EndPoint): GroupFront => ({
  me,
  constants,
  group,
  machine: { inner: inner.protocol.init(constants.inner, group.address), time: 0, started: false, directory: [] },
  queue: queueOf(0),
  queueBytes: 0,
  reads: queueOf(0),
});

/** `s` without its queued inputs and its reads. Their senders repeat them. */
export const emptied = <S extends GroupFront>(s: S): S => ({
  ...s,
  queue: queueOf(s.queue.next),
  queueBytes: 0,
  reads: queueOf(s.reads.next),
});

/** `s` with `input` at the end of its queue, if there is room. */
export const queued = <S extends GroupFront>(inner: Inner, s: S, input: Input): S => {
  const { requestsHeldMax, heldBytesMax } = s.constants.parameters;
  if (s.queue.items.size >= requestsHeldMax || s.queueBytes >= heldBytesMax) return s;
  const bytes = inner.inputs.encode(input);
  if (bytes.length > inputBytesMax) return s;
  return { ...s, queue: appended(s.queue, bytes), queueBytes: s.queueBytes + bytes.length };
};

const silently = <S>(state: S): Result<S> => ({ state, sends: [] });

const fittingCount = (
  { queue, constants: { parameters } }: GroupFront,
  workOf: (input: Uint8Array) => number,
): number => {
  const countMax = Math.min(queue.items.size, parameters.batchRequestsMax);
  let count = 0;
  for (let bytes = 0; count < countMax; count++) {
    const input = queue.items.get(queue.first + count) as Uint8Array;
    bytes += input.length + workOf(input);
    if (count > 0 && bytes > parameters.batchBytesMax) break;
  }
  return count;
};

class Front<S extends GroupFront> {
  readonly #inner: Inner;
  readonly #engine: Engine<S>;

  constructor(inner: Inner, engine: Engine<S>) {
    this.#inner = inner;
    this.#engine = engine;
  }

  admitted(s: S, { source, message: outer }: Packet<ReplicatedMessage>, nowMs: number): Result<S> {
    if (!this.#engine.leads(s))
      return { state: s, sends: [{ source: s.me, target: source, message: this.#engine.referral(s) }] };
    const message = this.#inner.envelope.unwrap(outer) as InnerMessage;
    if (!this.#inner.isRead(message, this.#inner.versionOf?.(s.machine.inner) ?? 1))
      return silently(queued(this.#inner, s, { tag: 'packet', source, message }));
    if (s.reads.items.size >= s.constants.parameters.requestsHeldMax) return silently(s);
    const { state, barrier } = this.#engine.barrier(s, nowMs);
    const read = { source, message, round: barrier.round, index: barrier.index, time: barrier.time };
    return silently({ ...state, reads: appended(s.reads, read) });
  }

  relayAdmitted(s: S, { source, message: { from, to, message } }: Packet<Relay>): Result<S> {
    const isOfSender = routesOf(s.constants, s.machine.directory).byAddress.get(from)?.senders.has(source) === true;
    if (!this.#engine.leads(s) || !isOfSender || to !== s.group.address) return silently(s);
    return silently(queued(this.#inner, s, { tag: 'packet', source: from, message }));
  }

  abandoned(s: S): Result<S> {
    const read = s.reads.items.get(s.reads.first);
    const isOver = this.#engine.leads(s)
      ? read !== undefined && this.#engine.isAbandoned(s, read)
      : read !== undefined || s.queue.items.size > 0;
    return isOver ? silently(emptied(s)) : undefined;
  }

  proposals(s: S, nowMs: number): readonly Proposal[] {
    if (!this.#engine.mayAppend(s)) return [];
    const timeMs = Math.max(s.machine.time, nowMs + this.#engine.aheadMs(s));
    const estimate = this.#inner.protocol.estimateWork?.(s.machine.inner, this.#engine.isIdle(s));
    const count = fittingCount(s, (bytes) => {
      const input = estimate && this.#inner.inputs.decode(bytes);
      return input && E.isRight(input) && input.right.tag === 'packet' ? estimate(input.right.message) : 0;
    });
    if (count === 0 && !(this.#engine.isIdle(s) && wantsEntry(this.#inner, s.machine.inner, timeMs))) return [];
    return [{ count, ...planFor(this.#inner, s.machine.inner, timeMs) }];
  }

  proposed(s: S, nowMs: number, { count, before, after }: Proposal): Result<S> {
    const { queue } = s;
    if (!this.#engine.mayAppend(s) || !Number.isInteger(count) || count < 0 || count > queue.items.size)
      return undefined;
    const inputs = Array.from({ length: count }, (_, i) => queue.items.get(queue.first + i) as Uint8Array);
    const queueBytes = inputs.reduce((left, { length }) => left - length, s.queueBytes);
    const taken = { ...s, queue: dropped(queue, count), queueBytes };
    return silently(this.#engine.appended(taken, batchCodec.encode({ before, inputs, after }), nowMs));
  }

  applied(s: S): Result<S> {
    const entry = this.#engine.nextCommitted(s);
    if (entry === undefined) return undefined;
    const steps: InnerStep[] = [];
    const result = entryApplied(this.#inner, s.group.address, s.machine, entry, (step) => steps.push(step));
    const { machine, sends } = result;
    applications.set(machine, { entry: result.entry as Entry, from: s.machine.inner, steps });
    const state = { ...this.#engine.appliedOne(s), machine };
    return this.#engine.leads(s) ? this.#sent(s, state, sends) : silently(state);
  }

  answered(s: S, witness: unknown): Result<S> {
    const read = this.#readyRead(s);
    if (read === undefined) return undefined;
    const { machine } = s;
    const atTime = read.time >= machine.time ? read : { ...read, time: machine.time };
    const steps: InnerStep[] = [];
    const replies = readAnswered(this.#inner, s.group.address, machine.inner, atTime, witness, (one) =>
      steps.push(one),
    );
    if (replies === undefined) return undefined;
    const { wrap } = this.#inner.envelope;
    const sends = replies.map(({ target, message }) => ({ source: s.me, target, message: wrap(message) }));
    if (sends[0] !== undefined) readings.set(sends[0], steps[0] as InnerStep);
    return { state: { ...s, reads: dropped(s.reads, 1) }, sends };
  }

  readLogged(s: S): Result<S> {
    const read = this.#readyRead(s);
    if (read === undefined) return undefined;
    const { source, message } = read;
    return silently(queued(this.#inner, { ...s, reads: dropped(s.reads, 1) }, { tag: 'packet', source, message }));
  }

  #readyRead(s: S): WaitingRead | undefined {
    const read = s.reads.items.get(s.reads.first);
    return read !== undefined && this.#engine.hasPassed(s, read) ? read : undefined;
  }

  /** The leader sends what the inner host sent, by the directory that it had `before` the entry. */
  #sent(before: S, after: S, outputs: readonly Packet<InnerMessage>[]): Result<S> {
    const { me: source, group, constants, machine } = before;
    const { byAddress } = routesOf(constants, machine.directory);
    const sends: Packet<ReplicatedMessage>[] = [];
    let state = after;
    for (const { target, message } of outputs) {
      const route = byAddress.get(target);
      if (target === group.address) state = queued(this.#inner, state, { tag: 'packet', source: target, message });
      else if (route !== undefined) {
        const relay: Relay = { tag: 'relay', from: group.address, to: target, message };
        for (const { address } of route.roster.members) sends.push({ source, target: address, message: relay });
      } else if (groupNameOf(target) === undefined)
        sends.push({ source, target, message: this.#inner.envelope.wrap(message) });
    }
    return { state, sends };
  }
}

const firstWitness = [null];

/** The actions of the front on `engine`. */
export const frontActions = <S extends GroupFront>(
  inner: Inner,
  engine: Engine<S>,
): Readonly<Record<string, Action<S, ReplicatedMessage>>> => {
  const { on, onAt, when, choosing } = actionsOf<S, ReplicatedMessage>();
  const front = new Front(inner, engine);
  return {
    admit: onAt(inner.envelope.tags, (s, packet, nowMs) => front.admitted(s, packet, nowMs)),
    // A follower need not refer a client to the leader for each of its packets.
    drop: on(inner.envelope.tags, (s) => (engine.leads(s) ? undefined : silently(s))),
    admitRelay: on('relay', (s, packet) => front.relayAdmitted(s, packet)),
    abandon: when((s) => front.abandoned(s)),
    apply: when((s) => front.applied(s)),
    answerRead: choosing<unknown>(() => firstWitness).when((s, witness) => front.answered(s, witness)),
    logRead: choosing((s) => (front.answered(s, null) === undefined ? firstWitness : [])).when((s) =>
      front.readLogged(s),
    ),
    // A leader without host code has no timer for the inner host. It finds a due action at its next heartbeat.
    propose: choosing((s, _, nowMs) => front.proposals(s, nowMs)).at(anytime, (s, nowMs, proposal) =>
      front.proposed(s, nowMs, proposal),
    ),
  };
};
