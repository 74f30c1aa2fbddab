/** Decides when a replica asks for a tick (systems/ironrsm/README.md). No step of the protocol depends on it. */
import type { AnyApplication } from '../shared/application.js';
import { type Request, tickDelayMs, tickPeriodMs, tickSilenceMsMax } from '../shared/messages.js';
import type { Executor } from './executor.js';
import type { ServiceScope } from './step-scope.js';

/** The minimum interval between two samples of the keys with a TTL. */
const samplePeriodMs = 100;

/** The minimum interval between ticks for timers. A timer that reschedules itself would otherwise fill the log. */
const timerGapMs = 10;

/** The engine state that the ticker reads. */
export interface Leadership {
  leading(): boolean;
  /** While the replica leads: how far the log's time is ahead of its clock. */
  readonly ahead: number;
}

/** The timers of ticks. They restart with the process. */
export class Ticker {
  /** When the replica last executed a batch or asked for a tick. */
  #batchAtMs: number | undefined;
  /** When it last asked for a tick. */
  #tickAtMs = 0;
  #nextSampleMs = 0;
  #isTickInFlight = false;
  readonly #application: AnyApplication;
  readonly #scope: ServiceScope;
  readonly #executor: Executor;
  readonly #leadership: Leadership;
  readonly #awaitsLeader: (() => boolean) | undefined;

  /** `awaitsLeader` is a further reason for a follower to tick. */
  constructor(
    application: AnyApplication,
    scope: ServiceScope,
    executor: Executor,
    leadership: Leadership,
    awaitsLeader?: () => boolean,
  ) {
    this.#awaitsLeader = awaitsLeader;
    this.#application = application;
    this.#scope = scope;
    this.#executor = executor;
    this.#leadership = leadership;
  }

  /** The latest time for the next tick; `Infinity` while the application does not depend on time passing. */
  get dueMs(): number {
    const { members, app } = this.#executor;
    if (members.version < 2 || !members.includeMe) return Infinity;
    const { expiry, takesTime = false } = this.#application;
    // Without a tick, an idle IronRSM cluster would never notice that its leader is gone.
    const needsLeader = this.#application.needsLeader?.() === true || this.#awaitsLeader?.() === true;
    if (!(expiry?.isPending(app) ?? takesTime) && !needsLeader) return Infinity;
    if (this.#leadership.leading()) return Math.min(this.#tickAtMs + tickPeriodMs, this.#timerDueMs);
    // Not simulated: in Raft, only the leader polls; IronRSM's followers do too.
    this.#batchAtMs ??= this.#scope.now;
    // Not simulated: in Raft, only the leader polls; IronRSM's followers do too.
    return this.#batchAtMs + tickSilenceMsMax;
  }

  // Not simulated: without timers in the application, only Raft calls this.
  /** For an engine that otherwise polls at its heartbeats: when to wake for the application's next timer. */
  get timerWakeMs(): number {
    const dueMs = this.#leadership.leading() ? this.#timerDueMs : Infinity;
    return dueMs > this.#scope.now ? dueMs : Infinity;
  }

  // Not simulated: only IronRSM calls this.
  /**
   * Like `timerWakeMs`, but `Infinity` unless the application needs regular ticks (`nextTickMs`). The etcd application
   * does, because it treats a late tick as an outage.
   */
  get regularWakeMs(): number {
    // Not simulated: only the etcd application takes this path.
    return this.#application.expiry?.nextTickMs === undefined ? Infinity : this.timerWakeMs;
  }

  /**
   * The application's next due time, converted to this replica's clock. It is at least `timerGapMs` after the last
   * tick, or a whole tick period if that tick is still in flight.
   */
  get #timerDueMs(): number {
    const { app, time, applicationTime } = this.#executor;
    const { expiry } = this.#application;
    // Not simulated: only applications with timers take this path.
    const dueMs = expiry?.nextDueMs?.(app) ?? expiry?.nextTickMs?.(app) ?? Infinity;
    const earliestMs = this.#tickAtMs + (this.#isTickInFlight ? tickPeriodMs : timerGapMs);
    return Math.max(earliestMs, dueMs + (time - applicationTime) - this.#leadership.ahead);
  }

  /** Whether to ask for a tick now. A `true` restarts the timers. */
  poll(): boolean {
    const { now } = this.#scope;
    const { dueMs } = this;
    if (dueMs === Infinity || (now < dueMs && !this.#findsBacklog())) return false;
    this.#isTickInFlight = this.#isAdmitted();
    this.#batchAtMs = now;
    this.#tickAtMs = now;
    return this.#isTickInFlight;
  }

  #isAdmitted(): boolean {
    const { expiry } = this.#application;
    if (expiry?.admitsTick === undefined) return true;
    // Not simulated: only applications with timers take this path.
    const { app, time, applicationTime } = this.#executor;
    const { now } = this.#scope;
    const leads = this.#leadership.leading();
    const sinceBatchMs = leads ? now + this.#leadership.ahead - time : now - (this.#batchAtMs ?? now);
    return expiry.admitsTick(app, applicationTime + sinceBatchMs + tickDelayMs(leads));
  }

  /**
   * Called after each batch. After a tick, the leader may sample for expired keys again at once, so that consecutive
   * ticks clear a backlog.
   */
  executed(requests: readonly Request[]): void {
    this.#batchAtMs = this.#scope.now;
    if (!requests.some(({ tag }) => tag === 'tick')) return;
    this.#nextSampleMs = 0;
    this.#isTickInFlight = false;
  }

  #findsBacklog(): boolean {
    // Not simulated: only applications with timers take this path.
    if (this.#application.expiry?.nextDueMs !== undefined) return false;
    const { now } = this.#scope;
    if (now < this.#nextSampleMs || !this.#leadership.leading()) return false;
    this.#nextSampleMs = now + samplePeriodMs;
    const { app, time, applicationTime } = this.#executor;
    const sinceBatchMs = now + this.#leadership.ahead - time;
    return this.#application.expiry?.hasBacklog(app, applicationTime + sinceBatchMs) === true;
  }
}
