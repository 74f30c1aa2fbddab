/**
 * Congestion control and a request queue for each host (README.md, "What clients add"). With one shared window, a slow,
 * distant or dead host would block requests to the others.
 */
import { CongestionControl } from '../../../src/client/congestion-control.js';
import type { Request } from '../../../src/client/request-core.js';
import type { RetryOptions } from '../../../src/client/retry-clock.js';
import { WaitingQueue } from '../../../src/client/waiting-queue.js';
import type { Command } from '../shared/commands.js';

/** A client's congestion window and queued requests for one host. */
export class Backlog {
  readonly pace: CongestionControl;
  readonly waiting: WaitingQueue<Request<Command>>;
  /** The requests in flight that count against this window. */
  underWay = 0;
  /** The time of the first send since the host's last message, or `Infinity` if there was none. */
  silentSinceMs = Infinity;
  /** The fastest reply so far, or `Infinity`. Unlike `pace`, it outlasts an outage or a long transfer. */
  quickestMs = Infinity;

  constructor({ retryMs, retryMsMax }: RetryOptions, waiting = new WaitingQueue<Request<Command>>()) {
    this.pace = new CongestionControl(retryMs, retryMsMax);
    this.waiting = waiting;
  }

  /** A queued request with less than this time left until its deadline fails without being sent. */
  readonly hopelessMs = ({ timeoutMs }: Request<Command>): number => this.pace.hopelessMs(timeoutMs);
}

/** Moves an in-flight request from its current congestion window to that of `backlog`, or to none. */
export const charge = (request: { backlog: Backlog | undefined }, backlog: Backlog | undefined): void => {
  if (request.backlog !== undefined) request.backlog.underWay--;
  if (backlog !== undefined) backlog.underWay++;
  request.backlog = backlog;
};

/** The callbacks that backlogs need from their client. */
export interface BacklogEffects {
  /** The presumed owner of the command's key. */
  ownerOf(command: Command): number;
  /** Whether more than one host is known. */
  areSeveral(): boolean;
  wakeBy(timeMs: number): void;
  /** Whether a host's requests must stay queued. They would otherwise fill the windows that all hosts share. */
  readonly isSuspected?: ((host: number) => boolean) | undefined;
}

/** The backlogs of an unordered client. */
export class Backlogs {
  readonly #options: RetryOptions;
  readonly #effects: BacklogEffects;
  readonly #byHost: Backlog[] = [];
  /** The round-robin position among hosts, so that the requests for one host cannot fill the session's window. */
  #turn = 0;

  constructor(options: RetryOptions, effects: BacklogEffects) {
    this.#options = options;
    this.#effects = effects;
  }

  /** Whether nothing waits for any host. */
  get empty(): boolean {
    return this.#byHost.every(({ waiting }) => waiting.empty);
  }

  /** The backlog of a host, created on first use. */
  of(host: number): Backlog {
    while (this.#byHost.length <= host) this.#byHost.push(new Backlog(this.#options));
    return this.#byHost[host] as Backlog;
  }

  /** Records a send to `host`. */
  asked(host: number, nowMs: number): void {
    const backlog = this.of(host);
    backlog.silentSinceMs = Math.min(backlog.silentSinceMs, nowMs);
  }

  /** Records any message from `host`, even a late reply. */
  heard(host: number, nowMs: number): void {
    const backlog = this.of(host);
    // The host was presumed down, so reset its congestion window. The outage says nothing about its speed now.
    if (nowMs >= this.#goneAtMs(backlog)) this.#byHost[host] = new Backlog(this.#options, backlog.waiting);
    this.of(host).quickestMs = backlog.quickestMs;
    backlog.silentSinceMs = Infinity;
  }

  /** Records the latency of a reply. */
  answeredAfter(host: number, ms: number): void {
    const backlog = this.of(host);
    backlog.quickestMs = Math.min(backlog.quickestMs, ms);
  }

  /** The delay before a first retry. A retry within the round trip would fetch a large value twice. */
  firstWaitMs(host: number): number {
    const { pace, quickestMs } = this.of(host);
    return Math.max(pace.waitMs, quickestMs < Infinity ? Math.min(2 * quickestMs, this.#options.retryMsMax) : 0);
  }

  /** Takes a sendable request, preferring queued ones to `fresh`. Fresh requests for a busy host join its queue. */
  take(fresh: WaitingQueue<Request<Command>>, nowMs: number): Request<Command> | undefined {
    for (let left = this.#byHost.length; left > 0; left--) {
      this.#turn = (this.#turn + 1) % this.#byHost.length;
      const backlog = this.of(this.#turn);
      if (backlog.waiting.empty || !this.#allows(this.#turn, nowMs)) continue;
      const request = this.#takeFrom(backlog.waiting, nowMs);
      if (request !== undefined) return request;
    }
    return this.#takeFrom(fresh, nowMs);
  }

  /** Removes and returns the queued requests that would be answered too late. */
  takeHopeless(nowMs: number): readonly Request<Command>[] {
    return this.#byHost.flatMap(({ waiting, hopelessMs }) => waiting.takeExpired(nowMs, hopelessMs));
  }

  /** Removes and returns the queued requests of suspected hosts, so that their owners are looked up again. */
  takeSuspected(): readonly Request<Command>[] {
    return this.#byHost.flatMap(({ waiting }, host) =>
      !waiting.empty && this.#effects.isSuspected?.(host) ? waiting.takeExpired(Infinity) : [],
    );
  }

  /** When `takeHopeless` should be called next. */
  wakeAtMs(nowMs: number): number {
    return Math.min(...this.#byHost.map(({ waiting, hopelessMs }) => waiting.lookAtMs(nowMs, hopelessMs)));
  }

  /** Looks up each owner again, because a key may have moved while its request was queued. */
  #takeFrom(queue: WaitingQueue<Request<Command>>, nowMs: number): Request<Command> | undefined {
    for (let request = queue.shift(); request !== undefined; request = queue.shift()) {
      const host = this.#effects.ownerOf(request.asked);
      const backlog = this.of(host);
      if (backlog.waiting === queue || this.#allows(host, nowMs)) return request;
      backlog.waiting.push(request);
      this.#effects.wakeBy(request.deadlineMs - backlog.hopelessMs(request));
    }
    return undefined;
  }

  /** When a silent host is presumed down. Without `isSuspected` its window is then ignored. */
  #goneAtMs({ silentSinceMs }: Backlog): number {
    return this.#effects.areSeveral() ? silentSinceMs + this.#options.retryMsMax : Infinity;
  }

  #allows(host: number, nowMs: number): boolean {
    const { isSuspected, areSeveral } = this.#effects;
    if (isSuspected?.(host) && areSeveral()) return false;
    const backlog = this.of(host);
    const { pace, underWay } = backlog;
    const goneAtMs = isSuspected === undefined ? this.#goneAtMs(backlog) : Infinity;
    if (pace.allows(underWay, nowMs) || nowMs >= goneAtMs) return true;
    this.#effects.wakeBy(Math.min(pace.roomAtMs, goneAtMs));
    return false;
  }
}
