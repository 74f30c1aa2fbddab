/** Adds a timer and per-request callbacks to a `SessionPort`. The application-facing clients are built on it. */
import { monotonicNowMs } from '../host/real-time.js';
import { PendingRequests } from './pending-requests.js';

/** `setTimeout` replaces a longer delay with 1 ms. */
const timerMsMax = 2 ** 31 - 1;

/** The port interface that `TimedClient` needs. `SessionPort` implements it. */
export interface TimedPort<A, O> {
  readonly wakeAtMs: number;
  request(asked: A, timeoutMs: number): number;
  onTime(): void;
  onSettled(callback: (id: number, outcome: O) => void): void;
  onWake(callback: () => void): void;
  close(): Promise<void>;
}

/** A client with its socket and timer. `A` is the request type, and `O` the outcome type. */
export class TimedClient<A, O> {
  readonly #port: TimedPort<A, O>;
  readonly #settles = new PendingRequests<(outcome: O) => void>();
  #timer: NodeJS.Timeout | undefined;
  #timerAtMs = Infinity;
  #closed = false;

  /** Takes over `port`. */
  constructor(port: TimedPort<A, O>) {
    this.#port = port;
    port.onSettled((id, outcome) => this.#settles.take(id)?.(outcome));
    port.onWake(this.#arm);
  }

  /** Whether the client is closed. If so, do not call `ask`. */
  get closed(): boolean {
    return this.#closed;
  }

  /** Submits a request. Calls `settle` once, asynchronously, within `timeoutMs`. */
  ask(asked: A, timeoutMs: number, settle: (outcome: O) => void): void {
    this.#settles.put(this.#port.request(asked, timeoutMs), settle);
    this.#arm();
  }

  /** Closes the socket. Pending requests fail with `Closed`. Idempotent. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    clearTimeout(this.#timer);
    await this.#port.close();
  }

  // Letting the timer fire early is cheaper than resetting it for every request.
  readonly #arm = (): void => {
    const { wakeAtMs } = this.#port;
    if (wakeAtMs >= this.#timerAtMs || this.#closed) return;
    clearTimeout(this.#timer);
    this.#timerAtMs = wakeAtMs;
    this.#timer = setTimeout(this.#onTimer, Math.min(Math.max(wakeAtMs - monotonicNowMs(), 1), timerMsMax));
  };

  readonly #onTimer = (): void => {
    this.#timerAtMs = Infinity;
    if (this.#closed) return;
    this.#port.onTime();
    this.#arm();
  };
}
