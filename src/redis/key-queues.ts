/**
 * Lets the connections of a gateway take turns on contended keys. Without turns, n clients that update one key
 * optimistically would need about n attempts each, and some might never succeed.
 */
import { textOfKey } from '../key-value/commands.js';

/** One connection's place in the queues of some keys. */
export class KeyQueue {
  /** By key, the end of the last turn: true if that turn or an earlier one got no answer from the store. */
  readonly #lastTurns: Map<string, Promise<boolean>>;
  #end: ((storeFailed: boolean) => void) | undefined;

  /** `lastTurns` is shared by all connections of a gateway. */
  constructor(lastTurns: Map<string, Promise<boolean>>) {
    this.#lastTurns = lastTurns;
  }

  /** Whether any key has a queue. */
  get isInUse(): boolean {
    return this.#lastTurns.size > 0;
  }

  /** Whether a connection has a turn, or waits for one, on any of these keys. */
  isBusy(keys: readonly Uint8Array[]): boolean {
    return this.#lastTurns.size > 0 && keys.some((key) => this.#lastTurns.has(textOfKey(key)));
  }

  /** Resolves when all earlier turns on these keys have ended. All queues are joined at once, so none can deadlock. */
  async enter(keys: readonly Uint8Array[]): Promise<void> {
    const names = keys.map(textOfKey);
    const earlier = Promise.all(names.map((name) => this.#lastTurns.get(name)));
    const left = new Promise<boolean>((resolve) => {
      this.#end = resolve;
    });
    // After a failure everyone goes at once. Otherwise each waiter would sit out the store's timeout in turn.
    const turn = earlier.then((failures) => failures.includes(true) || left);
    for (const name of names) this.#lastTurns.set(name, turn);
    void turn.then(() => {
      for (const name of names) if (this.#lastTurns.get(name) === turn) this.#lastTurns.delete(name);
    });
    await earlier;
  }

  /** Ends the turn, or gives up the place. Does nothing if there is neither. */
  leave(storeFailed = false): void {
    this.#end?.(storeFailed);
    this.#end = undefined;
  }
}
