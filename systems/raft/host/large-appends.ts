/**
 * Keeps a leader from sending a large append again while the transport is still delivering it. Each heartbeat overtakes
 * such an append, and the follower reports a gap. Another copy for each report would delay the first one without end.
 */
import type { Entry } from '../shared/messages.js';
import { type Follower, handlingMs, type Server } from './server.js';

/** No datagram holds this much, so appends of this size arrive in order. */
const largeBytesMin = 64 * 1024;

/** After an outage, the transport reports no transfer until the follower's first ack. */
const firstAckMsMax = 500;

/** An append of the entries from `first` to `last`. */
interface LargeAppend {
  readonly first: number;
  readonly last: number;
  readonly bytes: number;
}

interface InFlight {
  appends: LargeAppend[];
  /** The last entry that was sent. */
  last: number;
  /** When a large append was last sent, or seen in the transport. */
  sendingMs: number;
}

const bytesOf = (entries: readonly Entry[]): number => entries.reduce((sum, { data }) => sum + data.length, 0);

/** The large appends in flight. This state is only a hint: the protocol lets a leader replicate at any time. */
export class LargeAppends {
  readonly #server: Server;
  readonly #inFlight = new WeakMap<Follower, InFlight>();

  constructor(server: Server) {
    this.#server = server;
  }

  /** Records an append of `entries` at `peer.next`. */
  sent(peer: Follower, entries: readonly Entry[]): void {
    const append = { first: peer.next, last: peer.next + entries.length - 1, bytes: bytesOf(entries) };
    if (append.bytes >= largeBytesMin && !this.#inFlight.has(peer))
      this.#inFlight.set(peer, { appends: [], last: 0, sendingMs: -Infinity });
    const inFlight = this.#inFlight.get(peer);
    if (inFlight === undefined) return;
    inFlight.last = Math.max(inFlight.last, append.last);
    if (append.bytes < largeBytesMin) return;
    inFlight.appends.push(append);
    inFlight.sendingMs = this.#server.now;
  }

  /** Whether the follower's next entry is still on its way, or would only wait in the transport. */
  awaits(peer: Follower): boolean {
    const { links, now } = this.#server;
    const inFlight = this.#unacknowledged(peer);
    if (inFlight === undefined || peer.next > inFlight.last)
      return links?.hasBacklog(peer.address) === true || (inFlight !== undefined && this.#wouldWaste(peer, inFlight));
    const append = inFlight.appends.find(({ first, last }) => first <= peer.next && peer.next <= last);
    if (append === undefined) return false;
    if (now < inFlight.sendingMs + handlingMs(append.bytes)) return true;
    // The follower has dropped this append, and therefore rejected all later ones.
    this.#inFlight.delete(peer);
    return false;
  }

  /** Whether a small append may overtake a large one. The follower would then reject the next large one, too. */
  #wouldWaste({ next }: Follower, { appends, sendingMs }: InFlight): boolean {
    const { links, log, now, parameters } = this.#server;
    const isOver = sendingMs + (links === undefined ? 0 : firstAckMsMax) < now;
    if (isOver || appends.some(({ last }) => last + 1 === next)) return false;
    return bytesOf(log.slice(next, Math.min(log.last + 1 - next, parameters.catchUpOpsMax))) >= largeBytesMin;
  }

  #unacknowledged(peer: Follower): InFlight | undefined {
    const inFlight = this.#inFlight.get(peer);
    if (inFlight === undefined) return undefined;
    const { links, now } = this.#server;
    if (links?.isSendingTo(peer.address) === true) inFlight.sendingMs = now;
    inFlight.appends = inFlight.appends.filter(({ last }) => last > peer.match);
    if (inFlight.appends.length > 0) return inFlight;
    this.#inFlight.delete(peer);
    return undefined;
  }
}
