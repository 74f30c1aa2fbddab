/** All large messages on their way out: kept until they have arrived or are given up, within fixed memory. */

import type { EndPoint } from '../../spec/endpoint.js';
import type { NetworkCounters } from '../counters.js';
import { type Ack, messageIdSpan } from '../frame.js';
import { type TransportSizes, transportSizes } from '../sizes.js';
import type { TransportTime } from '../transport-time.js';
import { cut } from './chunk.js';
import { fitsShare, stalledMsMin } from './client-share.js';
import { Flight, type Sent } from './flight.js';
import { type FlightEnd, Lane, type PacingLimits } from './lane.js';

/** What `Outgoing` works on. */
export interface OutgoingParts {
  readonly limits: PacingLimits;
  readonly sizes?: TransportSizes;
  readonly datagramBytesMax: number;
  /** Where the ids of messages start; those of different incarnations must not meet. */
  readonly messageIdBase: number;
  readonly time: TransportTime;
  readonly counters: NetworkCounters;
  /** Sends a chunk. */
  readonly emit: (sent: Sent) => void;
}

/** Large messages, by destination and by id. */
export class Outgoing {
  readonly #parts: OutgoingParts;
  readonly #lanes = new Map<EndPoint, Lane>();
  readonly #flights = new Map<number, Flight>();
  /** By destination and checksum, to find an equal one. */
  readonly #byContent = new Map<string, Flight>();
  #heldBytes = 0;
  #nextId: number;

  constructor(parts: OutgoingParts) {
    this.#parts = parts;
    this.#nextId = parts.messageIdBase % messageIdSpan;
  }

  /** Bytes of messages that are under way, bookkeeping included; at most `unacknowledgedBytesMax`. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Messages under way. */
  get messagesHeld(): number {
    return this.#flights.size;
  }

  /** Bytes in flight to a destination, and how many may be. */
  windowTo(target: EndPoint): Lane['window'] | undefined {
    return this.#lanes.get(target)?.window;
  }

  /**
   * Takes ownership of a message that is larger than a datagram, and at most `unacknowledgedBytesMax` long. Returns its
   * flight, unless it was dropped.
   */
  send(target: EndPoint, message: Uint8Array, datagramBytesMax = this.#parts.datagramBytesMax): Flight | undefined {
    const { counters, time, limits } = this.#parts;
    // A broadcast is cut once.
    const last = this.#flights.get(this.#nextId - 1)?.cut;
    const cutUp = last?.message === message ? last : cut(message, datagramBytesMax);
    const flight = new Flight(this.#nextId, target, cutUp, time.nowMs());
    // A protocol that repeats itself gets its answer sooner if the first copy may go on.
    const equal = this.#byContent.get(contentOf(flight));
    if (equal !== undefined && Buffer.compare(equal.cut.message, message) === 0) {
      counters.chunkedAlready++;
      return undefined;
    }
    const lane = this.#laneTo(target);
    const isLaneFull = lane.heldBytes > 0 && lane.heldBytes + flight.heldBytes > limits.queuedBytesMax;
    if (isLaneFull || !this.#fitsShare(flight)) {
      counters.chunkedNotTaken++;
      return undefined;
    }
    counters.messagesChunked++;
    this.#nextId = (this.#nextId + 1) % messageIdSpan;
    while (this.#heldBytes > 0 && this.#heldBytes + flight.heldBytes > limits.unacknowledgedBytesMax) this.#pushOut();
    this.#flights.set(flight.id, flight);
    this.#byContent.set(contentOf(flight), flight);
    this.#heldBytes += flight.heldBytes;
    lane.add(flight);
    return flight;
  }

  /** Takes an ack from `source`; one for no message to it is counted and ignored. */
  acknowledge(source: EndPoint, ack: Ack): void {
    const flight = this.#flights.get(ack.id);
    const { counters } = this.#parts;
    if (flight === undefined || flight.target !== source) {
      counters.droppedAckUnknown++;
      return;
    }
    counters[this.#laneTo(source).acknowledge(flight, ack) ?? 'acksReceived']++;
  }

  /** Forgets all messages, and cancels all timers. */
  abandon(): void {
    for (const lane of this.#lanes.values()) lane.abandon();
  }

  /**
   * Gives up the oldest message to the destination to which most is held, so that one that is gone does not push out
   * the others'.
   */
  #pushOut(): void {
    let heaviest: Lane | undefined;
    for (const lane of this.#lanes.values()) if (lane.heldBytes > (heaviest?.heldBytes ?? 0)) heaviest = lane;
    const oldest = heaviest?.oldest;
    if (oldest !== undefined) heaviest?.end(oldest, 'chunkedPushedOut');
  }

  #fitsShare({ target, heldBytes }: Flight): boolean {
    const { clients } = this.#parts.limits;
    if (clients === undefined || 2 * this.#heldBytes < clients.bytesMax) return true;
    const [peers, silentMs] = [clients.peers(), this.#parts.time.nowMs() - stalledMsMin];
    for (const [other, lane] of this.#lanes) if (!lane.idle && !peers.includes(other)) lane.dropIfSilentSince(silentMs);
    return fitsShare(clients, target, heldBytes, this.#lanes);
  }

  #laneTo(target: EndPoint): Lane {
    const known = this.#lanes.get(target);
    if (known !== undefined) return known;
    if (this.#lanes.size >= (this.#parts.sizes ?? transportSizes).lanesMax) {
      for (const [other, lane] of this.#lanes) if (lane.idle) this.#lanes.delete(other);
    }
    const lane = new Lane(target, { ...this.#parts, onEnd: this.#onEnd });
    this.#lanes.set(target, lane);
    return lane;
  }

  readonly #onEnd = (flight: Flight, end: FlightEnd): void => {
    this.#parts.counters[end]++;
    this.#flights.delete(flight.id);
    if (this.#byContent.get(contentOf(flight)) === flight) this.#byContent.delete(contentOf(flight));
    this.#heldBytes -= flight.heldBytes;
  };
}

const contentOf = ({ target, cut: { digest, message } }: Flight): string => `${target} ${digest} ${message.length}`;
