/**
 * A monitor's sequence. It is immutable, so packets, variables and checkpoints can share it. Its items are the leaves
 * of a tree, which versions share too. This file is trusted.
 */

type Node = unknown[];

const width = 32;

/** The only field of a sequence in JSON. No function has it, because `Table.fieldOf` puts an argument after the `#`. */
export const itemsField = '#';

/**
 * Puts `item` at the first free `position` of a version. `span` is the number of positions under each child.
 * No version reads a slot that is still empty, so such a slot is filled in place. An occupied one is another version's.
 */
const appended = (node: Node, span: number, position: number, item: unknown): Node => {
  const slot = Math.floor(position / span);
  const child = span === 1 ? item : appended((node[slot] ?? []) as Node, span / width, position % span, item);
  if (span > 1 && node[slot] === child) return node;
  const own = slot === node.length ? node : node.slice(0, slot);
  own.push(child);
  return own;
};

const replaced = (node: Node, span: number, position: number, item: unknown): Node => {
  const slot = Math.floor(position / span);
  return node.with(slot, span === 1 ? item : replaced(node[slot] as Node, span / width, position % span, item));
};

/** Drops what lies outside the positions `first..last`, so that a queue does not keep the items that have left it. */
const trimmed = (node: Node, span: number, first: number, last: number): Node => {
  if (first <= 0 && last >= span * width - 1) return node;
  return node.slice(0, Math.floor(last / span) + 1).map((child, slot) => {
    const start = slot * span;
    if (start + span <= first) return undefined;
    return span === 1 ? child : trimmed(child as Node, span / width, first - start, last - start);
  });
};

const ofFunctions = new WeakMap<object, Sequence>();

/** Indexes start at 1, as in TLA+. Each operation on one item, and `slice`, visits one path of the tree. */
export class Sequence {
  readonly #root: Node;
  readonly #span: number;
  /** The position of the first item. */
  readonly #start: number;
  readonly #length: number;

  private constructor(root: Node, span: number, start: number, length: number) {
    this.#root = root;
    this.#span = span;
    this.#start = start;
    this.#length = length;
  }

  static of(items: Iterable<unknown>): Sequence {
    return new Sequence([], 1, 0, 0).concat(items);
  }

  /** A function on `1..n` is a sequence too, however it was built. For any other value, this returns `undefined`. */
  static from(value: unknown): Sequence | undefined {
    if (value instanceof Sequence) return value;
    if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype)
      return undefined;
    const known = ofFunctions.get(value);
    if (known !== undefined) return known;
    const fields = Object.keys(value).map((_, i) => `#${i + 1}`);
    if (!fields.every((field) => Object.hasOwn(value, field))) return undefined;
    const sequence = Sequence.of(fields.map((field) => Reflect.get(value, field)));
    ofFunctions.set(value, sequence);
    return sequence;
  }

  get length(): number {
    return this.#length;
  }

  /** Whether `index` is in the domain. */
  has(index: unknown): index is number {
    return Number.isInteger(index) && (index as number) >= 1 && (index as number) <= this.#length;
  }

  /** The item at `index`, or `undefined` outside the domain. */
  get(index: number): unknown {
    if (!this.has(index)) return undefined;
    const position = this.#start + index - 1;
    let node: unknown = this.#root;
    for (let span = this.#span; span >= 1; span /= width) node = (node as Node)[Math.floor(position / span) % width];
    return node;
  }

  append(item: unknown): Sequence {
    const position = this.#start + this.#length;
    const isFull = position === this.#span * width;
    const span = isFull ? this.#span * width : this.#span;
    const root = appended(isFull ? [this.#root] : this.#root, span, position, item);
    return new Sequence(root, span, this.#start, this.#length + 1);
  }

  concat(items: Iterable<unknown>): Sequence {
    let result: Sequence = this;
    for (const item of items) result = result.append(item);
    return result;
  }

  /** `index` must be in the domain. */
  with(index: number, item: unknown): Sequence {
    const root = replaced(this.#root, this.#span, this.#start + index - 1, item);
    return new Sequence(root, this.#span, this.#start, this.#length);
  }

  /** The items from `first` to `last`, which must be in the domain unless `last` is below `first`. */
  slice(first: number, last: number): Sequence {
    if (last < first) return Sequence.of([]);
    if (first === 1 && last === this.#length) return this;
    const start = this.#start + first - 1;
    const root = trimmed(this.#root, this.#span, start, this.#start + last - 1);
    return new Sequence(root, this.#span, start, last - first + 1);
  }

  /** All items, in a new array. */
  toArray(): unknown[] {
    return Array.from({ length: this.#length }, (_, i) => this.get(i + 1));
  }

  /** The same value as a function with one field for each index. */
  toRow(): Record<string, unknown> {
    return Object.fromEntries(this.toArray().map((item, i) => [`#${i + 1}`, item]));
  }

  toJSON(): unknown {
    return { [itemsField]: this.toArray() };
  }
}
