/**
 * Holds a request of an ordered session until its predecessor has arrived. The host would reject it and every request
 * behind it, until the client's retry. This happens before the inbox, so to the protocol it is a delay in the network.
 */
import type { Packet } from '../spec/packet.js';
import type { Datum, Resequencer } from './inbox.js';

/** A request's place in an ordered session. */
export interface Place {
  readonly session: number | string;
  readonly seqno: number;
  /** Lower seqnos need not arrive: they were executed or abandoned, or went to another node. */
  readonly floor: number;
}

/** The arrivals of one session. */
interface Lane<M> {
  /** The seqno after the last one that arrived in its turn. */
  next: number;
  readonly early: Map<number, Datum<M>>;
}

/** Beyond these, the oldest requests and sessions are forgotten, and their clients retry. */
export const earlyLimits = { requests: 1024, bytes: 2 * 2 ** 20, sessions: 16_384 } as const;

/** The early requests of one node. */
export class EarlyRequests<M> {
  readonly #placeOf: (packet: Packet<M>) => Place | undefined;
  readonly #lanes = new Map<Place['session'], Lane<M>>();
  /** Oldest first. */
  readonly #held = new Map<Datum<M>, readonly [Lane<M>, seqno: number]>();
  #bytes = 0;

  /** `placeOf` returns `undefined` for a packet that has no order. */
  constructor(placeOf: (packet: Packet<M>) => Place | undefined) {
    this.#placeOf = placeOf;
  }

  /** See `Inbox.resequence`. */
  readonly resequence: Resequencer<M> = (arrived, append) => {
    const place = this.#placeOf(arrived.packet);
    if (place === undefined) return append(arrived);
    const { session, seqno, floor } = place;
    const lane = this.#laneOf(session);
    // A retry always passes, so a wrong guess about what is missing costs no more than a lost datagram.
    const isRetry = lane.early.has(seqno);
    this.#advance(lane, floor, append);
    if (seqno > lane.next && !isRetry) {
      this.#hold(lane, seqno, arrived);
      return true;
    }
    const isTaken = append(arrived);
    if (isTaken && seqno === lane.next) this.#advance(lane, seqno + 1, append);
    return isTaken;
  };

  #laneOf(id: Place['session']): Lane<M> {
    const known = this.#lanes.get(id);
    if (known !== undefined) return known;
    if (this.#lanes.size >= earlyLimits.sessions) this.#lanes.delete(this.#lanes.keys().next().value ?? id);
    const lane = { next: 0, early: new Map<number, Datum<M>>() };
    this.#lanes.set(id, lane);
    return lane;
  }

  /** Moves on to `next`, and releases the requests that follow it without a gap. */
  #advance(lane: Lane<M>, next: number, append: (datum: Datum<M>) => boolean): void {
    if (next <= lane.next) return;
    lane.next = next;
    while (lane.early.has(lane.next) && append(this.#take(lane, lane.next))) lane.next++;
  }

  #hold(lane: Lane<M>, seqno: number, arrived: Datum<M>): void {
    lane.early.set(seqno, arrived);
    this.#held.set(arrived, [lane, seqno]);
    this.#bytes += arrived.bytes.length;
    for (const oldest of this.#held.values()) {
      if (this.#held.size <= earlyLimits.requests && this.#bytes <= earlyLimits.bytes) return;
      this.#take(...oldest);
    }
  }

  #take({ early }: Lane<M>, seqno: number): Datum<M> {
    const datum = early.get(seqno) as Datum<M>;
    early.delete(seqno);
    this.#held.delete(datum);
    this.#bytes -= datum.bytes.length;
    return datum;
  }
}
