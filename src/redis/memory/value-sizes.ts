/** Estimates the size of a value that only another host has. */

const initialBytes = 64 * 1024;

/** A decaying maximum of the values that were read and written. */
export class ValueSizes {
  readonly #decay: number;
  #bytes: number;
  #isReplaceable: boolean;

  /** `initial` says how long the first estimate, `bytes`, counts. Each read multiplies the estimate by `decay`. */
  constructor(initial: 'until the first value' | 'until it decays', bytes = initialBytes, decay = 0.99) {
    this.#bytes = bytes;
    this.#decay = decay;
    this.#isReplaceable = initial === 'until the first value';
  }

  get likelyBytes(): number {
    return this.#bytes;
  }

  written(bytes: number): void {
    if (bytes <= this.#bytes) return;
    this.#bytes = bytes;
    this.#isReplaceable = false;
  }

  read(bytes: number): void {
    this.#bytes = Math.max(bytes, this.#isReplaceable ? 0 : Math.floor(this.#decay * this.#bytes));
    this.#isReplaceable = false;
  }
}
