/** Carries datagrams over links that have a delay, a rate, a finite queue, loss and reordering. */

import type { Random } from '../../../platform/random.js';
import { addressOf, type EndPoint } from '../../../spec/endpoint.js';
import { type Neighbors, resolutionMs } from '../machine/send-buffer.js';
import type { SimulatedDatagram } from '../machine/simulated-network.js';
import type { VirtualTime } from '../machine/virtual-time.js';
import type { Link } from './link.js';

/** The headers of IPv4 and UDP. */
const headerBytes = 28;
const reorderMs = 2;

/** One link in each direction between any two IP addresses. */
export class SimulatedLinks implements Neighbors {
  wireBytes = 0;
  overflows = 0;
  /** The number of datagrams above 1,000 bytes, which grows while bulk data flows. */
  fullDatagrams = 0;
  /** The lost datagrams of at most that size. The transport does not repeat a small message. */
  smallLosses = 0;
  #isolated: readonly EndPoint[] = [];
  #isolatedAtMs = 0;
  readonly #link: Link;
  readonly #time: VirtualTime;
  readonly #random: Random;
  readonly #deliver: (datagram: SimulatedDatagram) => void;
  /** When each link has sent all that it has queued. */
  readonly #freeAtMs = new Map<string, number>();
  readonly #bytesTo = new Map<string, number>();

  constructor(link: Link, time: VirtualTime, random: Random, deliver: (datagram: SimulatedDatagram) => void) {
    this.#link = link;
    this.#time = time;
    this.#random = random;
    this.#deliver = deliver;
  }

  nowMs(): number {
    return this.#time.nowMs;
  }

  isUnplugged(target: EndPoint): boolean {
    return this.#isolated.includes(target) && this.#time.nowMs - this.#isolatedAtMs >= resolutionMs;
  }

  /** Unplugs the machines of `hosts`, and restores all others. */
  isolate(hosts: readonly EndPoint[]): void {
    this.#isolated = hosts;
    this.#isolatedAtMs = this.#time.nowMs;
  }

  send(datagram: SimulatedDatagram): void {
    if (this.#isolated.includes(datagram.source) || this.#isolated.includes(datagram.target)) return;
    const [from, to] = [addressOf(datagram.source), addressOf(datagram.target)];
    const atMs = from === to ? this.#time.nowMs : this.#arrivalMs(from, to, datagram.bytes.length + headerBytes);
    if (atMs !== undefined) this.#time.at(atMs, () => this.#deliver(datagram));
    else if (datagram.bytes.length + headerBytes <= 1000) this.smallLosses++;
  }

  /** The most bytes that one machine was sent since the last call, without those that overflowed a queue. */
  takeBusiestBytes(): number {
    const bytes = Math.max(0, ...this.#bytesTo.values());
    this.#bytesTo.clear();
    return bytes;
  }

  #arrivalMs(from: string, to: string, bytes: number): number | undefined {
    const { rttMs, mbit, queueMs, lossPercent, reorderPercent } = this.#link;
    const { nowMs } = this.#time;
    const name = `${from} ${to}`;
    const turnMs = Math.max(nowMs, this.#freeAtMs.get(name) ?? 0);
    if (turnMs - nowMs > queueMs) {
      this.overflows++;
      return undefined;
    }
    this.wireBytes += bytes;
    if (bytes > 1000) this.fullDatagrams++;
    this.#bytesTo.set(to, (this.#bytesTo.get(to) ?? 0) + bytes);
    const sentMs = turnMs + bytes / (mbit * 125);
    this.#freeAtMs.set(name, sentMs);
    if (this.#random.chance(lossPercent / 100)) return undefined;
    return sentMs + rttMs / 2 + (this.#random.chance(reorderPercent / 100) ? reorderMs : 0);
  }
}
