/**
 * The memory that a node's container has left. The budget's parts assume that all of them are full at once. Until they
 * are, a gateway can serve larger requests and more connections than its part allows (docs/nodes.md).
 */
import type { Socket } from 'node:net';

const periodMs = 250;

/** Lends memory for connections and caches, and takes it back when the container fills. */
export class SpareMemory {
  /** Returns the spare bytes. It costs a system call. */
  readonly measure: () => number;
  readonly #reserveBytes: number;
  readonly #connections: number;
  readonly #listeners = new Set<() => void>();
  #timer: NodeJS.Timeout | undefined;

  /** `budget` holds what the gateway may use without borrowing. */
  constructor(measure: () => number, budget: { readonly clientBytes: number; readonly connections: number }) {
    this.measure = measure;
    this.#reserveBytes = budget.clientBytes;
    this.#connections = budget.connections;
  }

  /** Whether there is enough to lend. The gap to a shortage keeps closed clients from returning at once. */
  get isAmple(): boolean {
    return this.measure() >= 2 * this.#reserveBytes;
  }

  /** Calls `listener` repeatedly during a shortage, until the returned function is called. */
  onShortage(listener: () => void): () => void {
    this.#listeners.add(listener);
    this.#timer ??= setInterval(this.#check, periodMs).unref();
    return () => void this.#listeners.delete(listener);
  }

  /** Whether to accept `socket`. `count` gives the open connections. Those beyond the budget close in a shortage. */
  admits(socket: Socket, count: () => number): boolean {
    if (count() < this.#connections) return true;
    if (!this.isAmple) return false;
    const forget = this.onShortage(() => {
      if (count() > this.#connections) socket.destroy();
    });
    socket.once('close', forget);
    return true;
  }

  readonly #check = (): void => {
    if (this.#listeners.size === 0) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    } else if (this.measure() < 1.5 * this.#reserveBytes) for (const listener of this.#listeners) listener();
  };
}
