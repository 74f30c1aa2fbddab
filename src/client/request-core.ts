/** The base of every client core: request IDs, the send queue, deadlines, timers, and one outcome per request. */

import type { EndPoint } from '../spec/endpoint.js';
import { successor } from '../spec/nat.js';
import { type Closed, closedError, overloaded, type Timeout, timedOut } from './failure.js';
import { RetryClock, type RetryOptions } from './retry-clock.js';
import { RetryHold } from './retry-hold.js';
import type { ClientEffects, ClientMachine } from './session-port.js';
import { WaitingQueue } from './waiting-queue.js';

/** A submitted request, with its ID and deadline. */
export interface Request<A> {
  readonly id: number;
  readonly asked: A;
  readonly timeoutMs: number;
  readonly deadlineMs: number;
}

/** A request's ID and outcome. */
export type Ended<O> = readonly [id: number, outcome: O];

/** How often a client looks at its deadlines and its socket while its retries are held back. */
const holdPollMs = 10;

/** A client as a deterministic state machine, with messages `M`, requests `A` and outcomes `O`. */
export abstract class RequestCore<M, A, O> implements ClientMachine<M, A> {
  protected readonly effects: ClientEffects<M, O>;
  protected readonly clock: RetryClock;
  /** Requests waiting to be sent or resubmitted. */
  protected readonly waiting = new WaitingQueue<Request<A>>();
  readonly #hold = new RetryHold();
  #nextId: number;
  #unsettled = 0;
  #birth: number | undefined;

  constructor(retries: RetryOptions, effects: ClientEffects<M, O>, firstId = 1) {
    this.effects = effects;
    this.clock = new RetryClock(retries);
    this.#nextId = firstId;
  }

  /** Wraps an error as an outcome. */
  protected abstract readonly failed: (error: Timeout | Closed) => O;
  /** Whether `source` is a server of this client. */
  protected abstract isServer(source: EndPoint): boolean;
  /** Sends as many queued requests as the limits allow. */
  protected abstract advance(nowMs: number): void;
  /** Removes the requests in flight that are past their deadlines, and returns their outcomes. */
  protected abstract takeOverdue(nowMs: number): readonly Ended<O>[];
  /** Sends the retries that are due. It must send nothing if the client is no longer `busy`. */
  protected abstract askAgain(nowMs: number): void;
  /** The earliest deadline or retry time of the requests in flight. */
  protected abstract nextWakeMs(nowMs: number): number;
  /** Ends the sessions, abandons all requests in flight, and returns their outcomes. */
  protected abstract leaveAll(): readonly Ended<O>[];
  abstract onPacket(source: EndPoint, message: M, nowMs: number): void;

  /** Whether any request is pending. */
  get busy(): boolean {
    return this.#unsettled > 0;
  }

  /** When to call `onTime` next, or `Infinity` if no request is pending. */
  get wakeAtMs(): number {
    return this.busy ? this.clock.wakeAtMs : Infinity;
  }

  /** The id of the next request. */
  get nextId(): number {
    return this.#nextId;
  }

  /**
   * Queues a request and returns its ID. It settles within `timeoutMs`, but never during this call. Do not modify
   * `asked` until then. It executes at most once if the servers deduplicate retries.
   */
  request(nowMs: number, asked: A, timeoutMs: number): number {
    const id = this.#nextId;
    this.#nextId = successor(id);
    this.#unsettled++;
    const deadlineMs = nowMs + timeoutMs;
    this.waiting.push({ id, asked, timeoutMs, deadlineMs });
    this.clock.wakeBy(deadlineMs - this.clock.hopelessMs(timeoutMs));
    this.advance(nowMs);
    return id;
  }

  /** Fails the requests that have timed out, and sends the retries that are due. */
  onTime(nowMs: number): void {
    if (nowMs < this.clock.wakeAtMs) return;
    const overdue = this.takeOverdue(nowMs);
    const unsent = this.waiting.takeExpired(nowMs, this.#hopelessMs);
    this.#unsettled -= overdue.length + unsent.length;
    const isHeld = this.#hold.holds(
      nowMs,
      this.effects.transferMs?.(),
      () => this.busy && this.nextWakeMs(nowMs) <= nowMs,
    );
    if (!isHeld) this.askAgain(nowMs);
    this.clock.sleepUntil(
      Math.min(this.waiting.lookAtMs(nowMs, this.#hopelessMs), isHeld ? nowMs + holdPollMs : this.nextWakeMs(nowMs)),
    );
    for (const [id, outcome] of overdue) this.effects.settled(id, outcome);
    for (const { id, timeoutMs } of unsent) this.effects.settled(id, this.unsent(timeoutMs));
    this.advance(nowMs);
  }

  /** Handles the cluster ID that `source` reports. Returns `false`, and ignores it, if `source` is not a server. */
  onBirth(source: EndPoint, birth: number, nowMs: number): boolean {
    if (!this.isServer(source)) return false;
    const isAnother = this.#birth !== undefined && this.#birth !== birth;
    this.#birth = birth;
    if (isAnother) this.onAnotherBirth(nowMs);
    return true;
  }

  /** Ends the client's sessions. Pending requests fail with `Closed`. */
  close(): void {
    const sent = this.leaveAll();
    const unsent = this.waiting.takeExpired(Infinity);
    this.end([...sent, ...unsent.map(({ id }) => [id, this.failed(closedError(false))] as const)]);
  }

  readonly #hopelessMs = ({ timeoutMs }: Request<A>): number => this.clock.hopelessMs(timeoutMs);

  /** Called when the cluster ID changes. The servers then have none of the client's earlier sessions. */
  protected onAnotherBirth(_nowMs: number): void {}

  /** The outcome of a request that timed out in the queue. */
  protected unsent(timeoutMs: number): O {
    return this.failed(this.clock.holdsBack ? overloaded(timeoutMs) : timedOut(timeoutMs, false));
  }

  /** Reports the outcomes of finished requests. */
  protected end(ended: readonly Ended<O>[]): void {
    this.#unsettled -= ended.length;
    if (!this.busy) this.#hold.end();
    for (const [id, outcome] of ended) this.effects.settled(id, outcome);
  }
}
