/**
 * Congestion control for the large messages to a destination. They take turns within a shared window, which acks grow
 * and losses halve (after TCP, RFC 5681, with the probes of RFC 9002, section 6.2).
 */

import type { EndPoint } from '../../spec/endpoint.js';
import type { AckDrop, NetworkCounters } from '../counters.js';
import type { Ack } from '../frame.js';
import { type TransportSizes, transportSizes } from '../sizes.js';
import { Alarm, type TransportTime } from '../transport-time.js';
import type { ClientShare } from './client-share.js';
import type { Flight, Sent } from './flight.js';

/** Congestion control and memory limits for outgoing large messages. */
export interface PacingLimits {
  /**
   * The largest congestion window per destination, raised to four datagrams if smaller. It should fit the receiver's
   * socket buffer while its process is busy.
   */
  readonly windowBytesMax: number;
  /**
   * The queue limit per destination, in bytes. Further messages are dropped, so that a slow or dead peer cannot use up
   * memory. An empty queue accepts a larger message.
   */
  readonly queuedBytesMax: number;
  /** The limit on the total size of unacknowledged messages. */
  readonly unacknowledgedBytesMax: number;
  /** A message is abandoned after this many milliseconds without a newly acknowledged chunk. */
  readonly giveUpMs: number;
  /** How long a message may wait for the chunks of an earlier one. With 0, small messages always leave first. */
  readonly orderMsMax?: number;
  readonly clients?: ClientShare;
}

/** How a message ended. */
export type FlightEnd =
  | 'chunkedArrived'
  | 'chunkedRefused'
  | 'chunkedGivenUp'
  | 'chunkedPushedOut'
  | 'chunkedAbandoned';

/** The dependencies of a `PeerQueue`. */
export interface PeerQueueParts {
  readonly limits: PacingLimits;
  readonly sizes?: TransportSizes;
  readonly datagramBytesMax: number;
  readonly time: TransportTime;
  readonly counters: NetworkCounters;
  /** Sends a chunk. It must not call back into the queue. */
  readonly emit: (sent: Sent) => void;
  /** Called once for each message that leaves the queue. */
  readonly onEnd: (flight: Flight, end: FlightEnd) => void;
}

const windowBytesFirst = 64 * 1024;
/** Without this floor, 10% random loss would leave too few chunks in flight to detect the next loss. */
const windowBytesMin = 16 * 1024;
const windowDatagramsMin = 4;

/** The reordering threshold for declaring a chunk lost (see `Overtaken`). A small window uses a lower one. */
const overtakenByMax = 3;

/** The initial, minimum and maximum retransmission timeouts, in milliseconds. */
const patienceMsFirst = 50;
const patienceMsMin = 10;
const patienceMsMax = 400;
const backoffMax = 6;

/** Request this many acks per window, and at least one every `ackEveryMax` chunks. */
const acksPerWindow = 8;
const ackEveryMax = 4;

/** Two chunks are retransmitted on a timeout, so that losing one does not cost a second timeout. */
const probes = 2;

/** The messages to one destination, and their window. */
export class PeerQueue {
  readonly target: EndPoint;
  /** The memory that the queue's messages hold, including overhead. */
  heldBytes = 0;
  readonly #parts: PeerQueueParts;
  readonly #alarm: Alarm;
  /** All messages, the oldest first. */
  readonly #flights = new Set<Flight>();
  /** The messages being sent, in round-robin order. */
  readonly #active = new Set<Flight>();
  readonly #waiting = new Set<Flight>();
  /** All chunks in flight, in the order of sending. */
  readonly #inFlight = new Set<Sent>();
  #inFlightBytes = 0;
  readonly #windowBytesMin: number;
  readonly #windowBytesMax: number;
  #windowBytes: number;
  /** The slow-start threshold. */
  #slowBytes: number;
  /** When the window was last halved. Losses of chunks sent before then do not halve it again. */
  #halvedMs = Number.NEGATIVE_INFINITY;
  /** Smoothed round trip and its variation (RFC 6298). */
  #roundTrip: { readonly meanMs: number; readonly variationMs: number } | undefined;
  #backoff = 0;
  /** The time of the last retransmission timeout. */
  #probedMs = Number.NEGATIVE_INFINITY;
  #progressMs = Number.NEGATIVE_INFINITY;

  constructor(target: EndPoint, parts: PeerQueueParts) {
    this.target = target;
    this.#parts = parts;
    this.#alarm = new Alarm(parts.time, () => this.#onPatience());
    const { limits, datagramBytesMax } = parts;
    this.#windowBytesMax = Math.max(limits.windowBytesMax, windowDatagramsMin * datagramBytesMax);
    this.#windowBytesMin = Math.min(
      Math.max(windowBytesMin, windowDatagramsMin * datagramBytesMax),
      this.#windowBytesMax,
    );
    this.#windowBytes = Math.min(Math.max(windowBytesFirst, this.#windowBytesMin), this.#windowBytesMax);
    this.#slowBytes = this.#windowBytesMax;
  }

  /** Whether the queue has no messages. */
  get idle(): boolean {
    return this.#flights.size === 0;
  }

  /** The bytes in flight, and the size of the congestion window. */
  get window(): { readonly inFlightBytes: number; readonly bytes: number } {
    return { inFlightBytes: this.#inFlightBytes, bytes: this.#windowBytes };
  }

  /** The queue's oldest message. */
  get oldest(): Flight | undefined {
    const [oldest] = this.#flights;
    return oldest;
  }

  /** Queues a message, and sends as much as the window allows. */
  add(flight: Flight): void {
    this.#flights.add(flight);
    this.#waiting.add(flight);
    this.heldBytes += flight.heldBytes;
    this.#pump();
  }

  /** Applies an ack for a message in this queue. Returns the reason if the ack is dropped. */
  acknowledge(flight: Flight, ack: Ack): AckDrop | undefined {
    if (ack.status !== 'partial') {
      this.#progressMs = this.#parts.time.nowMs();
      this.#backoff = 0;
      this.end(flight, ack.status === 'complete' ? 'chunkedArrived' : 'chunkedRefused');
      this.#pump();
      return undefined;
    }
    const datagrams = this.#windowBytes / this.#parts.datagramBytesMax;
    const progress = flight.acknowledge(ack, {
      by: Math.min(Math.floor(datagrams / 2), overtakenByMax),
      sentByMs: this.#parts.time.nowMs() - this.#roundTripMs(2),
    });
    if (progress === 'givenUp') this.end(flight, 'chunkedGivenUp');
    else if (typeof progress === 'string') return progress;
    else this.#onProgress(flight, progress.arrived, progress.lost, progress.anew);
    this.#pump();
    return undefined;
  }

  /** Removes a message, and reports how it ended. */
  end(flight: Flight, how: FlightEnd): void {
    for (const sent of flight.inFlight) this.#land(sent);
    this.#flights.delete(flight);
    this.#active.delete(flight);
    this.#waiting.delete(flight);
    this.heldBytes -= flight.heldBytes;
    if (this.idle) this.#alarm.clear();
    this.#parts.onEnd(flight, how);
  }

  /** If the destination has acknowledged nothing since `timeMs`, drops the messages queued before then. */
  dropIfSilentSince(timeMs: number): void {
    if (this.#progressMs >= timeMs) return;
    for (const flight of this.#flights) if (flight.startedMs < timeMs) this.end(flight, 'chunkedPushedOut');
  }

  /** Drops all messages. */
  abandon(): void {
    for (const flight of this.#flights) this.end(flight, 'chunkedAbandoned');
  }

  #onProgress(flight: Flight, arrived: readonly Sent[], lost: readonly Sent[], anew: boolean): void {
    const nowMs = this.#parts.time.nowMs();
    if (anew) {
      this.#backoff = 0;
      this.#progressMs = nowMs;
      flight.progressMs = nowMs;
    }
    let arrivedBytes = 0;
    let newest = arrived[0];
    for (const sent of arrived) {
      this.#land(sent);
      arrivedBytes += sent.bytes;
      if (newest === undefined || sent.serial > newest.serial) newest = sent;
    }
    // Sample only the newest chunk, as an older one's ack may have been lost. A retransmission's ack is ambiguous.
    if (newest?.again === false && newest.ackWanted) this.#sample(nowMs - newest.atMs);
    for (const sent of lost) {
      this.#land(sent);
      if (sent.atMs > this.#halvedMs) this.#halve(nowMs);
    }
    const slow = this.#windowBytes >= this.#slowBytes;
    const growth = slow ? (arrivedBytes * this.#parts.datagramBytesMax) / this.#windowBytes : arrivedBytes;
    this.#windowBytes = Math.min(this.#windowBytes + growth, this.#windowBytesMax);
  }

  #sample(tripMs: number): void {
    const { meanMs, variationMs } = this.#roundTrip ?? { meanMs: tripMs, variationMs: tripMs / 2 };
    this.#roundTrip = {
      meanMs: meanMs + (tripMs - meanMs) / 8,
      variationMs: variationMs + (Math.abs(tripMs - meanMs) - variationMs) / 4,
    };
  }

  #halve(nowMs: number): void {
    this.#halvedMs = nowMs;
    this.#windowBytes = Math.max(this.#windowBytes / 2, this.#windowBytesMin);
    this.#slowBytes = this.#windowBytes;
  }

  #land(sent: Sent): void {
    if (this.#inFlight.delete(sent)) this.#inFlightBytes -= sent.bytes;
  }

  /** The mean round-trip time plus a multiple of its variation; infinite before the first sample. */
  #roundTripMs(variations: number): number {
    return this.#roundTrip === undefined
      ? Number.POSITIVE_INFINITY
      : this.#roundTrip.meanMs + variations * this.#roundTrip.variationMs;
  }

  /** The current retransmission timeout. */
  #patienceMs(): number {
    const onceMs = this.#roundTrip === undefined ? patienceMsFirst : this.#roundTripMs(4) + patienceMsMin;
    return Math.min(onceMs * 2 ** this.#backoff, patienceMsMax);
  }

  /** Sends chunks of the active messages, round robin, until the window is full. */
  #pump(): void {
    const nowMs = this.#parts.time.nowMs();
    for (let progress = true; progress; ) {
      progress = false;
      this.#activate(nowMs);
      for (const flight of [...this.#active]) {
        if (!this.#mayEmit()) break;
        const index = flight.nextIndex;
        if (index === undefined) continue;
        // Move it to the back of the rotation.
        this.#active.delete(flight);
        this.#active.add(flight);
        this.#emit(flight.send(index, nowMs, this.#ackEvery()));
        progress = true;
      }
    }
    this.#setAlarm();
  }

  /** The number of chunks per ack request. It is lower in a small window, which a single lost ack could stall. */
  #ackEvery(): number {
    return Math.min(Math.floor(this.#windowBytes / this.#parts.datagramBytesMax / acksPerWindow), ackEveryMax);
  }

  #mayEmit(): boolean {
    const fits = this.#inFlightBytes + this.#parts.datagramBytesMax <= this.#windowBytes;
    return fits || this.#inFlight.size === 0;
  }

  #activate(nowMs: number): void {
    const { activeMax } = this.#parts.sizes ?? transportSizes;
    for (const flight of this.#waiting) {
      if (this.#active.size >= activeMax) return;
      this.#waiting.delete(flight);
      this.#active.add(flight);
      flight.progressMs = nowMs;
    }
  }

  #emit(sent: Sent): void {
    const { counters, emit } = this.#parts;
    this.#inFlight.add(sent);
    this.#inFlightBytes += sent.bytes;
    counters.chunksSent++;
    if (sent.again) counters.chunksSentAgain++;
    emit(sent);
  }

  #setAlarm(): void {
    const dueMs = this.#dueMs();
    if (dueMs !== undefined) this.#alarm.set(dueMs);
  }

  /** When the retransmission timeout expires; `undefined` while nothing is in flight. */
  #dueMs(): number | undefined {
    const [first] = this.#inFlight;
    return first === undefined ? undefined : Math.max(first.atMs, this.#probedMs) + this.#patienceMs();
  }

  /** Handles a retransmission timeout: abandons stalled messages, and resends the oldest chunks as probes. */
  #onPatience(): void {
    const nowMs = this.#parts.time.nowMs();
    this.#giveUpOld(nowMs);
    const dueMs = this.#dueMs();
    if (dueMs !== undefined && dueMs <= nowMs) {
      this.#probedMs = nowMs;
      this.#backoff = Math.min(this.#backoff + 1, backoffMax);
      // One timeout may be a random loss. Two in a row indicate congestion.
      if (this.#backoff === 2) this.#halve(nowMs);
      for (const sent of [...this.#inFlight].slice(0, probes)) {
        this.#land(sent);
        this.#emit(sent.flight.send(sent.index, nowMs, 1));
      }
    }
    this.#pump();
  }

  #giveUpOld(nowMs: number): void {
    const { giveUpMs } = this.#parts.limits;
    for (const flight of this.#active) {
      if (nowMs - (flight.progressMs ?? nowMs) >= giveUpMs) this.end(flight, 'chunkedGivenUp');
    }
    for (const flight of this.#waiting) {
      if (nowMs - Math.max(flight.startedMs, this.#progressMs) < giveUpMs) return;
      this.end(flight, 'chunkedGivenUp');
    }
  }
}
