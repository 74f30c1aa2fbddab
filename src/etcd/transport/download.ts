/** Lets large responses leave a few at a time, as fast as their clients read them. */
import { type Gate, Turn } from '../../network/ports/memory/gate.js';

/** How long an unsent response delays those of other connections: the time that it takes at 32 MB/s. */
const sharedMs = (bytes: number): number => 200 + bytes / 32_000;

/** It delays its own connection so much longer, but not forever, because a client may pause just one of its streams. */
const ownFactor = 10;

/** A turn of the connection, and then one of the node. A connection with many calls thus delays mostly itself. */
export class Download {
  readonly #own: Turn;
  readonly #shared: Turn;
  #bytes = 0;

  constructor(own: Gate, shared: Gate, onGranted: () => void) {
    this.#own = new Turn(own, () => this.#shared.take(this.#bytes) && onGranted());
    this.#shared = new Turn(shared, onGranted);
  }

  get isWaiting(): boolean {
    return this.#own.isWaiting || this.#shared.isWaiting;
  }

  /** Returns whether a response of about this size may be built. If not, `onGranted` is called when it may. */
  take(bytes: number): boolean {
    this.#bytes = bytes;
    return this.#own.take(bytes) && this.#shared.take(bytes);
  }

  /** Notes that this many bytes are about to be sent. From now on the turn can lapse. */
  sending(bytes: number): void {
    for (const turn of [this.#own, this.#shared]) {
      turn.resize(bytes);
      turn.keep();
      turn.lapseAfter(sharedMs(bytes) * (turn === this.#own ? ownFactor : 1));
    }
  }

  end(): void {
    this.#own.end();
    this.#shared.end();
  }
}
