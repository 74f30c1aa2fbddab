/** The gateway's access to the store: commands through the log, and reads of the local replica's durable state. */
import type { CommandFailure, LocalService } from '../../client/local-service.js';
import type { JudgedSteps } from '../../node/judged-steps.js';
import { EtcdError, errors } from '../api/errors.js';
import { type CommandKind, type CommandReply, commandOf, commandReply } from '../store/commands.js';
import { dateRequest } from '../store/restore.js';
import { completeRevision, type EtcdState, initialState } from '../store/state.js';
import type { Turns } from './scheduler.js';

/** Receives a result, once. */
export type Done<A> = (result: A | EtcdError) => void;

/** Passes a result to `next`, and an error to `done`. */
export const onSuccess =
  <A>(done: (error: EtcdError) => void, next: (result: A) => void): Done<A> =>
  (result) =>
    result instanceof EtcdError ? done(result) : next(result);

/** etcd's request timeout with its default settings. */
export const timeoutMs = 7000;

const failures: Readonly<Record<CommandFailure, EtcdError>> = {
  'too large': errors.tooLarge,
  overloaded: errors.tooManyRequests,
  unavailable: errors.timeout,
};

/** After so many ticks without a new state, the replica asks the leader whether it has missed any. */
const ticksUntilProbe = 2;

/** After so many ticks with neither a new state nor that answer, it counts as cut off from the leader. */
const ticksUntilCutOff = 9;

interface Waiter {
  readonly isReady: (state: EtcdState) => boolean;
  readonly done: Done<EtcdState>;
  readonly untilMs: number;
}

/** Follows the replica in this process. */
export class Replica {
  /** The latest state that is known to be judged, and durable on a quorum. It advances only on demand. */
  state: EtcdState = initialState;
  /** While it is set, `state` follows every revision, and this is called after each advance. */
  onAdvance: (() => void) | undefined;
  /** Whether `state` has every write that was acknowledged before this process started. */
  hasCaughtUp = false;
  readonly #service: Omit<LocalService, 'close'>;
  readonly #steps: JudgedSteps;
  readonly #turns: Turns;
  readonly #waiters = new Set<Waiter>();
  #executed: EtcdState;
  #syncing: EtcdState = initialState;
  /** The highest sequence number in a reply to this gateway. */
  #acknowledged = 0;
  /** While a barrier is in flight, the reads that wait for the next one. */
  #nextBarrier: Done<EtcdState>[] | undefined;
  #isCutOff = false;
  #hasLeft = false;
  #ticks = 0;
  /** The last tick at which `state` advanced, or is known to have been current. */
  #contactTick = 0;
  #isProbing = false;

  constructor(service: Omit<LocalService, 'close'>, steps: JudgedSteps, turns: Turns) {
    this.#service = service;
    this.#steps = steps;
    this.#turns = turns;
    this.#executed = service.state() as EtcdState;
    steps.onStep(() => {
      this.#executed = service.state() as EtcdState;
      this.follow();
    });
  }

  /** Without a leader, commands and linearizable reads fail at once. */
  get hasLeader(): boolean {
    return !this.#isCutOff && this.#ticks - this.#contactTick < ticksUntilCutOff;
  }

  /** Why the gateway cannot serve now; `undefined` if it can. */
  get whyUnready(): string | undefined {
    if (!this.hasLeader) return 'the replica receives nothing from a leader';
    return this.hasCaughtUp ? undefined : 'the replica has not caught up since it started';
  }

  /** Reports whether the node has lost its quorum or its leader. The node often knows that before a probe does. */
  setCutOff(isCutOff: boolean): void {
    this.#isCutOff = isCutOff;
    this.#contactTick = this.#ticks;
  }

  /** Reports that the node was removed. Its state no longer advances, so nothing waits for that. */
  leave(): void {
    this.#hasLeft = true;
    for (const { done } of this.#waiters) done(errors.stopped);
    this.#waiters.clear();
  }

  /** The latest state, which may not be durable yet. No client may see it. */
  get executed(): EtcdState {
    return this.#executed;
  }

  /** The length of a key's value in the latest state, which may not be durable yet. */
  sizeOf(key: string): number {
    return this.#executed.live.get(key)?.value.length ?? 0;
  }

  /** Executes a command on the cluster. */
  command(kind: CommandKind, request: Uint8Array | undefined, done: Done<CommandReply>): void {
    if (this.hasLeader) this.#send(kind, request, done);
    else done(errors.noLeader);
  }

  #send(kind: CommandKind, request: Uint8Array | undefined, done: Done<CommandReply>): void {
    this.#service.request(commandOf(kind, request), kind === 'barrier', (outcome) => {
      if (typeof outcome === 'string') return done(failures[outcome]);
      const reply = commandReply.decode(outcome);
      this.#acknowledged = Math.max(this.#acknowledged, reply.sequence);
      if (reply.details === errors.awaitsDate.details)
        return this.#sendDate(onSuccess(done, () => this.#send(kind, request, done)));
      if (reply.details === errors.deleting.details)
        return this.afterDeletions(
          reply.revision,
          onSuccess(done, () => this.command(kind, request, done)),
        );
      done(reply.code === 0 ? reply : new EtcdError(reply.code, reply.details));
    });
  }

  /** The store refuses every date after the first as malformed, which serves the caller just as well. */
  #sendDate(done: Done<unknown>): void {
    const date = dateRequest.encode({ dateMs: (this.#turns.dateMs ?? Date.now)() });
    this.#service.request(commandOf('date', date), false, (outcome) =>
      done(typeof outcome === 'string' ? failures[outcome] : outcome),
    );
  }

  /**
   * Gets a state with all that this replica has executed and this gateway has acknowledged. It needs a leader only
   * after a start, when the recovered state may be arbitrarily old.
   */
  local(done: Done<EtcdState>): void {
    const needed = Math.max(this.#acknowledged, this.#executed.sequence);
    if (this.hasCaughtUp) this.when(({ sequence }) => sequence >= needed, done);
    else this.linearizable(done);
  }

  /** Gets a state with every write that any client has seen. */
  linearizable(done: Done<EtcdState>): void {
    if (this.hasLeader) this.#afterBarrier(done);
    else done(errors.noLeader);
  }

  /** Gets the first durable state that satisfies `isReady`, or a timeout. */
  when(isReady: Waiter['isReady'], done: Done<EtcdState>): void {
    if (isReady(this.state)) done(this.state);
    else if (this.#hasLeft) done(errors.stopped);
    else {
      this.#waiters.add({ isReady, done, untilMs: this.#turns.nowMs() + timeoutMs });
      this.follow();
    }
  }

  /** Gets a state from which the keys that were deleted up to `revision` have been removed, or a timeout. */
  afterDeletions(revision: number, done: Done<EtcdState>): void {
    this.when((state) => completeRevision(state) >= revision, done);
  }

  /** Times out waiters. Call it about once a second. */
  tick(): void {
    for (const waiter of this.#waiters) {
      if (waiter.untilMs > this.#turns.nowMs()) break;
      this.#waiters.delete(waiter);
      waiter.done(errors.timeout);
    }
    // An old state would keep purged history in memory.
    this.#sync();
  }

  /** Call it once a second. Without it, a replica that receives nothing could not tell that from an idle cluster. */
  checkLeader(): void {
    this.#ticks++;
    this.#probe();
  }

  #probe(): void {
    const tick = this.#ticks;
    if (this.#isProbing || this.#isCutOff || (this.hasCaughtUp && tick - this.#contactTick < ticksUntilProbe)) return;
    this.#isProbing = true;
    this.#afterBarrier((result) => {
      this.#isProbing = false;
      if (result instanceof EtcdError) return;
      this.#contactTick = Math.max(this.#contactTick, tick);
      this.#probe();
    });
  }

  /** Lets `state` catch up, if anybody needs it. */
  follow(): void {
    const isWatched = this.onAdvance !== undefined && this.#hasNewEvents();
    if (isWatched || this.#waiters.size > 0 || !this.hasLeader) this.#sync();
  }

  #hasNewEvents(): boolean {
    if (this.#executed.revision > this.#syncing.revision) return true;
    return completeRevision(this.#executed) > completeRevision(this.#syncing);
  }

  /** A replica may execute a batch on the strength of its own vote. A power loss before the sync would undo both. */
  #sync(): void {
    const state = this.#executed;
    if (state.sequence <= this.#syncing.sequence) return;
    this.#syncing = state;
    const publish = (): void => this.#turns.soon(() => this.#publish(state));
    if (this.#steps.afterCommit) this.#steps.afterCommit(publish);
    else this.#steps.afterSync(publish);
  }

  #publish(state: EtcdState): void {
    if (state.sequence <= this.state.sequence) return;
    this.state = state;
    this.#contactTick = this.#ticks;
    this.onAdvance?.();
    for (const waiter of this.#waiters) {
      if (!waiter.isReady(state)) continue;
      this.#waiters.delete(waiter);
      waiter.done(state);
    }
  }

  #afterBarrier(done: Done<EtcdState>): void {
    // The barrier in flight may have been answered before a write that this read must see.
    if (this.#nextBarrier === undefined) this.#barrier([done]);
    else this.#nextBarrier.push(done);
  }

  #barrier(reads: readonly Done<EtcdState>[]): void {
    const next: Done<EtcdState>[] = [];
    this.#nextBarrier = next;
    const answer: Done<EtcdState> = (result) => {
      this.hasCaughtUp ||= !(result instanceof EtcdError);
      for (const done of reads) done(result);
    };
    this.#send('barrier', undefined, (reply) => {
      this.#nextBarrier = undefined;
      if (reply instanceof EtcdError && !this.hasLeader) for (const done of next) done(errors.noLeader);
      else if (next.length > 0) this.#barrier(next);
      if (reply instanceof EtcdError) answer(reply);
      else this.when(({ sequence }) => sequence >= reply.sequence, answer);
    });
  }
}
