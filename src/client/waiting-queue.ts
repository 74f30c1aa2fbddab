/** A FIFO queue of the requests that a client cannot send yet. */

/** A queue item with a deadline. */
export interface Expiring {
  readonly deadlineMs: number;
}

/** How many vacated slots the array may keep before it is dropped or compacted. */
const emptyPlacesMax = 1024;

/**
 * Under overload, requests expire `earlyMs` before their deadlines. To batch those expiries, the client wakes up for
 * them at most this many times per `earlyMs`.
 */
const looksPerEarly = 8;

/** A queue in which each request waits until its deadline at most. */
export class WaitingQueue<R extends Expiring> {
  /** The queue occupies `#head` up to `#end`. All other slots are `undefined`. */
  #items: (R | undefined)[] = [];
  #head = 0;
  #end = 0;
  /** Whether the deadlines are in ascending order, as they are if all requests have the same timeout. */
  #ascends = true;

  get empty(): boolean {
    return this.#head === this.#end;
  }

  /** Returns the first request without removing it, or `undefined` if the queue is empty. */
  get first(): R | undefined {
    return this.#items[this.#head];
  }

  /** Whether `predicate` holds for every queued request. */
  every(predicate: (request: R) => boolean): boolean {
    for (let i = this.#head; i < this.#end; i++) if (!predicate(this.#items[i] as R)) return false;
    return true;
  }

  push(request: R): void {
    this.#ascends = this.empty || (this.#ascends && (this.#items[this.#end - 1] as R).deadlineMs <= request.deadlineMs);
    this.#items[this.#end++] = request;
  }

  /** Inserts `requests` at the front, in order. */
  putBack(requests: readonly R[]): void {
    if (requests.length === 0) return;
    this.#take([...requests, ...this.#waiting()]);
  }

  /** Removes and returns the first request, or `undefined` if the queue is empty. */
  shift(): R | undefined {
    const first = this.#items[this.#head];
    if (first === undefined) return undefined;
    this.#items[this.#head++] = undefined;
    // A request is usually removed right after it is added, so reuse its slot.
    if (this.#head === this.#end) {
      if (this.#end > emptyPlacesMax) this.#items = [];
      this.#head = 0;
      this.#end = 0;
    } else if (this.#head > emptyPlacesMax && this.#head * 2 > this.#end) {
      // Compact only occasionally, so that `shift` takes amortized constant time.
      this.#take(this.#waiting());
    }
    return first;
  }

  /**
   * Removes and returns the expired requests, including those at the front that are within `earlyMs` of their
   * deadlines. If the deadlines ascend, the remaining requests are not scanned.
   */
  takeExpired(nowMs: number, earlyMs: (request: R) => number = () => 0): readonly R[] {
    const expired: R[] = [];
    while (this.first !== undefined && nowMs >= this.first.deadlineMs - earlyMs(this.first))
      expired.push(this.shift() as R);
    if (this.#ascends) return expired;
    const kept: R[] = [];
    for (const request of this.#waiting()) (nowMs >= request.deadlineMs ? expired : kept).push(request);
    this.#take(kept);
    return expired;
  }

  /** The earliest deadline, or `Infinity` if the queue is empty. */
  get deadlineMs(): number {
    if (this.#ascends) return this.first?.deadlineMs ?? Infinity;
    let min = Infinity;
    for (let i = this.#head; i < this.#end; i++) min = Math.min(min, (this.#items[i] as R).deadlineMs);
    return min;
  }

  /** When to call `takeExpired` next. Deadlines are met exactly, while early expiries are batched. */
  lookAtMs(nowMs: number, earlyMs: (request: R) => number): number {
    const { first } = this;
    if (first === undefined) return Infinity;
    const ms = earlyMs(first);
    return Math.min(this.deadlineMs, Math.max(first.deadlineMs - ms, nowMs + ms / looksPerEarly));
  }

  #waiting(): R[] {
    return this.#items.slice(this.#head, this.#end) as R[];
  }

  /** Replaces the queue's contents. */
  #take(requests: R[]): void {
    this.#items = requests;
    this.#head = 0;
    this.#end = requests.length;
    this.#ascends = requests.every(({ deadlineMs }, i) => deadlineMs >= (requests[i - 1]?.deadlineMs ?? deadlineMs));
  }
}
