/** Measures how long clients go without an answer. */

/** The longest time between two answers. */
export class GapRecorder {
  #last = performance.now();
  #longestMs = 0;

  /** Call for each answer, of whichever client. */
  answered(): void {
    const now = performance.now();
    this.#longestMs = Math.max(this.#longestMs, now - this.#last);
    this.#last = now;
  }

  /** Starts a new measurement. */
  restart(): void {
    this.#last = performance.now();
    this.#longestMs = 0;
  }

  /** The longest gap, including the current one. */
  get longestMs(): number {
    return Math.round(Math.max(this.#longestMs, performance.now() - this.#last));
  }
}
