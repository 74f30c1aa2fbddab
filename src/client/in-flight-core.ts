/** The core of a client without sessions whose requests overlap. It keeps their deadlines and their retry times. */
import { E } from '../spec/prelude.js';
import { type Closed, closedError, type Timeout, timedOut } from './failure.js';
import { type Ended, type Request, RequestCore } from './request-core.js';
import type { ClientEffects } from './session-port.js';

/** A request without an outcome. `state` belongs to the subclass. */
export interface InFlight<A, S> extends Request<A> {
  state: S;
  retryAtMs: number;
}

/**
 * `M` are the messages, `A` the requests, `F` the system's own failures, `R` the results, and `S` a request's state.
 */
export abstract class InFlightCore<M, A, F, R, S> extends RequestCore<M, A, E.Either<F | Timeout | Closed, R>> {
  /** By request ID. */
  protected readonly inFlight = new Map<number, InFlight<A, S>>();
  protected readonly failed = (error: Timeout | Closed): E.Either<Timeout | Closed, never> => E.left(error);
  readonly #retryMs: number;

  /** `retryMs` is the delay that `retryLater` uses. */
  constructor(effects: ClientEffects<M, E.Either<F | Timeout | Closed, R>>, retryMs: number) {
    super({ retryMs, retryMsMax: retryMs, random: () => 0.5 }, effects);
    this.#retryMs = retryMs;
  }

  protected abstract initialState(asked: A): S;
  /** Starts a new request. It must not call `finish`. */
  protected abstract begin(request: InFlight<A, S>, nowMs: number): void;
  /** Called once after each `retryLater`, unless the request has ended. */
  protected abstract retry(request: InFlight<A, S>, nowMs: number): void;
  /** Called when the request times out or the client closes. Returns whether the request may still take effect. */
  protected abstract abandon(request: InFlight<A, S>): boolean;

  protected retryLater(request: InFlight<A, S>, nowMs: number): void {
    request.retryAtMs = this.clock.after(nowMs, this.#retryMs);
  }

  /** Reports the outcome of a request, unless it has ended already. */
  protected finish({ id }: InFlight<A, S>, outcome: E.Either<F, R>): void {
    if (this.inFlight.delete(id)) this.end([[id, outcome]]);
  }

  protected advance(nowMs: number): void {
    for (let next = this.waiting.shift(); next !== undefined; next = this.waiting.shift()) {
      const { id, asked, timeoutMs, deadlineMs } = next;
      const request = { id, asked, timeoutMs, deadlineMs, state: this.initialState(asked), retryAtMs: Infinity };
      this.inFlight.set(id, request);
      this.begin(request, nowMs);
    }
  }

  protected takeOverdue(nowMs: number): readonly Ended<E.Either<Timeout, never>>[] {
    return this.#takeDue(nowMs).map((request) => [
      request.id,
      E.left(timedOut(request.timeoutMs, this.abandon(request))),
    ]);
  }

  protected leaveAll(): readonly Ended<E.Either<Closed, never>>[] {
    return this.#takeDue(Infinity).map((request) => [request.id, E.left(closedError(this.abandon(request)))]);
  }

  protected askAgain(nowMs: number): void {
    for (const request of this.inFlight.values()) {
      if (request.retryAtMs > nowMs) continue;
      request.retryAtMs = Infinity;
      this.retry(request, nowMs);
    }
  }

  protected nextWakeMs(): number {
    let wakeMs = Infinity;
    for (const { deadlineMs, retryAtMs } of this.inFlight.values()) wakeMs = Math.min(wakeMs, deadlineMs, retryAtMs);
    return wakeMs;
  }

  #takeDue(nowMs: number): readonly InFlight<A, S>[] {
    const due = [...this.inFlight.values()].filter(({ deadlineMs }) => deadlineMs <= nowMs);
    for (const { id } of due) this.inFlight.delete(id);
    return due;
  }
}
