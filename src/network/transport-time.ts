/** A transport's clock and timers, either real or simulated. */

/** Calls `callback` once, `delayMs` from now; the result cancels it. */
export type After = (delayMs: number, callback: () => void) => () => void;

/** A clock and timers that go with it. */
export interface TransportTime {
  /** Milliseconds; never goes back. */
  readonly nowMs: () => number;
  readonly after: After;
}

/** Node's timers, unreferenced, because the open socket already keeps the process alive. */
export const realAfter: After = (delayMs, callback) => {
  const timer = setTimeout(callback, Math.max(1, Math.ceil(delayMs))).unref();
  return () => clearTimeout(timer);
};

/** A timer whose deadline is cheap to postpone. It is rearmed only if it fires early, or would fire late. */
export class Alarm {
  readonly #time: TransportTime;
  readonly #ring: () => void;
  #atMs = 0;
  #armed: { readonly atMs: number; readonly cancel: () => void } | undefined;

  /** The alarm fires once. `ring` may set it again. */
  constructor(time: TransportTime, ring: () => void) {
    this.#time = time;
    this.#ring = ring;
  }

  /** Sets the deadline to `atMs`, replacing any previous one. */
  set(atMs: number): void {
    this.#atMs = atMs;
    if (this.#armed === undefined || atMs < this.#armed.atMs) this.#arm();
  }

  clear(): void {
    this.#armed?.cancel();
    this.#armed = undefined;
  }

  #arm(): void {
    this.clear();
    // Wait at least 1 ms. A timer that fired early by a rounding error could otherwise be rearmed with no delay.
    const cancel = this.#time.after(Math.max(1, this.#atMs - this.#time.nowMs()), this.#fire);
    this.#armed = { atMs: this.#atMs, cancel };
  }

  readonly #fire = (): void => {
    // A simulated host that was paused gets its timers late, cancelled ones too.
    if (this.#armed === undefined) return;
    this.#armed = undefined;
    if (this.#atMs > this.#time.nowMs()) this.#arm();
    else this.#ring();
  };
}
