/** A table of trees in which equal trees have the same number, so that comparing two formulas takes one step. */
import type { Native } from '../library/native.js';

/** The number of a tree. */
export type Description = number;

/** A formula is too large to describe, or uses a construct that no description captures. */
export class Indescribable extends Error {}

/** Every sequential `if` of a step doubles its paths. This ends a comparison after about a second. */
const workMax = 1_000_000;

interface Tree {
  readonly label: string;
  readonly parts: readonly Description[];
}

export class Descriptions {
  readonly #numbers = new Map<string, Description>();
  readonly #trees: Tree[] = [];
  readonly #natives = new Map<Native, number>();
  #work = 0;

  /** Counts one unit of work. Throws `Indescribable` at the limit. */
  charge(): void {
    if (++this.#work > workMax) throw new Indescribable();
  }

  of(label: string, parts: readonly Description[] = []): Description {
    this.charge();
    const key = `${parts.join()} ${label}`;
    return this.#numbers.getOrInsertComputed(key, () => this.#trees.push({ label, parts }) - 1);
  }

  /** A tree whose parts have no order, and in which repeating one means nothing. */
  ofSet(label: string, parts: Iterable<Description>): Description {
    return this.of(
      label,
      [...new Set(parts)].sort((a, b) => a - b),
    );
  }

  /** Two built-in modules may use one name for different operators, so the label identifies the code. */
  labelOf(native: Native): string {
    return `native ${this.#natives.getOrInsert(native, this.#natives.size)}`;
  }

  tree(description: Description): Tree {
    return this.#trees[description] as Tree;
  }

  /** The element of a set that is written `{e}`. */
  onlyElementOf(set: Description): Description | undefined {
    const { label, parts } = this.tree(set);
    return label === 'set' && parts.length === 1 ? parts[0] : undefined;
  }
}
