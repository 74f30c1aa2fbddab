/** Hands out distinct names. A name that is taken gets a number, as in PGo: `msg`, `msg0`, `msg1`. */
import type { Name } from '../../syntax/tree.js';

/** Other names for some declarations of an algorithm. */
export type Renaming = ReadonlyMap<Name, string>;

export class UniqueNames {
  readonly #taken: Set<string>;
  readonly #wanted: ReadonlySet<string>;
  readonly #renaming: Renaming;

  /** A numbered name is never one of `wanted`, the names that will be claimed later. */
  constructor(taken: Iterable<string>, wanted: Iterable<string> = [], renaming: Renaming = new Map()) {
    this.#renaming = renaming;
    this.#taken = new Set(taken);
    this.#wanted = new Set(wanted);
  }

  claim(name: Name): Name {
    const text = this.#renaming.get(name) ?? name.text;
    let free = text;
    for (let i = 0; this.#taken.has(free) || (free !== text && this.#wanted.has(free)); i++) free = `${text}${i}`;
    this.#taken.add(free);
    return { text: free, span: name.span };
  }
}
