/**
 * The workload of a store on links: large writes and reads, a follower's outage, and a move, all beside small writes.
 * It bounds their costs.
 */
import { pacingDefaults } from '../../../network/transport.js';
import type { NodeHealth } from '../../../refinement/health.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Progress } from '../checkers/progress.js';
import { resolutionMs } from '../machine/send-buffer.js';
import type { VirtualTime } from '../machine/virtual-time.js';
import type { BulkSession, BulkStore } from './bulk-workload.js';
import { type Link, type LinkCosts, tcpMs } from './link.js';
import type { SimulatedLinks } from './simulated-links.js';

/** The parts of a run that the script uses. */
export interface BulkScriptParts {
  readonly link: Link;
  readonly time: VirtualTime;
  readonly links: SimulatedLinks;
  /** With other faults, the calls only have to succeed in the end. */
  readonly hasFaults: boolean;
  readonly health: () => ReadonlyMap<EndPoint, NodeHealth | undefined>;
  readonly elections: () => number;
}

/** A task yields while it waits. */
type Task = Generator<void, void>;

const pollMs = 5;
const smallBytes = 100;
const smallPauseMs = 200;

/** Their datagrams to one follower would fill a send buffer. */
const quickWritesMax = 200;
/** The allowance for catching up with one of them. */
const smallEntryBytes = 400;

/** The keys of the large values. The first phase writes half of them. */
const keys = ['v0', 'v1', 'v2', 'v3'];

/** A client's first retry comes later than `allowedMs`. */
const pipeline = { rounds: 8, calls: 8, allowedMs: 80 };

const wirePerByteMax = 1.5;
/** A lost reply or vote costs a copy of a value. A single phase is too short for that to average out. */
const copiesAfterLossMax = 3;
/** The allowance for heartbeats, acks and small writes. */
const backgroundBytesPerMs = 10;
const backgroundBytes = 10_000;

/** Drives one store. */
export class BulkScript {
  readonly #parts: BulkScriptParts;
  readonly #store: BulkStore;
  readonly #tasks = new Set<Task>();
  readonly #costs: { wirePerByte: number; failedCalls: number; slowestCallMs: number; catchUpMs?: number };
  readonly #excesses: string[] = [];
  #phase = 'the first writes';
  #writes = 0;
  #electionsMax = 0;
  /** The sums over all phases. */
  readonly #total = { bytes: 0, payloadBytes: 0, allowedBytes: 0 };

  constructor(parts: BulkScriptParts, store: BulkStore) {
    this.#parts = parts;
    this.#store = store;
    this.#costs = { wirePerByte: 0, failedCalls: 0, slowestCallMs: 0 };
    this.#tasks.add(this.#main());
    parts.time.after(pollMs, this.#poll);
  }

  get costs(): Partial<LinkCosts> {
    return { ...this.#costs, ...(this.#store.transfers && { transfers: this.#store.transfers() }) };
  }

  get progress(): Progress {
    const withinMs = 60_000 + 6 * this.#allowedMs;
    return {
      withinMs,
      withinSteps: withinMs,
      reached: () => this.#tasks.size === 0 || this.#excesses.length > 0,
      waitingFor: () => [this.#phase],
      check: (): Check =>
        this.#excesses.length === 0
          ? holds
          : violated('LINK_COST', 'distance and loss cause no failure, election or needless copy', {
              excesses: this.#excesses,
            }),
    };
  }

  /** The time for all large values to cross a link. */
  get #allowedMs(): number {
    const { link } = this.#parts;
    return Math.ceil(2000 + 20 * link.rttMs + 3 * tcpMs(link, keys.length * link.valueBytes));
  }

  readonly #poll = (): void => {
    for (const task of this.#tasks) if (task.next().done === true) this.#tasks.delete(task);
    if (this.#tasks.size > 0) this.#parts.time.after(pollMs, this.#poll);
  };

  *#main(): Task {
    const { link, hasFaults } = this.#parts;
    const { sessions, move } = this.#store;
    for (let i = 0; i < 4; i++) yield* this.#all(sessions.map((session) => this.#call(session, 'k', smallBytes)));
    yield* this.#measured('large writes', 2, this.#each(keys.slice(0, 2), link.valueBytes));
    yield* this.#measured('large reads', 2, this.#each(keys.slice(0, 2), undefined));
    const [leader, follower] = this.#roles();
    if (leader === undefined || follower === undefined || hasFaults) yield* this.#each(keys, link.valueBytes);
    else yield* this.#outage(leader, follower);
    // A group's follower gets moved keys on two links: from the other group, and from its own leader.
    if (move !== undefined)
      yield* this.#measured('a move', keys.length * (leader === undefined ? 1 : 2), this.#moved(move));
    if (link.reorderPercent > 0 && link.lossPercent === 0) yield* this.#pipeline(sessions.at(-1) as BulkSession);
    this.#phase = 'the whole run';
    this.#bound('bytes to the busiest machines', this.#total.bytes, this.#total.allowedBytes);
  }

  /** A late request of an ordered session must not make those behind it wait for a retry. */
  *#pipeline(session: BulkSession): Task {
    const { link, time } = this.#parts;
    this.#phase = 'a pipeline';
    for (let round = 0; round < pipeline.rounds; round++) {
      const sinceMs = time.nowMs;
      yield* this.#all(Array.from({ length: pipeline.calls }, () => this.#call(session, 'k', smallBytes)));
      this.#bound('ms', Math.round(time.nowMs - sinceMs), pipeline.allowedMs + 12 * link.rttMs);
    }
  }

  /** The leader and a follower of the first node's group. */
  #roles(): readonly (EndPoint | undefined)[] {
    const [first] = this.#parts.health().values();
    const leader = first?.leader?.address;
    const members = first?.members ?? [];
    return [leader, members.length < 3 ? undefined : members.findLast((member) => member !== leader)];
  }

  *#outage(leader: EndPoint, follower: EndPoint): Task {
    const { links, link, time } = this.#parts;
    links.isolate([follower]);
    // Such a follower elects itself. On its return, it may be deposed by a peer that still suspects it.
    if (this.#store.lacksPreVote) this.#electionsMax = 3;
    yield* this.#measured('large writes without a follower', keys.length, this.#each(keys, link.valueBytes));
    // Outlast the transport's own retransmissions, so that the engine has to repair the gap.
    const returnMs = time.nowMs + pacingDefaults.giveUpMs + 1000;
    yield* this.#sleep(resolutionMs);
    const missedBytes = (yield* this.#writeQuickly()) * smallEntryBytes;
    yield* this.#sleep(returnMs - time.nowMs);
    links.isolate([]);
    const caughtUp = this.#caughtUp(leader, follower, time.nowMs);
    yield* this.#measured('the return of a follower', keys.length, caughtUp, missedBytes);
    this.#electionsMax = 0;
  }

  /**
   * The kernel now holds the leader's datagrams for the unplugged follower, which must not delay the others. Returns
   * the number of writes.
   */
  *#writeQuickly(): Generator<void, number> {
    const { link, time, elections } = this.#parts;
    const untilMs = time.nowMs + resolutionMs;
    const electionsBefore = elections();
    this.#phase = 'small writes without a follower';
    let count = 0;
    for (; count < quickWritesMax && time.nowMs < untilMs; count++) {
      const sinceMs = time.nowMs;
      yield* this.#call(this.#store.sessions[0] as BulkSession, 'k', smallBytes);
      if (link.lossPercent === 0) this.#bound('ms', Math.round(time.nowMs - sinceMs), 1000 + 12 * link.rttMs);
    }
    this.#bound('elections', elections() - electionsBefore, this.#electionsMax);
    return count;
  }

  *#caughtUp(leader: EndPoint, follower: EndPoint, sinceMs: number): Task {
    const goal = this.#appliedAt(leader);
    while (this.#appliedAt(follower) < goal) yield;
    this.#costs.catchUpMs = Math.round(this.#parts.time.nowMs - sinceMs);
    this.#bound('ms to catch up', this.#costs.catchUpMs, this.#allowedMs);
  }

  #appliedAt(node: EndPoint): number {
    return this.#parts.health().get(node)?.applied?.value ?? 0;
  }

  *#moved(move: NonNullable<BulkStore['move']>): Task {
    const call = move(keys[0] as string);
    while (call.hasSucceeded === undefined) yield;
    if (!call.hasSucceeded) this.#costs.failedCalls++;
  }

  /** Runs a phase in which a machine needs to receive at most `values` large values, beside small writes. */
  *#measured(phase: string, values: number, task: Task, otherBytes = 0): Task {
    const { links, link, time, elections } = this.#parts;
    const [sinceMs, electionsBefore, lossesBefore] = [time.nowMs, elections(), links.smallLosses];
    this.#phase = phase;
    links.takeBusiestBytes();
    yield* this.#all([task, this.#writeBeside(task)]);
    yield* this.#drained();
    const [bytes, payloadBytes] = [links.takeBusiestBytes(), values * link.valueBytes];
    const allowedBytes = Math.round(
      (wirePerByteMax + (this.#store.extraCopies ?? 0)) * payloadBytes +
        otherBytes +
        backgroundBytes +
        backgroundBytesPerMs * (time.nowMs - sinceMs),
    );
    const total = this.#total;
    total.bytes += bytes;
    total.payloadBytes += payloadBytes;
    total.allowedBytes += allowedBytes;
    this.#costs.wirePerByte = Number((total.bytes / total.payloadBytes).toFixed(2));
    const copies = Math.min(links.smallLosses - lossesBefore, copiesAfterLossMax);
    this.#bound('bytes to one machine', bytes, allowedBytes + copies * link.valueBytes);
    this.#bound('elections', elections() - electionsBefore, this.#electionsMax);
    this.#bound('failed calls', this.#costs.failedCalls, 0);
    this.#bound('state transfers', this.#store.transfers?.() ?? 0, 1);
  }

  /** Waits for slower followers and for copies, whose bytes belong to the phase that caused them. */
  *#drained(): Task {
    const { links, link, hasFaults } = this.#parts;
    const periodMs = 200 + 2 * link.rttMs;
    for (let before = -Infinity; !hasFaults && links.fullDatagrams > before;) {
      before = links.fullDatagrams;
      yield* this.#sleep(periodMs);
    }
  }

  #bound(what: string, found: number, max: number): void {
    if (found > max && !this.#parts.hasFaults)
      this.#excesses.push(`${this.#phase}: ${found} ${what}, but at most ${max} are allowed`);
  }

  *#writeBeside(task: Task): Task {
    while (this.#tasks.has(task)) {
      yield* this.#call(this.#store.sessions[0] as BulkSession, 'k', smallBytes);
      yield* this.#sleep(smallPauseMs);
    }
  }

  /** Writes or reads the keys, one at a time in each session for large values. */
  *#each(chosen: readonly string[], bytes: number | undefined): Task {
    const sessions = this.#store.sessions.slice(1);
    for (let at = 0; at < chosen.length; at += sessions.length)
      yield* this.#all(sessions.map((session, i) => this.#call(session, chosen[at + i] as string, bytes)));
  }

  /** Repeats a call until it succeeds. */
  *#call(session: BulkSession, key: string, bytes: number | undefined): Task {
    const { time } = this.#parts;
    for (;;) {
      const sinceMs = time.nowMs;
      const value = bytes === undefined ? undefined : new Uint8Array(bytes).fill(++this.#writes);
      const call = session.call(key, value, 3000 + this.#allowedMs);
      while (call.hasSucceeded === undefined) yield;
      this.#costs.slowestCallMs = Math.max(this.#costs.slowestCallMs, Math.round(time.nowMs - sinceMs));
      if (call.hasSucceeded) return;
      this.#bound('failed calls', ++this.#costs.failedCalls, 0);
    }
  }

  *#all(tasks: readonly Task[]): Task {
    for (const task of tasks) this.#tasks.add(task);
    while (tasks.some((task) => this.#tasks.has(task))) yield;
  }

  *#sleep(ms: number): Task {
    const { time } = this.#parts;
    for (const untilMs = time.nowMs + ms; time.nowMs < untilMs;) yield;
  }
}
