/**
 * Tracks which chunks of an outgoing message are acknowledged, in flight or lost (selective repeat,
 * docs/adr/0006-large-messages.md).
 */
import type { EndPoint } from '../../spec/endpoint.js';
import type { AckDrop } from '../counters.js';
import type { Ack } from '../frame.js';
import { aheadChunksOf, type Cut } from './chunk.js';

/** The estimated heap overhead of a queued message. */
const flightOverheadBytes = 1024;

/** How often a receiver may start over, after a restart or an eviction. This bounds the cost of a lying receiver. */
const restartsMax = 8;

/** A chunk in flight. */
export interface Sent {
  readonly flight: Flight;
  readonly index: number;
  readonly bytes: number;
  /** The send time. `serial` numbers the transmissions of the message's chunks. */
  readonly atMs: number;
  readonly serial: number;
  readonly ackWanted: boolean;
  /** Whether this is a retransmission, in which case an ack could refer to either copy. */
  readonly again: boolean;
  /** Whether an earlier copy was still in flight. */
  readonly isProbe?: boolean;
}

/**
 * The loss threshold. A chunk counts as lost if it was sent no later than `sentByMs`, about a round trip ago, and a
 * chunk that was sent at least `by` transmissions after it has arrived. This avoids retransmitting chunks that were
 * merely reordered.
 */
export interface Overtaken {
  readonly by: number;
  readonly sentByMs: number;
}

/** The effect of an ack. */
export interface Progress {
  /** Chunks that are now known to have arrived and were in flight. */
  readonly arrived: readonly Sent[];
  /** Chunks that are now known to be lost; they will be sent again. */
  readonly lost: readonly Sent[];
  /** Whether any chunk was acknowledged for the first time. */
  readonly anew: boolean;
}

/** The index after the highest chunk that an ack covers. */
const knownEnd = ({ missing, bitmap }: Ack): number => {
  const last = bitmap.at(-1);
  return last === undefined ? missing : missing + 1 + bitmap.length * 8 - (Math.clz32(last) - 24);
};

/** An outgoing message and the state of its chunks. */
export class Flight {
  readonly id: number;
  readonly target: EndPoint;
  readonly cut: Cut;
  readonly startedMs: number;
  /** When the message became active or last made progress; `undefined` while it is queued. */
  progressMs: number | undefined;
  #token: number | undefined;
  readonly #formerTokens: number[] = [];
  #missing = 0;
  /** The acknowledged chunks after `#missing`. */
  readonly #held = new Set<number>();
  readonly #lost = new Set<number>();
  /** In the order of sending. */
  readonly #sent = new Map<number, Sent>();
  #next = 0;
  /** Chunks below this were sent at least once. */
  #sentEnd = 0;
  #serial = 0;
  #sinceAckWanted = 0;
  #acksWanted = 0;

  constructor(id: number, target: EndPoint, cut: Cut, nowMs: number) {
    this.id = id;
    this.target = target;
    this.cut = cut;
    this.startedMs = nowMs;
  }

  /** The memory that the message holds until it is acknowledged or dropped. */
  get heldBytes(): number {
    return this.cut.message.length + flightOverheadBytes;
  }

  /** Whether every chunk has been sent at least once. */
  get isSentOnce(): boolean {
    return this.#sentEnd >= this.cut.count;
  }

  /** The chunk to send next; `undefined` while all that may be sent is in flight. */
  get nextIndex(): number | undefined {
    for (const index of this.#lost) return index;
    const { count, size } = this.cut;
    while (this.#next < count && (this.#held.has(this.#next) || this.#sent.has(this.#next))) this.#next++;
    return this.#next < count && this.#next - this.#missing <= aheadChunksOf(size) ? this.#next : undefined;
  }

  /** Notes that a chunk is being sent; asks for an ack with every `ackEvery`th chunk at least. */
  send(index: number, nowMs: number, ackEvery: number): Sent {
    const former = this.#sent.get(index);
    if (former !== undefined) this.#drop(former);
    this.#lost.delete(index);
    const again = index < this.#sentEnd;
    this.#sentEnd = Math.max(this.#sentEnd, index + 1);
    if (index === this.#next) this.#next++;
    // Some chunk in flight must always request an ack, or the sender would stall until its timeout.
    const ackWanted = ++this.#sinceAckWanted >= ackEvery || this.#acksWanted === 0 || this.nextIndex === undefined;
    if (ackWanted) {
      this.#sinceAckWanted = 0;
      this.#acksWanted++;
    }
    const { size, count, message } = this.cut;
    const bytes = index === count - 1 ? message.length - index * size : size;
    const isProbe = former !== undefined;
    const sent: Sent = { flight: this, index, bytes, atMs: nowMs, serial: this.#serial++, ackWanted, again, isProbe };
    this.#sent.set(index, sent);
    return sent;
  }

  /** Applies an ack. Returns `givenUp` if the receiver has started over too often. */
  acknowledge(ack: Ack, overtaken: Overtaken): Progress | AckDrop | 'givenUp' {
    if (ack.missing >= this.cut.count || knownEnd(ack) > this.#sentEnd) return 'droppedAckFalse';
    let forgotten: readonly Sent[] = [];
    if (this.#token !== ack.assembly) {
      if (this.#formerTokens.includes(ack.assembly)) return 'droppedAckStale';
      if (this.#token !== undefined) {
        this.#formerTokens.push(this.#token);
        if (this.#formerTokens.length > restartsMax) return 'givenUp';
        forgotten = this.#startOver();
      }
      this.#token = ack.assembly;
    }
    const arrived: Sent[] = [];
    const anew = this.#merge(ack, arrived);
    return { arrived, anew, lost: [...forgotten, ...this.#overtaken(arrived, overtaken)] };
  }

  /** Schedules a chunk in flight to be sent again. */
  markLost(sent: Sent): void {
    this.#drop(sent);
    this.#lost.add(sent.index);
  }

  /** Chunks in flight. */
  get inFlight(): Iterable<Sent> {
    return this.#sent.values();
  }

  /** Merges an ack into the acknowledged set, and returns whether it added anything. Acks may arrive in any order. */
  #merge({ missing, bitmap }: Ack, arrived: Sent[]): boolean {
    let anew = false;
    const arrive = (index: number): void => {
      anew = true;
      this.#lost.delete(index);
      const sent = this.#sent.get(index);
      if (sent === undefined) return;
      this.#drop(sent);
      arrived.push(sent);
    };
    for (let index = this.#missing; index < missing; index++) if (!this.#held.delete(index)) arrive(index);
    this.#missing = Math.max(this.#missing, missing);
    for (let bit = 0; bit < bitmap.length * 8; bit++) {
      const index = missing + 1 + bit;
      const held = (((bitmap[bit >> 3] as number) >> (bit & 7)) & 1) === 1;
      if (!held || index < this.#missing || this.#held.has(index)) continue;
      this.#held.add(index);
      arrive(index);
    }
    while (this.#held.delete(this.#missing)) this.#missing++;
    return anew;
  }

  /** Marks as lost, and returns, the chunks sent well before an acknowledged one. */
  #overtaken(arrived: readonly Sent[], { by, sentByMs }: Overtaken): readonly Sent[] {
    let newest = -1;
    // After a receiver's pause, the ack of a probe's earlier copy would otherwise make the whole window look lost.
    for (const { serial, isProbe } of arrived) if (!isProbe) newest = Math.max(newest, serial);
    const lost: Sent[] = [];
    for (const sent of this.#sent.values()) {
      if (newest - sent.serial < by || sent.atMs > sentByMs) break;
      lost.push(sent);
    }
    for (const sent of lost) this.markLost(sent);
    return lost;
  }

  /** The receiver has lost its chunks, so all must be sent again. Returns the chunks that were in flight. */
  #startOver(): readonly Sent[] {
    const forgotten = [...this.#sent.values()];
    for (const sent of forgotten) this.#drop(sent);
    this.#held.clear();
    this.#lost.clear();
    this.#missing = 0;
    this.#next = 0;
    return forgotten;
  }

  #drop(sent: Sent): void {
    this.#sent.delete(sent.index);
    if (sent.ackWanted) this.#acksWanted--;
  }
}
