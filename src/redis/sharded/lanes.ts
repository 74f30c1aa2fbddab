/** The sessions that a pipeline has borrowed for its current phase. */
import type { StoreSession } from '../store.js';
import type { Owners } from './owners.js';
import { localOwner } from './shards.js';

export class Lanes {
  readonly #owners: Owners;
  readonly #onHeldBytes: (bytes: number) => void;
  /** It outlives the phases, because it adapts to the connection, and borrows nothing while it is idle. */
  #local: StoreSession | undefined;
  #ordered: StoreSession | undefined;
  readonly #unordered = new Map<number, { readonly session: StoreSession; uses: number }>();
  #borrowed: StoreSession[] = [];

  constructor(owners: Owners, onHeldBytes: (bytes: number) => void) {
    this.#owners = owners;
    this.#onHeldBytes = onHeldBytes;
  }

  /** A phase has an ordered session for at most one owner in another process. */
  ordered(owner: number): StoreSession {
    if (owner === localOwner) {
      this.#local ??= this.#owners.ordered(owner, this.#onHeldBytes);
      return this.#local;
    }
    this.#ordered ??= this.#borrow(this.#owners.ordered(owner, this.#onHeldBytes));
    return this.#ordered;
  }

  /** A session for one more request, which need not wait for room in its window. */
  unordered(owner: number): StoreSession {
    if (owner === localOwner) return this.ordered(owner);
    let lane = this.#unordered.get(owner);
    if (lane === undefined || lane.uses === this.#owners.shards.window) {
      lane = { session: this.#borrow(this.#owners.unordered(owner)), uses: 0 };
      this.#unordered.set(owner, lane);
    }
    lane.uses++;
    return lane.session;
  }

  /** Ends the phase. Its requests in flight to other processes never settle. */
  release(): void {
    if (this.#borrowed.length === 0) return;
    for (const session of this.#borrowed) session.close();
    this.#borrowed = [];
    this.#ordered = undefined;
    this.#unordered.clear();
  }

  close(): void {
    this.release();
    this.#local?.close();
  }

  #borrow(session: StoreSession): StoreSession {
    this.#borrowed.push(session);
    return session;
  }
}
