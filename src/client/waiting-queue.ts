/** What was asked of a client and waits for a place in its session's window, first come, first served. */

/** What waits, and how long. */
export interface Expiring {
  readonly deadlineMs: number;
}

/** Places of requests that were taken which are kept for others. */
const emptyPlacesMax = 1024;

/** Looks at the queue, at most, within the time by which its first request is taken out early. */
const looksPerEarly = 8;

/** A queue in which each request waits until its deadline at most. */
export class WaitingQueue<R extends Expiring> {
  /** Those that wait stand from `#head` up to `#end`; `undefined` elsewhere. */
  #items: (R | undefined)[] = [];
  #head = 0;
  #end = 0;
  /** Whether no deadline lies before that of one further ahead, as where all may wait equally long. */
  #ascends = true;

  get empty(): boolean {
    return this.#head === this.#end;
  }

  /** The first, which stays; `undefined` where none waits. */
  get first(): R | undefined {
    return this.#items[this.#head];
  }

  /** Whether `predicate` holds for all that wait. */
  every(predicate: (request: R) => boolean): boolean {
    for (let i = this.#head; i < this.#end; i++) if (!predicate(this.#items[i] as R)) return false;
    return true;
  }

  push(request: R): void {
    this.#ascends = this.empty || (this.#ascends && (this.#items[this.#end - 1] as R).deadlineMs <= request.deadlineMs);
    this.#items[this.#end++] = request;
  }

  /** Puts `requests`, in their order, before all that wait. */
  putBack(requests: readonly R[]): void {
    if (requests.length === 0) return;
    this.#take([...requests, ...this.#waiting()]);
  }

  /** Takes the first; `undefined` where none waits. */
  shift(): R | undefined {
    const first = this.#items[this.#head];
    if (first === undefined) return undefined;
    this.#items[this.#head++] = undefined;
    // Mostly one comes and is taken at once: its place serves the next.
    if (this.#head === this.#end) {
      if (this.#end > emptyPlacesMax) this.#items = [];
      this.#head = 0;
      this.#end = 0;
    } else if (this.#head > emptyPlacesMax && this.#head * 2 > this.#end) {
      // Moved now and then only, so that taking one costs the same however many wait.
      this.#take(this.#waiting());
    }
    return first;
  }

  /**
   * Takes those out whose deadline has come, and from the front those whose deadline comes within what `earlyMs` says
   * of them; the caller's own. Where deadlines ascend, those that stay cost nothing.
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

  /** The first deadline; `Infinity` where none waits. */
  get deadlineMs(): number {
    if (this.#ascends) return this.first?.deadlineMs ?? Infinity;
    let min = Infinity;
    for (let i = this.#head; i < this.#end; i++) min = Math.min(min, (this.#items[i] as R).deadlineMs);
    return min;
  }

  /** When `takeExpired` should be called next: at each deadline, and for what comes early with several at a time. */
  lookAtMs(nowMs: number, earlyMs: (request: R) => number): number {
    const { first } = this;
    if (first === undefined) return Infinity;
    const ms = earlyMs(first);
    return Math.min(this.deadlineMs, Math.max(first.deadlineMs - ms, nowMs + ms / looksPerEarly));
  }

  #waiting(): R[] {
    return this.#items.slice(this.#head, this.#end) as R[];
  }

  /** Has these wait, and no others. */
  #take(requests: R[]): void {
    this.#items = requests;
    this.#head = 0;
    this.#end = requests.length;
    this.#ascends = requests.every(({ deadlineMs }, i) => deadlineMs >= (requests[i - 1]?.deadlineMs ?? deadlineMs));
  }
}
