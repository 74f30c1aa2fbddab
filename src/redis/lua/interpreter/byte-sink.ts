/** A growing buffer for output whose size a script controls. */

/** Collects bytes, and reports each new length before it allocates. */
export class ByteSink {
  readonly #check: (length: number) => void;
  #buffer = Buffer.allocUnsafe(256);
  #length = 0;

  /** `check` throws if the length is too large. */
  constructor(check: (length: number) => void) {
    this.#check = check;
  }

  /** A view of everything written so far. */
  get bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  /** Appends bytes or latin1 text. */
  write(part: string | Uint8Array): void {
    const length = this.#length + part.length;
    this.#check(length);
    if (length > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(length, 2 * this.#buffer.length));
      larger.set(this.bytes);
      this.#buffer = larger;
    }
    if (typeof part === 'string') this.#buffer.write(part, this.#length, 'latin1');
    else this.#buffer.set(part, this.#length);
    this.#length = length;
  }
}
