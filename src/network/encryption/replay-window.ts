/** Replay protection: a sliding bitmap of the counters received from a sender (RFC 6479). */

const words = 64;

/** A counter at least this far below the highest one is treated as a replay. */
export const windowSize = 32 * (words - 1);

/** Tracks a sender's counters, which are natural numbers and may arrive in any order. */
export class ReplayWindow {
  readonly #bits = new Uint32Array(words);
  /** The highest counter seen, or -1. */
  #last = -1;

  /** Whether `counter` is neither a replay nor too old to check. */
  isNew(counter: number): boolean {
    if (counter > this.#last) return true;
    if (this.#last - counter >= windowSize) return false;
    return ((this.#bits[Math.floor(counter / 32) % words] as number) & (1 << (counter % 32))) === 0;
  }

  /** Records `counter`. Call it only after `isNew` and authentication, or a forged counter could move the window. */
  see(counter: number): void {
    const word = Math.floor(counter / 32);
    if (counter > this.#last) {
      // Clear the words that enter the window, each at most once.
      for (let next = Math.max(Math.floor(this.#last / 32) + 1, word - words + 1); next <= word; next++) {
        this.#bits[next % words] = 0;
      }
      this.#last = counter;
    }
    this.#bits[word % words] = (this.#bits[word % words] as number) | (1 << (counter % 32));
  }
}
