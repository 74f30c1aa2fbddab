/**
 * Keeps the messages to one destination in the order in which they were sent. Otherwise small messages would overtake a
 * chunked one, and a protocol with sequence numbers would drop them as out of order. The retransmissions would be
 * reordered in the same way, so the protocol would advance by only one message per timeout.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { Alarm, type TransportTime } from '../transport-time.js';
import type { Flight } from './flight.js';
import type { PacingLimits } from './peer-queue.js';

const messageOverheadBytes = 128;

/** The messages of one flush. They may delay later ones until `untilMs`. */
interface Batch {
  readonly messages: readonly Uint8Array[];
  readonly untilMs: number;
  readonly bytes: number;
}

interface Queue {
  readonly flight: Flight;
  readonly alarm: Alarm;
  readonly batches: Batch[];
}

/** Sends `messages`, or passes them to `hold` again. */
type Resume = (target: EndPoint, messages: readonly Uint8Array[], untilMs: number) => void;

/** The messages that wait until each chunk of an earlier message has been sent once. */
export class SendOrder {
  readonly #time: TransportTime;
  readonly #resume: Resume;
  /** The limit on queued bytes across all destinations, 8 MiB by default. Beyond it, messages do not wait. */
  readonly #bytesMax: number;
  readonly #queues = new Map<EndPoint, Queue>();
  #heldBytes = 0;

  constructor(time: TransportTime, limits: PacingLimits, resume: Resume) {
    this.#bytesMax = Math.min(limits.queuedBytesMax / 4, limits.unacknowledgedBytesMax / 128);
    this.#time = time;
    this.#resume = resume;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Whether messages to `target` have to wait. */
  blocks(target: EndPoint): boolean {
    return this.#queues.size > 0 && this.#queues.has(target);
  }

  /** Makes later messages wait for `flight`, but not past `untilMs`, so that heartbeats survive a slow link. */
  waitFor(flight: Flight, untilMs: number): void {
    if (flight.isSentOnce || this.blocks(flight.target) || untilMs <= this.#time.nowMs()) return;
    const alarm = new Alarm(this.#time, () => this.#release(flight.target));
    alarm.set(untilMs);
    this.#queues.set(flight.target, { flight, alarm, batches: [] });
  }

  /** Queues `messages` if they have to wait and there is room. Otherwise the caller sends them now. */
  hold(target: EndPoint, messages: readonly Uint8Array[], untilMs: number): boolean {
    const queue = this.#queues.get(target);
    const bytes = messages.reduce((sum, { length }) => sum + length + messageOverheadBytes, 0);
    if (queue === undefined) return false;
    if (this.#heldBytes + bytes > this.#bytesMax) {
      // The earlier messages go first, so that the large ones keep their order.
      this.#release(target, -Infinity);
      return false;
    }
    queue.batches.push({ messages, untilMs, bytes });
    this.#heldBytes += bytes;
    return true;
  }

  /** Call this after an acknowledgement or a timer, which may have let the last chunk to `target` leave. */
  advance(target: EndPoint): void {
    if (this.#queues.get(target)?.flight.isSentOnce === true) this.#release(target);
  }

  /** Drops all messages, and cancels all timers. */
  abandon(): void {
    for (const { alarm } of this.#queues.values()) alarm.clear();
    this.#queues.clear();
    this.#heldBytes = 0;
  }

  #release(target: EndPoint, untilMsMax = Infinity): void {
    const queue = this.#queues.get(target);
    if (queue === undefined) return;
    queue.alarm.clear();
    this.#queues.delete(target);
    for (const { messages, untilMs, bytes } of queue.batches) {
      this.#heldBytes -= bytes;
      this.#resume(target, messages, Math.min(untilMs, untilMsMax));
    }
  }
}
