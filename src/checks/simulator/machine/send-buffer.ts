/** A socket's send buffer on Linux, which holds the datagrams for machines that do not answer ARP (arp(7)). */
import type { SendBacklog } from '../../../network/send-backlog.js';
import { addressOf, type EndPoint } from '../../../spec/endpoint.js';

/** Which machines have no power, and have been without it for so long that the kernel has forgotten their address. */
export interface Neighbors {
  nowMs(): number;
  isUnplugged(target: EndPoint): boolean;
}

/**
 * The default size of both the send buffer and a neighbor's queue. The simulated kernel grants no larger buffer, so one
 * unplugged machine can fill it, as a few can on a real one.
 */
const defaultBytes = 212_992;

/** After three unanswered requests, the kernel forgets a neighbor's address, or drops its queue. */
export const resolutionMs = 3000;

/** What Linux charges for a short and for a full datagram. */
const chargeOf = (bytes: number): number => (bytes < 640 ? 1280 : 2304);

/** The buffer of one simulated socket. Datagrams for other machines leave it at once. */
export class SendBuffer {
  readonly #neighbors: Neighbors;
  readonly #queues = new Map<string, { readonly target: EndPoint; readonly untilMs: number; bytes: number }>();

  constructor(neighbors: Neighbors) {
    this.#neighbors = neighbors;
  }

  get backlog(): SendBacklog {
    let queuedBytes = 0;
    for (const [address, { target, untilMs, bytes }] of this.#queues) {
      if (this.#neighbors.nowMs() < untilMs && this.#neighbors.isUnplugged(target)) queuedBytes += bytes;
      else this.#queues.delete(address);
    }
    return { queuedBytes, bufferBytes: defaultBytes };
  }

  /** Returns false if the buffer is full. */
  takes(target: EndPoint, bytes: number): boolean {
    if (this.#queues.size > 0 && this.backlog.queuedBytes >= defaultBytes) return false;
    if (!this.#neighbors.isUnplugged(target)) return true;
    const address = addressOf(target);
    const queue = this.#queues.get(address) ?? { target, untilMs: this.#neighbors.nowMs() + resolutionMs, bytes: 0 };
    queue.bytes += chargeOf(bytes);
    this.#queues.set(address, queue);
    return true;
  }
}
