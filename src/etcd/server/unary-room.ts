/** Lets a unary call wait for the memory of its request and its response. */
import { Turn } from '../../network/ports/memory/gate.js';
import type { Room } from '../gateway/gateway.js';
import type { CallAccount } from '../transport/accounts.js';
import type { ServerCall } from '../transport/call.js';
import { Download } from '../transport/download.js';

/** The largest response under a small budget, if memory is spare. */
const borrowedBytesMax = 128 * 2 ** 20;

/** A call takes at most one turn: it either writes or reads. */
export class UnaryRoom implements Room {
  readonly #account: CallAccount;
  readonly #call: ServerCall;
  readonly #onAbandoned: () => void;
  #turn: Turn | Download | undefined;
  #isWaiting = false;

  /** `onAbandoned` is called if the client cancels the call while it waits. */
  constructor(call: ServerCall, onAbandoned: () => void) {
    this.#account = call.account;
    this.#call = call;
    this.#onAbandoned = onAbandoned;
  }

  get responseBytesMax(): number {
    const { memory } = this.#account.connection;
    const bytesMin = memory.bytesMax - 2 ** 20;
    return memory.limitBetween(bytesMin, Math.max(bytesMin, borrowedBytesMax), 2);
  }

  take(gate: 'requests' | 'downloads', bytes: number, retry: () => void): boolean {
    if (this.#turn === undefined) {
      const start = (): void => {
        this.#isWaiting = false;
        retry();
      };
      const { requests } = this.#account.connection.memory;
      const turn = gate === 'requests' ? new Turn(requests, start) : this.#account.download(start);
      this.#turn = turn;
      // A canceled write that has started keeps its turn, because it stays in the log's queues.
      this.#call.onEnd(() => this.#isWaiting && this.#onAbandoned());
    }
    this.#isWaiting = !this.#turn.take(bytes);
    return !this.#isWaiting;
  }

  /** Call it before a response of this size is written. A read keeps its turn until that is sent. */
  answered(bytes: number): void {
    this.#account.answered();
    if (this.#turn instanceof Download && bytes > 0) this.#turn.sending(bytes);
    else this.#turn?.end();
  }
}
