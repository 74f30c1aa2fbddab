/**
 * Keeps a leader from sending a large append again while the transport is still delivering it. Each heartbeat overtakes
 * such an append, and the follower reports a gap. Another copy for each report would delay the first one without end.
 */

import { largeMessageBytes } from '../../../src/host/index.js';
import type { Entry } from '../shared/messages.js';
import { handlingMs } from './server.js';

// Not simulated in this file: no entry of a run is large enough.

interface Follower {
  readonly next: number;
  readonly match: number;
}

/** The large appends in flight. This state is only a hint: the protocol lets a leader replicate at any time. */
export class LargeAppends {
  /** For each follower, the time until which to wait, by the index of the append's first entry. */
  readonly #inFlight = new WeakMap<Follower, Map<number, number>>();

  /** Records an append of `entries` at `peer.next`. */
  sent(peer: Follower, entries: readonly Entry[], nowMs: number): void {
    let bytes = 0;
    for (const { data } of entries) bytes += data.length;
    if (bytes < largeMessageBytes) return;
    const unacknowledged = [...(this.#inFlight.get(peer) ?? [])].filter(([index]) => index > peer.match);
    this.#inFlight.set(peer, new Map(unacknowledged).set(peer.next, nowMs + handlingMs(bytes)));
  }

  /** The follower has rejected an append at `index`, so a large one there needs to be sent again. */
  rejected(peer: Follower, index: number): void {
    this.#inFlight.get(peer)?.delete(index);
  }

  /** Whether the follower's next entry is probably still on its way. */
  awaits(peer: Follower, nowMs: number): boolean {
    return nowMs < (this.#inFlight.get(peer)?.get(peer.next) ?? 0);
  }
}
