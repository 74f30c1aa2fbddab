/** A depth-first search over the choices of a label, which runs from its start for each attempt. */

export class Choices {
  /** The choices of the current attempt. */
  readonly taken: number[] = [];
  readonly #tries: number[] = [];
  readonly #counts: number[] = [];

  /** A number below `count`. The first attempt takes `start`, modulo `count`. */
  choose(count: number, start: number): number {
    const depth = this.taken.length;
    if (depth === this.#tries.length) {
      this.#tries.push(0);
      this.#counts.push(count);
    }
    const choice = (start + (this.#tries[depth] as number)) % count;
    this.taken.push(choice);
    return choice;
  }

  /** Prepares the next attempt. Returns false if all choices have been tried. */
  advance(): boolean {
    this.taken.length = 0;
    while (this.#tries.length > 0) {
      const tries = (this.#tries.pop() as number) + 1;
      if (tries < (this.#counts.at(-1) as number)) {
        this.#tries.push(tries);
        return true;
      }
      this.#counts.pop();
    }
    return false;
  }
}

/** A start for `choose` that varies with `n`, also if `n` grows in regular steps. */
export const scrambled = (n: number): number => {
  const mixed = Math.imul(n ^ (n >>> 15), 0x2c1b3c6d);
  return Math.imul(mixed ^ (mixed >>> 12), 0x297a2d39) >>> 8;
};
