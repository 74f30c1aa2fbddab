/**
 * A pace for each host, and the requests that wait for it (README.md, "What clients add"). With one pace for all, a
 * host that is slow, far away or gone would keep requests from the others.
 */
import { Pace } from '../../../src/client/pace.js';
import type { Request } from '../../../src/client/request-core.js';
import type { RetryOptions } from '../../../src/client/retry-clock.js';
import { WaitingQueue } from '../../../src/client/waiting-queue.js';
import type { Command } from '../shared/commands.js';

/** What a client asks of one host. */
export class Backlog {
  readonly pace: Pace;
  readonly waiting: WaitingQueue<Request<Command>>;
  /** Requests that were sent, and count against this pace. */
  underWay = 0;
  /** Since when the host is asked and has said nothing; `Infinity` where it is not so. */
  silentSinceMs = Infinity;

  constructor({ retryMs, retryMsMax }: RetryOptions, waiting = new WaitingQueue<Request<Command>>()) {
    this.pace = new Pace(retryMs, retryMsMax);
    this.waiting = waiting;
  }

  /** With how little time left a request that waits here is given up. */
  readonly hopelessMs = ({ timeoutMs }: Request<Command>): number => this.pace.hopelessMs(timeoutMs);
}

/** From now on a request that was sent counts against the pace of `backlog`, or against none. */
export const charge = (request: { backlog: Backlog | undefined }, backlog: Backlog | undefined): void => {
  if (request.backlog !== undefined) request.backlog.underWay--;
  if (backlog !== undefined) backlog.underWay++;
  request.backlog = backlog;
};

/** What backlogs are told of hosts, and do to their client. */
export interface BacklogEffects {
  /** The believed owner of the command's key. */
  ownerOf(command: Command): number;
  /** Whether more than one host is known. */
  areSeveral(): boolean;
  wakeBy(timeMs: number): void;
}

/** The backlogs of one client whose requests have no order. */
export class Backlogs {
  readonly #options: RetryOptions;
  readonly #effects: BacklogEffects;
  readonly #byHost: Backlog[] = [];
  /** Whose turn it is: where the session's window is what is scarce, no host gets all of it. */
  #turn = 0;

  constructor(options: RetryOptions, effects: BacklogEffects) {
    this.#options = options;
    this.#effects = effects;
  }

  /** Whether nothing waits for any host. */
  get empty(): boolean {
    return this.#byHost.every(({ waiting }) => waiting.empty);
  }

  /** That of the host with this number. */
  of(host: number): Backlog {
    while (this.#byHost.length <= host) this.#byHost.push(new Backlog(this.#options));
    return this.#byHost[host] as Backlog;
  }

  /** Something was sent to `host`. */
  asked(host: number, nowMs: number): void {
    const backlog = this.of(host);
    backlog.silentSinceMs = Math.min(backlog.silentSinceMs, nowMs);
  }

  /** `host` said something, be it too late. */
  heard(host: number, nowMs: number): void {
    const backlog = this.of(host);
    // What piled up while it was gone says nothing of how fast it is now, and counts against the old pace.
    if (nowMs >= this.#goneAtMs(backlog)) this.#byHost[host] = new Backlog(this.#options, backlog.waiting);
    backlog.silentSinceMs = Infinity;
  }

  /** Takes a request that may be sent now: one that waited, else one of `fresh`, of which those that may not wait. */
  take(fresh: WaitingQueue<Request<Command>>, nowMs: number): Request<Command> | undefined {
    for (let left = this.#byHost.length; left > 0; left--) {
      this.#turn = (this.#turn + 1) % this.#byHost.length;
      const backlog = this.of(this.#turn);
      if (backlog.waiting.empty || !this.#allows(backlog, nowMs)) continue;
      const request = this.#takeFrom(backlog.waiting, nowMs);
      if (request !== undefined) return request;
    }
    return this.#takeFrom(fresh, nowMs);
  }

  /** Takes out what would be answered too late; the caller's own. */
  takeHopeless(nowMs: number): readonly Request<Command>[] {
    return this.#byHost.flatMap(({ waiting, hopelessMs }) => waiting.takeExpired(nowMs, hopelessMs));
  }

  /** When `takeHopeless` should be called next. */
  wakeAtMs(nowMs: number): number {
    return Math.min(...this.#byHost.map(({ waiting, hopelessMs }) => waiting.lookAtMs(nowMs, hopelessMs)));
  }

  /** Keys may have found other owners while they waited. */
  #takeFrom(queue: WaitingQueue<Request<Command>>, nowMs: number): Request<Command> | undefined {
    for (let request = queue.shift(); request !== undefined; request = queue.shift()) {
      const backlog = this.of(this.#effects.ownerOf(request.asked));
      if (backlog.waiting === queue || this.#allows(backlog, nowMs)) return request;
      backlog.waiting.push(request);
      this.#effects.wakeBy(request.deadlineMs - backlog.hopelessMs(request));
    }
    return undefined;
  }

  /** A host that says nothing until then is taken for gone, and each request has to ask its own way of the others. */
  #goneAtMs({ silentSinceMs }: Backlog): number {
    return this.#effects.areSeveral() ? silentSinceMs + this.#options.retryMsMax : Infinity;
  }

  #allows(backlog: Backlog, nowMs: number): boolean {
    const { pace, underWay } = backlog;
    const goneAtMs = this.#goneAtMs(backlog);
    if (pace.allows(underWay, nowMs) || nowMs >= goneAtMs) return true;
    this.#effects.wakeBy(Math.min(pace.roomAtMs, goneAtMs));
    return false;
  }
}
