/** A queue with absolute positions that are never reused, for example of requests or evicted sessions. */
import { add, successor } from '../../spec/nat.js';

/** A first-in-first-out queue over an array with a moving head. It holds the positions `first` to `next - 1`. */
export class PositionQueue<A> {
  /** The position of the oldest item. Equals `next` if the queue is empty. */
  first: number;
  /** The position that the next item gets. */
  next: number;
  /** The total size of the items. */
  bytes = 0;
  readonly #unusedMax: number;
  readonly #bytesOf: (item: A) => number;
  /** Slots before the head are cleared, because a removed item may hold a megabyte. */
  #items: (A | undefined)[] = [];
  #head = 0;

  /** An empty queue that starts at position `first`. It tolerates `unusedMax` unused slots before compacting. */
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

  /** The item at `position`, if any. */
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

  /** Removes and returns the oldest item, if any. */
  shift(): A | undefined {
    // Not simulated: callers take only from a queue that has items.
    if (this.first === this.next) return undefined;
    const item = this.#items[this.#head];
    this.#drop(1);
    return item;
  }

  /** Removes up to `count` of the oldest items, and returns them in order in a new array. */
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
