/** Lets large requests arrive a few at a time. Otherwise many healthy writers would get each other closed. */
import { type Gate, Turn } from './gate.js';

/** An unfinished request of this size needs a turn. */
export const uploadBytesMin = 32 * 1024;

const reservedBytesMin = 2 ** 20;

/** A client that sends less than this in this time loses its turn, and needs a new one when it continues. */
const [stepBytes, stepMs] = [4096, 250];

/**
 * A complete request keeps its turn until it is answered, but no longer than this. With little memory left, further
 * requests would pile up before a slow store until their connections are closed.
 */
const executionMsMax = { roomy: 5000, crowded: 60_000 } as const;

/** The requests of one connection or stream, one at a time. */
export class Upload {
  readonly #turn: Turn;
  /** The size of the request at its last step. */
  #bytes = 0;
  #isComplete = false;

  /** `resume` is called when a request that had to wait may continue. */
  constructor(gate: Gate, resume: () => void) {
    this.#turn = new Turn(gate, () => {
      this.#turn.lapseAfter(stepMs);
      resume();
    });
  }

  get isWaiting(): boolean {
    return this.#turn.isWaiting;
  }

  /** Whether to read more of a request. `receivedBytes` only grows, and `expectedBytes` is its size, if known. */
  mayContinue(receivedBytes: number, expectedBytes = 0): boolean {
    if (this.#isComplete) this.end();
    if (receivedBytes >= this.#bytes + stepBytes) {
      this.#bytes = receivedBytes;
      if (this.#turn.hasLapsed) this.#turn.end();
      this.#turn.keep();
    }
    if (!this.#turn.take(Math.max(reservedBytesMin, expectedBytes))) return false;
    this.#turn.lapseAfter(stepMs);
    return true;
  }

  /** Notes that a request of this size has arrived. */
  complete(bytes: number, isCrowded: boolean): void {
    if (this.#isComplete || this.#bytes === 0) return;
    this.#isComplete = true;
    this.#turn.keep();
    this.#turn.resize(bytes);
    this.#turn.lapseAfter(executionMsMax[isCrowded ? 'crowded' : 'roomy']);
  }

  /** Notes that the complete request has been answered. */
  answered(): void {
    if (this.#isComplete) this.end();
  }

  end(): void {
    this.#isComplete = false;
    this.#bytes = 0;
    this.#turn.end();
  }
}
