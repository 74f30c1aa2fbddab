/** Makes clients wait for memory in the order of their arrival. */

import { eventLoop } from '../../event-loop.js';

/** A semaphore of bytes. It admits a request of any size while it is below its limit, so large ones cannot starve. */
export class Gate {
  readonly #limit: () => number;
  readonly #waiting = new Set<() => void>();
  #bytes = 0;
  #isScheduled = false;

  constructor(bytesMax: number | (() => number)) {
    this.#limit = typeof bytesMax === 'number' ? () => bytesMax : bytesMax;
  }

  /** A separate gate whose limit is one of `count` equal parts of this one's. The count must never fall. */
  share(count: () => number): Gate {
    return new Gate(() => this.#bytesMax / count());
  }

  get #bytesMax(): number {
    return this.#limit();
  }

  /** Whether a newcomer may `add` without waiting. */
  get isOpen(): boolean {
    return this.#bytes < this.#bytesMax && this.#waiting.size === 0;
  }

  /** Takes bytes, or returns them if `bytes` is negative. */
  add(bytes: number): void {
    this.#bytes += bytes;
    if (this.#isScheduled || this.#waiting.size === 0 || this.#bytes >= this.#bytesMax) return;
    this.#isScheduled = true;
    eventLoop.setImmediate(this.#admit);
  }

  /** Calls `admitted` once, in a later turn of the event loop. It must `add` its bytes during that call. */
  wait(admitted: () => void): void {
    this.#waiting.add(admitted);
    this.add(0);
  }

  cancel(admitted: () => void): void {
    this.#waiting.delete(admitted);
  }

  readonly #admit = (): void => {
    for (const admitted of this.#waiting) {
      if (this.#bytes >= this.#bytesMax) break;
      this.#waiting.delete(admitted);
      admitted();
    }
    this.#isScheduled = false;
  };
}

/** One client's reservation at a gate. It can be taken again after it has ended. */
export class Turn {
  readonly #gate: Gate;
  readonly #onGranted: () => void;
  #state: 'idle' | 'waiting' | 'granted' = 'idle';
  #wantedBytes = 0;
  #bytes = 0;
  #cancelTimer: (() => void) | undefined;

  constructor(gate: Gate, onGranted: () => void) {
    this.#gate = gate;
    this.#onGranted = onGranted;
  }

  get isWaiting(): boolean {
    return this.#state === 'waiting';
  }

  get hasLapsed(): boolean {
    return this.#state === 'granted' && this.#bytes === 0;
  }

  /** Returns whether the client may proceed. If not, `onGranted` is called when it may. */
  take(bytes: number): boolean {
    if (this.#state !== 'idle') return this.#state === 'granted';
    this.#wantedBytes = bytes;
    this.#state = this.#gate.isOpen ? 'granted' : 'waiting';
    if (this.#state === 'granted') this.#reserve(bytes);
    else this.#gate.wait(this.#grant);
    return this.#state === 'granted';
  }

  /** Corrects the size of a reservation that has not lapsed. */
  resize(bytes: number): void {
    if (this.#bytes > 0) this.#reserve(bytes);
  }

  /** Frees the reservation after `ms`, so that a stalled client cannot block the gate. The client may still proceed. */
  lapseAfter(ms: number): void {
    if (this.#bytes === 0 || this.#cancelTimer !== undefined) return;
    // After a long step of the node, the timer fires before the client's progress has been read.
    const lapse = (): void => {
      if (this.#cancelTimer === cancel) this.#reserve(0);
    };
    const cancel = eventLoop.setTimeout(() => eventLoop.setImmediate(lapse), ms);
    this.#cancelTimer = cancel;
  }

  /** Cancels `lapseAfter`. */
  keep(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  /** Frees the reservation, or leaves the queue. */
  end(): void {
    if (this.#state === 'idle') return;
    this.#state = 'idle';
    this.keep();
    this.#gate.cancel(this.#grant);
    this.#reserve(0);
  }

  #reserve(bytes: number): void {
    this.#gate.add(bytes - this.#bytes);
    this.#bytes = bytes;
  }

  readonly #grant = (): void => {
    this.#state = 'granted';
    this.#reserve(this.#wantedBytes);
    this.#onGranted();
  };
}
