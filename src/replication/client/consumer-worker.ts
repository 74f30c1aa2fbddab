/**
 * One process's share in a consumer. The worker that holds the lease handles the events after the cursor in order, and
 * moves the cursor behind them. No event is lost whatever the lease does: it only keeps workers from overlapping.
 */
import { randomUUID } from 'node:crypto';
import { E } from '../../spec/prelude.js';
import { type EventFeed, isPassing, keyRefused } from './event-feed.js';
import type { ServiceError, ServiceEvent } from './service-client.js';

/** The options of `consume`. */
export interface ConsumeOptions<Event = ServiceEvent> {
  /** Ends `consume`, once the running handler has returned. */
  readonly signal?: AbortSignal | undefined;
  /** How long other workers wait for one that has crashed; by default 10 seconds. */
  readonly leaseMs?: number | undefined;
  /** Gets an event whose handler has failed `attemptsMax` times. If it returns, the consumer moves on. */
  readonly onDeadLetter?: ((event: Event, error: unknown) => unknown) | undefined;
  /** By default 10. Without `onDeadLetter`, there is no limit. */
  readonly attemptsMax?: number | undefined;
  /** Gets each error after which the worker retries. By default it is printed to stderr. */
  readonly onError?: ((error: unknown, event: Event | undefined) => void) | undefined;
}

/** `signal` aborts when the worker should stop, or has lost its lease. */
export type Handler<Event = ServiceEvent> = (
  event: Event,
  context: { readonly attempt: number; readonly signal: AbortSignal },
) => unknown;

const backoffMs = { first: 100, max: 30_000 } as const;

/** A worker renews its lease, and a standby asks for it, so many times within its duration. */
const renewalsPerLease = 4;

/** Resolves early if `signal` aborts. */
const pause = (ms: number, signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, signal.aborted ? 0 : ms);
    signal.addEventListener('abort', end);
  });

/** The time for which a worker holds the lease. */
interface Term {
  /** New for each term, so that a delayed release cannot end a later one. */
  readonly worker: string;
  readonly ended: AbortController;
  /** By this process's clock. It counts from the sending of a renewal, so it ends before the cluster's lease. */
  untilMs: number;
  handledId: number;
  /** Aborts when an event has been handled. */
  progress: AbortController;
}

export class ConsumerWorker {
  readonly #feed: EventFeed;
  readonly #name: string;
  readonly #handler: Handler;
  readonly #options: ConsumeOptions;
  readonly #leaseMs: number;
  readonly #stop = new AbortController();
  #fatal: ServiceError | undefined;
  #isCutOff = false;

  constructor(feed: EventFeed, name: string, handler: Handler, options: ConsumeOptions) {
    this.#feed = feed;
    this.#name = name;
    this.#handler = handler;
    this.#options = options;
    this.#leaseMs = options.leaseMs ?? 10_000;
  }

  /** Resolves when `signal` aborts, or with an error that no retry can fix. */
  async run(): Promise<ServiceError | undefined> {
    const signal = AbortSignal.any([this.#feed.closed, this.#options.signal ?? this.#feed.closed]);
    const stop = (): void => this.#stop.abort();
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop);
    try {
      for (let term = await this.#acquire(); term !== undefined; term = await this.#acquire()) await this.#lead(term);
      return this.#fatal;
    } finally {
      signal.removeEventListener('abort', stop);
    }
  }

  async #acquire(): Promise<Term | undefined> {
    const { signal } = this.#stop;
    const worker = randomUUID();
    while (!signal.aborted) {
      const untilMs = performance.now() + this.#leaseMs;
      const reply = await this.#feed.client.moveCursor(this.#name, 0, { worker, leaseMs: this.#leaseMs });
      this.#note(reply);
      if (E.isRight(reply) && reply.right.isActive === true) {
        const handledId = reply.right.cursor;
        return { worker, ended: new AbortController(), untilMs, handledId, progress: new AbortController() };
      }
      await pause(this.#leaseMs / renewalsPerLease, signal);
    }
    return undefined;
  }

  async #lead(term: Term): Promise<void> {
    const signal = AbortSignal.any([this.#stop.signal, term.ended.signal]);
    const renewing = this.#renew(term);
    try {
      await this.#handleAll(term, signal);
    } finally {
      term.ended.abort();
      term.progress.abort();
      await renewing;
      // A standby then takes over at its next question, and repeats nothing.
      await this.#feed.client.moveCursor(this.#name, term.handledId, { worker: term.worker, leaseMs: 0 });
    }
  }

  async #handleAll(term: Term, signal: AbortSignal): Promise<void> {
    for await (const page of this.#feed.follow(term.handledId, signal)) {
      this.#note(page);
      for (const event of E.isRight(page) ? page.right.events : []) {
        if (!(await this.#handle(event, term, signal))) return;
        term.handledId = event.id;
        term.progress.abort();
      }
    }
  }

  /** Returns whether the consumer may pass `event`. */
  async #handle(event: ServiceEvent, term: Term, signal: AbortSignal): Promise<boolean> {
    const { onDeadLetter, attemptsMax = 10 } = this.#options;
    for (let attempt = 1; !signal.aborted && performance.now() < term.untilMs; attempt++) {
      try {
        try {
          await this.#handler(event, { attempt, signal });
        } catch (error) {
          // A handler that was told to stop says nothing about its event.
          if (signal.aborted) return false;
          if (onDeadLetter === undefined || attempt < attemptsMax) throw error;
          await onDeadLetter(event, error);
        }
        return true;
      } catch (error) {
        this.#report(error, event);
        await pause(Math.min(backoffMs.max, backoffMs.first * 2 ** (attempt - 1)), signal);
      }
    }
    return false;
  }

  /** Moves the cursor beside the handler, with one write in flight, so that a fast handler never waits for the log. */
  async #renew(term: Term): Promise<void> {
    const { worker, ended } = term;
    const expireAt = (ms: number): NodeJS.Timeout => setTimeout(() => ended.abort(), ms - performance.now());
    let expiry = expireAt(term.untilMs);
    for (;;) {
      await pause(this.#leaseMs / renewalsPerLease, term.progress.signal);
      if (ended.signal.aborted) break;
      term.progress = new AbortController();
      const untilMs = performance.now() + this.#leaseMs;
      const reply = await this.#feed.client.moveCursor(this.#name, term.handledId, { worker, leaseMs: this.#leaseMs });
      this.#note(reply);
      if (E.isLeft(reply) && isPassing(reply.left)) continue;
      // The cursor is further if an operator has moved it past an event that keeps failing.
      if (E.isLeft(reply) || reply.right.isActive !== true || reply.right.cursor > term.handledId) break;
      term.untilMs = untilMs;
      clearTimeout(expiry);
      expiry = expireAt(untilMs);
    }
    clearTimeout(expiry);
    ended.abort();
  }

  /** Reports an outage once. Events are gone after a restore, and the next term then starts at the restored cursor. */
  #note(reply: E.Either<ServiceError, unknown>): void {
    const wasCutOff = this.#isCutOff;
    this.#isCutOff = E.isLeft(reply) && isPassing(reply.left);
    if (E.isRight(reply) || reply.left.tag === 'EventsGone') return;
    if (!this.#isCutOff || this.#feed.isRefused()) {
      this.#fatal ??= this.#isCutOff ? keyRefused : reply.left;
      this.#stop.abort();
    } else if (!wasCutOff) this.#report(new Error(reply.left.message), undefined);
  }

  #report(error: unknown, event: ServiceEvent | undefined): void {
    const what = event === undefined ? 'cannot reach the cluster' : `failed on event ${event.id}`;
    if (this.#options.onError === undefined)
      console.error(`The consumer ${this.#name} ${what}, and will retry:`, error);
    else this.#options.onError(error, event);
  }
}
