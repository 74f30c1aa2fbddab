/** Holds all outgoing large messages, within a memory limit, until they are acknowledged or abandoned. */

import type { EndPoint } from '../../spec/endpoint.js';
import type { NetworkCounters } from '../counters.js';
import { type Ack, messageIdSpan } from '../frame.js';
import { type TransportSizes, transportSizes } from '../sizes.js';
import type { TransportTime } from '../transport-time.js';
import { cut } from './chunk.js';
import { fitsShare, stalledMsMin } from './client-share.js';
import { Flight, type Sent } from './flight.js';
import { type FlightEnd, type PacingLimits, PeerQueue, type PeerQueueParts } from './peer-queue.js';

/** The dependencies of `Outgoing`. */
export interface OutgoingParts extends Pick<PeerQueueParts, 'isVerified' | 'onTimer'> {
  readonly limits: PacingLimits;
  readonly sizes?: TransportSizes;
  readonly datagramBytesMax: number;
  /** The first message ID. A restarted process must not reuse the IDs of its predecessor. */
  readonly messageIdBase: number;
  readonly time: TransportTime;
  readonly counters: NetworkCounters;
  /** Sends a chunk. */
  readonly emit: (sent: Sent) => void;
}

/** The state of the large messages to one destination. */
export type QueueState = Pick<PeerQueue, 'window' | 'roundTripMs' | 'isSending' | 'hasBacklog'>;

/** Large messages, by destination and by id. */
export class Outgoing {
  readonly #parts: OutgoingParts;
  readonly #lanes = new Map<EndPoint, PeerQueue>();
  readonly #flights = new Map<number, Flight>();
  /** Indexed by destination, checksum and length, to detect duplicates. */
  readonly #byContent = new Map<string, Flight>();
  #heldBytes = 0;
  #nextId: number;

  constructor(parts: OutgoingParts) {
    this.#parts = parts;
    this.#nextId = parts.messageIdBase % messageIdSpan;
  }

  /** The memory held for unacknowledged messages, including overhead. `unacknowledgedBytesMax` limits it. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The number of unacknowledged messages. */
  get messagesHeld(): number {
    return this.#flights.size;
  }

  /** The earliest `PeerQueue.largeSinceMs`. */
  get largeSinceMs(): number {
    let sinceMs = Infinity;
    if (this.#flights.size > 0) for (const lane of this.#lanes.values()) sinceMs = Math.min(sinceMs, lane.largeSinceMs);
    return sinceMs;
  }

  /** `undefined` without recent large messages to `target`. */
  stateOf(target: EndPoint): QueueState | undefined {
    return this.#lanes.get(target);
  }

  /**
   * Takes ownership of a message that is larger than a datagram, and at most `unacknowledgedBytesMax` long. Returns the
   * `Flight` that tracks its chunks, or `undefined` if the message was dropped.
   */
  send(target: EndPoint, message: Uint8Array, datagramBytesMax = this.#parts.datagramBytesMax): Flight | undefined {
    const { counters, time, limits } = this.#parts;
    // Chunk and checksum a broadcast only once.
    const last = this.#flights.get(this.#nextId - 1)?.cut;
    const cutUp = last?.message === message ? last : cut(message, datagramBytesMax);
    const flight = new Flight(this.#nextId, target, cutUp, time.nowMs());
    // Drop a protocol's retry of a message in flight, or the retries could starve the original.
    const equal = this.#byContent.get(contentOf(flight));
    if (equal !== undefined && Buffer.compare(equal.cut.message, message) === 0) {
      counters.chunkedAlready++;
      return undefined;
    }
    const lane = this.#queueTo(target);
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

  /** Applies an ack from `source`. If it matches no message to that source, it is counted and ignored. */
  acknowledge(source: EndPoint, ack: Ack): void {
    const flight = this.#flights.get(ack.id);
    const { counters } = this.#parts;
    if (flight === undefined || flight.target !== source) {
      counters.droppedAckUnknown++;
      return;
    }
    counters[this.#queueTo(source).acknowledge(flight, ack) ?? 'acksReceived']++;
  }

  /** Drops all messages, and cancels all timers. */
  abandon(): void {
    for (const lane of this.#lanes.values()) lane.abandon();
  }

  /** Evicts the oldest message of the longest queue, so that a dead peer cannot displace the messages to others. */
  #pushOut(): void {
    let heaviest: PeerQueue | undefined;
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

  #queueTo(target: EndPoint): PeerQueue {
    const known = this.#lanes.get(target);
    if (known !== undefined) return known;
    if (this.#lanes.size >= (this.#parts.sizes ?? transportSizes).lanesMax) {
      for (const [other, lane] of this.#lanes) if (lane.idle) this.#lanes.delete(other);
    }
    const lane = new PeerQueue(target, { ...this.#parts, onEnd: this.#onEnd });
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
