/** Lets a unary call wait for the memory of its request and its response. */
import type { EventEmitter } from 'node:events';
import { Turn } from '../../gateway/memory/gate.js';
import type { Room } from '../gateway/gateway.js';
import type { CallAccount } from './accounts.js';
import { Download } from './download.js';

/** A call takes at most one turn: it either writes or reads. */
export class UnaryRoom implements Room {
  readonly #account: CallAccount;
  readonly #call: EventEmitter;
  readonly #onAbandoned: () => void;
  #turn: Turn | Download | undefined;
  #isWaiting = false;

  /** `onAbandoned` is called if the client cancels the call while it waits. */
  constructor(account: CallAccount, call: EventEmitter, onAbandoned: () => void) {
    this.#account = account;
    this.#call = call;
    this.#onAbandoned = onAbandoned;
  }

  get responseBytesMax(): number {
    return this.#account.connection.memory.bytesMax - 2 ** 20;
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
      this.#call.once('cancelled', () => this.#isWaiting && this.#onAbandoned());
    }
    this.#isWaiting = !this.#turn.take(bytes);
    return !this.#isWaiting;
  }

  /** Charges the response until it is sent. */
  answered(bytes: number): void {
    this.#account.answered();
    this.#account.add(bytes);
    if (this.#turn instanceof Download && bytes > 0) this.#turn.sending(bytes);
    else this.#turn?.end();
  }
}
