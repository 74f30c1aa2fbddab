/** Lets a unary call wait for the memory of its request and its response. */
import type { EventEmitter } from 'node:events';
import { Turn } from '../../gateway/memory/gate.js';
import type { Room } from '../gateway/gateway.js';
import { type CallAccount, sendingMs } from './accounts.js';

/** A call takes at most one turn: it either writes or reads. */
export class UnaryRoom implements Room {
  readonly #account: CallAccount;
  readonly #call: EventEmitter;
  readonly #onAbandoned: () => void;
  #turn: Turn | undefined;
  #isReading = false;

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
      const turn = new Turn(this.#account.connection.memory[gate], retry);
      this.#turn = turn;
      this.#isReading = gate === 'downloads';
      // The library also emits this event after it has sent the response. A canceled write stays in the log's queues.
      this.#call.once('cancelled', () => {
        if (turn.isWaiting) this.#onAbandoned();
        else if (this.#isReading) turn.end();
      });
    }
    return this.#turn.take(bytes);
  }

  /** Charges the response until it is sent. */
  answered(bytes: number): void {
    this.#account.answered();
    this.#account.add(bytes);
    if (!this.#isReading || bytes === 0) this.#turn?.end();
    this.#turn?.resize(bytes);
    this.#turn?.lapseAfter(sendingMs(bytes));
  }
}
