/**
 * Delivers the chunked messages of each source in the order of their IDs. Otherwise one lost chunk would let later
 * messages overtake, and a protocol with sequence numbers would drop them all and have them sent again.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { Alarm, type TransportTime } from '../transport-time.js';

/** Order is not guaranteed. Beyond these limits, a source's messages are delivered at once. */
const heldBytesMax = 8 * 1024 * 1024;
const perSourceMax = 256;
const waitMsMax = 1000;

const overheadBytes = 1024;
const checkPeriodMs = 50;

interface Waiting<T> {
  readonly id: number;
  readonly message: T;
  readonly bytes: number;
  readonly untilMs: number;
}

/** The dependencies of an `ArrivalOrder`. */
export interface ArrivalOrderParts<T> {
  readonly time: TransportTime;
  /** The lowest ID of the messages that are still arriving from `source`, or `Infinity`. */
  readonly firstArriving: (source: EndPoint) => number;
  /** Returns whether the message was accepted. */
  readonly deliver: (message: T) => boolean;
  /** Called after a timer has delivered messages. */
  readonly onLate: () => void;
}

/** The complete messages that wait for an earlier one. */
export class ArrivalOrder<T> {
  heldBytes = 0;
  readonly #parts: ArrivalOrderParts<T>;
  readonly #alarm: Alarm;
  readonly #waiting = new Map<EndPoint, Waiting<T>[]>();

  constructor(parts: ArrivalOrderParts<T>) {
    this.#parts = parts;
    this.#alarm = new Alarm(parts.time, () => {
      for (const [source, queue] of this.#waiting) if (this.#release(source, queue)) parts.onLate();
      if (this.#waiting.size > 0) this.#alarm.set(parts.time.nowMs() + checkPeriodMs);
    });
  }

  /** Takes a complete message that occupies `bytes`. Returns whether any message was delivered and accepted. */
  add(source: EndPoint, id: number, message: T, bytes: number): boolean {
    const { time, firstArriving, deliver } = this.#parts;
    if (!this.#waiting.has(source) && id < firstArriving(source)) return deliver(message);
    if (this.#waiting.size === 0) this.#alarm.set(time.nowMs() + checkPeriodMs);
    const queue = this.#waiting.get(source) ?? [];
    const waiting = { id, message, bytes: bytes + overheadBytes, untilMs: time.nowMs() + waitMsMax };
    queue.splice(queue.findLastIndex((other) => other.id < id) + 1, 0, waiting);
    this.#waiting.set(source, queue);
    this.heldBytes += waiting.bytes;
    return this.#release(source, queue);
  }

  /** Drops all messages, and cancels the timer. */
  clear(): void {
    this.#alarm.clear();
    for (const queue of this.#waiting.values()) queue.length = 0;
    this.#waiting.clear();
    this.heldBytes = 0;
  }

  #release(source: EndPoint, queue: Waiting<T>[]): boolean {
    const { time, firstArriving, deliver } = this.#parts;
    const firstId = firstArriving(source);
    let isAccepted = false;
    for (let [next] = queue; next !== undefined; [next] = queue) {
      const hasRoom = this.heldBytes <= heldBytesMax && queue.length <= perSourceMax;
      if (next.id > firstId && hasRoom && time.nowMs() < next.untilMs) return isAccepted;
      queue.shift();
      this.heldBytes -= next.bytes;
      isAccepted = deliver(next.message) || isAccepted;
    }
    this.#waiting.delete(source);
    if (this.#waiting.size === 0) this.#alarm.clear();
    return isAccepted;
  }
}
