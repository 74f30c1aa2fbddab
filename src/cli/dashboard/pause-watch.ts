/** Notices that this process was suspended or starved, by the lateness of a timer. */

const tickMs = 100;

/** A shorter pause costs no poll. */
const pauseMsMin = 1_000;

export class PauseWatch {
  #lastMs = performance.now();
  #hasPaused = false;
  readonly #timer = setInterval(() => this.#tick(), tickMs).unref();

  /** Whether there was a pause since the last call. */
  take(): boolean {
    this.#tick();
    const hasPaused = this.#hasPaused;
    this.#hasPaused = false;
    return hasPaused;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #tick(): void {
    const nowMs = performance.now();
    this.#hasPaused ||= nowMs - this.#lastMs >= pauseMsMin + tickMs;
    this.#lastMs = nowMs;
  }
}
