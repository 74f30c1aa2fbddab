/** A session's requests in flight. A server must be able to repeat its replies to them. */
import { successor } from '../spec/nat.js';

/** A session that a client can resume. Every sequence number below `next` is settled. */
export interface OpenSession<S> {
  /** The session ID, as it appears in the system's messages. */
  readonly session: S;
  readonly next: number;
  /** When the session was opened, on the client's clock. */
  readonly openedAtMs: number;
}

/** A request to which a window assigns a sequence number. */
export interface Numbered {
  seqno: number;
}

/** A session's outstanding requests, in a ring buffer indexed by sequence number. */
export class SessionWindow<S, R extends Numbered> {
  readonly session: S;
  readonly openedAtMs: number;
  readonly #ring: (R | undefined)[];
  #floor: number;
  #next: number;
  #count = 0;

  /** `size` is how many sequence numbers the session may use, starting at its floor. */
  constructor({ session, next, openedAtMs }: OpenSession<S>, size: number) {
    this.session = session;
    this.openedAtMs = openedAtMs;
    this.#ring = new Array<R | undefined>(size).fill(undefined);
    this.#floor = next;
    this.#next = next;
  }

  /** The lowest unsettled sequence number, or `next` if all are settled. */
  get floor(): number {
    return this.#floor;
  }

  /** The seqno that the next request gets. */
  get next(): number {
    return this.#next;
  }

  /** The number of outstanding requests. */
  get size(): number {
    return this.#count;
  }

  get full(): boolean {
    return this.#next - this.#floor >= this.#ring.length;
  }

  /** Assigns the next sequence number to `request`. Throws if the window is full. */
  add(request: R): void {
    if (this.full) throw new Error('the session window is full');
    request.seqno = this.#next;
    this.#ring[this.#next % this.#ring.length] = request;
    this.#next = successor(this.#next);
    this.#count++;
  }

  /** The request that is outstanding under `seqno`. */
  get(seqno: number): R | undefined {
    if (seqno < this.#floor || seqno >= this.#next) return undefined;
    return this.#ring[seqno % this.#ring.length];
  }

  /** Removes a request that is in the window, and advances the floor past all settled requests. */
  remove(request: R): void {
    const { length } = this.#ring;
    this.#ring[request.seqno % length] = undefined;
    this.#count--;
    while (this.#floor < this.#next && this.#ring[this.#floor % length] === undefined) this.#floor++;
  }

  /** Returns the outstanding requests in sequence order, as a new array. */
  all(): readonly R[] {
    const all: R[] = [];
    for (let seqno = this.#floor; seqno < this.#next; seqno++) {
      const request = this.#ring[seqno % this.#ring.length];
      if (request !== undefined) all.push(request);
    }
    return all;
  }
}
