/**
 * A queue whose items have absolute positions that never recur: the proposer's requests, and the sessions that gave
 * room to others.
 */
import { add, successor } from '../../spec/nat.js';

/** A first-in-first-out queue over an array with a moving head. It holds the positions `first` to `next - 1`. */
export class PositionQueue<A> {
  /** The position of the oldest item, or of the next one where there is none. */
  first: number;
  /** The position that the next item gets. */
  next: number;
  /** Of all items together. */
  bytes = 0;
  readonly #unusedMax: number;
  readonly #bytesOf: (item: A) => number;
  /** `undefined` before the head: what was taken may be a megabyte. */
  #items: (A | undefined)[] = [];
  #head = 0;

  /**
   * An empty queue whose first item will be at `first`. `unusedMax`: places that may lie unused before the array is
   * made short again.
   */
  constructor(unusedMax: number, bytesOf: (item: A) => number = () => 0, first = 0) {
    this.#bytesOf = bytesOf;
    this.#unusedMax = unusedMax;
    this.first = first;
    this.next = first;
  }

  /** Another queue of this kind, which is empty and begins at `first`. */
  emptyAt(first: number): PositionQueue<A> {
    return new PositionQueue(this.#unusedMax, this.#bytesOf, first);
  }

  get length(): number {
    return this.next - this.first;
  }

  /** The item at `position`, `undefined` where there is none. */
  at(position: number): A | undefined {
    return position < this.first || position >= this.next ? undefined : this.#items[this.#head + position - this.first];
  }

  /** Appends, and returns the item's position. */
  push(item: A): number {
    const position = this.next;
    this.next = successor(position);
    this.#items.push(item);
    this.bytes += this.#bytesOf(item);
    return position;
  }

  /** Removes the oldest item; `undefined` where there is none. */
  shift(): A | undefined {
    if (this.first === this.next) return undefined;
    const item = this.#items[this.#head];
    this.#drop(1);
    return item;
  }

  /**
   * Removes the `count` oldest items, at most as many as there are, and returns them in order in an array of the
   * caller's own.
   */
  take(count: number): A[] {
    const taken = this.#items.slice(this.#head, this.#head + count) as A[];
    this.#drop(taken.length);
    return taken;
  }

  #drop(count: number): void {
    this.first = add(this.first, count);
    for (const end = this.#head + count; this.#head < end; this.#head++) {
      this.bytes -= this.#bytesOf(this.#items[this.#head] as A);
      this.#items[this.#head] = undefined;
    }
    if (this.first === this.next) {
      this.#items = [];
      this.#head = 0;
    } else if (this.#head > this.#unusedMax && this.#head * 2 > this.#items.length) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    }
  }
}
