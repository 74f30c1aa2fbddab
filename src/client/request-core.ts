/**
 * What the core of every client does with what it is asked, whatever its system: an id for each request, a queue before
 * it is sent, a deadline, one outcome, and the times at which there is something to do.
 */
import type { EndPoint } from '../spec/endpoint.js';
import { successor } from '../spec/nat.js';
import { type Closed, closedError, overloaded, type Timeout, timedOut } from './failure.js';
import { RetryClock, type RetryOptions } from './retry-clock.js';
import type { ClientEffects, ClientMachine } from './session-port.js';
import { WaitingQueue } from './waiting-queue.js';

/** What a client was asked. */
export interface Request<A> {
  readonly id: number;
  readonly asked: A;
  readonly timeoutMs: number;
  readonly deadlineMs: number;
}

/** A request by its id, and how it ended. */
export type Ended<O> = readonly [id: number, outcome: O];

/** A client as a deterministic state machine. `M` its messages, `A` what it is asked, `O` how that ends. */
export abstract class RequestCore<M, A, O> implements ClientMachine<M, A> {
  protected readonly effects: ClientEffects<M, O>;
  protected readonly clock: RetryClock;
  /** What is to be sent, or to be sent anew. */
  protected readonly waiting = new WaitingQueue<Request<A>>();
  #nextId: number;
  #unsettled = 0;
  #birth: number | undefined;

  constructor(retries: RetryOptions, effects: ClientEffects<M, O>, firstId = 1) {
    this.effects = effects;
    this.clock = new RetryClock(retries);
    this.#nextId = firstId;
  }

  /** An outcome without an answer. */
  protected abstract readonly failed: (error: Timeout | Closed) => O;
  /** Whether `source` is one of those that are asked. */
  protected abstract isServer(source: EndPoint): boolean;
  /** Sends what waits, as far as there is room. */
  protected abstract advance(nowMs: number): void;
  /** Gives up what was sent and is overdue. */
  protected abstract takeOverdue(nowMs: number): readonly Ended<O>[];
  /** Asks again where the wait for an answer is over; for nothing once the client is no longer `busy`. */
  protected abstract askAgain(nowMs: number): void;
  /** The next deadline, or end of a wait, of what was sent. */
  protected abstract nextWakeMs(nowMs: number): number;
  /** Ends the sessions and gives up all that was sent. */
  protected abstract leaveAll(): readonly Ended<O>[];
  abstract onPacket(source: EndPoint, message: M, nowMs: number): void;

  /** Whether some request waits for its outcome. */
  get busy(): boolean {
    return this.#unsettled > 0;
  }

  /** When `onTime` wants to be called; `Infinity` while no request waits for its outcome. */
  get wakeAtMs(): number {
    return this.busy ? this.clock.wakeAtMs : Infinity;
  }

  /** The id of the next request. */
  get nextId(): number {
    return this.#nextId;
  }

  /**
   * Has `asked`, which must not change until then, done at most once; the request's id. It settles by `timeoutMs` from
   * now, and not during this call.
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

  /** Reports what was not answered in time, and asks again where the wait for an answer is over. */
  onTime(nowMs: number): void {
    if (nowMs < this.clock.wakeAtMs) return;
    const overdue = this.takeOverdue(nowMs);
    const unsent = this.waiting.takeExpired(nowMs, this.#hopelessMs);
    this.#unsettled -= overdue.length + unsent.length;
    this.askAgain(nowMs);
    this.clock.sleepUntil(Math.min(this.waiting.lookAtMs(nowMs, this.#hopelessMs), this.nextWakeMs(nowMs)));
    for (const [id, outcome] of overdue) this.effects.settled(id, outcome);
    for (const { id, timeoutMs } of unsent) this.effects.settled(id, this.unsent(timeoutMs));
    this.advance(nowMs);
  }

  /** The cluster's birth, as `source` tells; whether that is a server. */
  onBirth(source: EndPoint, birth: number, nowMs: number): boolean {
    if (!this.isServer(source)) return false;
    const isAnother = this.#birth !== undefined && this.#birth !== birth;
    this.#birth = birth;
    if (isAnother) this.onAnotherBirth(nowMs);
    return true;
  }

  /** Ends the client's sessions; what waits for its outcome fails as `Closed`. */
  close(): void {
    const sent = this.leaveAll();
    const unsent = this.waiting.takeExpired(Infinity);
    this.end([...sent, ...unsent.map(({ id }) => [id, this.failed(closedError(false))] as const)]);
  }

  readonly #hopelessMs = ({ timeoutMs }: Request<A>): number => this.clock.hopelessMs(timeoutMs);

  /** Nothing that the servers knew before is known any more. */
  protected onAnotherBirth(_nowMs: number): void {}

  /** The outcome of what was not sent in time. */
  protected unsent(timeoutMs: number): O {
    return this.failed(this.clock.holdsBack ? overloaded(timeoutMs) : timedOut(timeoutMs, false));
  }

  /** Tells how requests ended. */
  protected end(ended: readonly Ended<O>[]): void {
    this.#unsettled -= ended.length;
    for (const [id, outcome] of ended) this.effects.settled(id, outcome);
  }
}
