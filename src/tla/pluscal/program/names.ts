/** Hands out distinct names. A name that is taken gets a number, as in PGo: `msg`, `msg0`, `msg1`. */
import type { Name } from '../../syntax/tree.js';

export class UniqueNames {
  readonly #taken: Set<string>;
  readonly #wanted: ReadonlySet<string>;

  /** A numbered name is never one of `wanted`, the names that will be claimed later. */
  constructor(taken: Iterable<string>, wanted: Iterable<string> = []) {
    this.#taken = new Set(taken);
    this.#wanted = new Set(wanted);
  }

  claim({ text, span }: Name): Name {
    let free = text;
    for (let i = 0; this.#taken.has(free) || (free !== text && this.#wanted.has(free)); i++) free = `${text}${i}`;
    this.#taken.add(free);
    return { text: free, span };
  }
}
