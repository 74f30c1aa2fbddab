/**
 * Holds a request of an ordered session until its predecessor has arrived. The log would skip it, and every request
 * behind it, until the client's retry. This happens before the inbox, so to the protocol it is a delay in the network.
 */
import type { Datum, Resequencer } from '../network/inbox.js';
import type { ServiceMessage } from './shared/messages.js';

/** A live session in the replica's executed state. */
interface Session {
  readonly token: number;
  readonly ordered: boolean;
  readonly high: number;
}

type Arrival = Datum<ServiceMessage>;

/** The arrivals of one session. */
interface Lane {
  /** The seqno after the last one that arrived in its turn. */
  next: number;
  readonly early: Map<number, Arrival>;
}

/** Beyond these, the oldest requests and sessions are forgotten, and their clients retry. */
export const earlyLimits = { requests: 1024, bytes: 2 * 2 ** 20, sessions: 16_384 } as const;

/** The early requests of one replica. */
export class EarlyRequests {
  readonly #sessionOf: (id: number) => Session | undefined;
  readonly #lanes = new Map<number, Lane>();
  /** Oldest first. */
  readonly #held = new Map<Arrival, readonly [Lane, seqno: number]>();
  #bytes = 0;

  constructor(sessionOf: (id: number) => Session | undefined) {
    this.#sessionOf = sessionOf;
  }

  /** See `Inbox.resequence`. */
  readonly resequence: Resequencer<ServiceMessage> = (arrived, append) => {
    const { message } = arrived.packet;
    if (message.tag !== 'request') return append(arrived);
    const { session: id, token, seqno, floor } = message;
    const session = this.#sessionOf(id);
    if (session?.ordered !== true || session.token !== token || floor > seqno) return append(arrived);
    const lane = this.#laneOf(id);
    // A retry always passes, so a wrong guess about what is missing costs no more than a lost datagram.
    const isRetry = lane.early.has(seqno);
    // Earlier requests may have been abandoned, or have gone to another leader.
    this.#advance(lane, Math.max(floor, session.high + 1), append);
    if (seqno > lane.next && !isRetry) {
      this.#hold(lane, seqno, arrived);
      return true;
    }
    const isTaken = append(arrived);
    if (isTaken && seqno === lane.next) this.#advance(lane, seqno + 1, append);
    return isTaken;
  };

  #laneOf(id: number): Lane {
    const known = this.#lanes.get(id);
    if (known !== undefined) return known;
    if (this.#lanes.size >= earlyLimits.sessions) this.#lanes.delete(this.#lanes.keys().next().value as number);
    const lane = { next: 0, early: new Map<number, Arrival>() };
    this.#lanes.set(id, lane);
    return lane;
  }

  /** Moves on to `next`, and releases the requests that follow it without a gap. */
  #advance(lane: Lane, next: number, append: (datum: Arrival) => boolean): void {
    if (next <= lane.next) return;
    lane.next = next;
    while (lane.early.has(lane.next) && append(this.#take(lane, lane.next))) lane.next++;
  }

  #hold(lane: Lane, seqno: number, arrived: Arrival): void {
    lane.early.set(seqno, arrived);
    this.#held.set(arrived, [lane, seqno]);
    this.#bytes += arrived.bytes.length;
    for (const oldest of this.#held.values()) {
      if (this.#held.size <= earlyLimits.requests && this.#bytes <= earlyLimits.bytes) return;
      this.#take(...oldest);
    }
  }

  #take({ early }: Lane, seqno: number): Arrival {
    const datum = early.get(seqno) as Arrival;
    early.delete(seqno);
    this.#held.delete(datum);
    this.#bytes -= datum.bytes.length;
    return datum;
  }
}
