/** A seeded random number generator that is identical on every machine (sfc32, PractRand, by Chris Doty-Humphrey). */

/** A mutable random stream. Give each consumer a `fork`, so that it does not change the others' choices. */
export class Random {
  #a: number;
  #b: number;
  #c: number;
  #counter = 1;
  /** Shared with every source that was forked from this one. */
  #perturbation = { mask: 0 };

  /** `seed` is a natural number. */
  constructor(seed: number) {
    this.#a = 0x9e3779b9;
    this.#b = seed | 0;
    this.#c = Math.floor(seed / 2 ** 32) | 0;
    // Discard the first outputs, which are correlated with the seed.
    for (let i = 0; i < 16; i++) this.#next32();
  }

  #next32(): number {
    const t = (((this.#a + this.#b) | 0) + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = (this.#c << 21) | (this.#c >>> 11);
    this.#c = (this.#c + t) | 0;
    return (t ^ this.#perturbation.mask) >>> 0;
  }

  /** A number in [0, 1). */
  next(): number {
    return this.#next32() / 2 ** 32;
  }

  /** A number in [`min`, `max`). */
  between(min: number, max: number): number {
    return min + this.next() * (max - min);
  }

  /** A whole number from `min` to `max`, both included. */
  int(min: number, max: number): number {
    return min + Math.floor(this.next() * (max - min + 1));
  }

  /** True with probability `p`. */
  chance(p: number): boolean {
    return this.next() < p;
  }

  /** A random element. Throws if `items` is empty. */
  pick<T>(items: readonly T[]): T {
    const item = items[this.int(0, items.length - 1)];
    if (item === undefined) throw new Error('nothing to pick from');
    return item;
  }

  /** An independent source that depends on this one's state. */
  fork(): Random {
    const forked = new Random(this.#next32() + this.#next32() * 2 ** 20);
    forked.#perturbation = this.#perturbation;
    return forked;
  }

  /** Changes all further choices of this source and of those related to it by `fork`. `mask` has 32 bits. */
  perturb(mask: number): void {
    this.#perturbation.mask = mask | 0;
  }
}
