/**
 * Quiet ports for those who have keys, while strangers flood the common one: sockets that the system keeps to one
 * sender each, so that nobody waits in the queue of the flood. A peer learns of its port from a datagram that comes out
 * of it, sealed and empty.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { Alarm, type TransportTime } from '../transport-time.js';

/** A socket that hears one peer alone. */
export interface QuietPort {
  /** Sends to the peer, without a promise; `false` while it is not open yet. */
  send(datagram: Buffer): boolean;
  close(): void;
}

/** Opens a quiet port for who sends from `address` and `port`. */
export type OpenQuietPort = (address: string, port: number) => QuietPort;

/** So many dropped datagrams in one period are a flood, which lasts until none was seen for a while. */
const flood = { datagrams: 100, periodMs: 100, lastsMs: 10_000, unmutedLastsMs: 2_000 } as const;

/** How often a quiet port is shown, and how long a peer believes in it: some are lost in a flood of its own. */
const showMs = 1_000;
export const quietMsMax = 6 * showMs;

/** After which a port that was not shown is closed; its last sign may have been slow. */
const unusedMs = quietMsMax + 2 * showMs;

const quietPortsMax = 1_024;

/** The quiet ports of one transport. */
export class QuietPorts {
  readonly #open: OpenQuietPort;
  readonly #quietPorts = new Map<EndPoint, { readonly port: QuietPort; shownAtMs: number; offeredAtMs: number }>();
  readonly #alarm: Alarm;
  #periodAtMs = Number.NEGATIVE_INFINITY;
  #dropped = 0;
  #floodedUntilMs = Number.NEGATIVE_INFINITY;
  /** The same of what muting does not stop. */
  #unmuted = 0;
  #unmutedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(open: OpenQuietPort, time: TransportTime) {
    this.#open = open;
    this.#alarm = new Alarm(time, () => this.#closeUnused(time.nowMs()));
  }

  /**
   * A datagram was dropped that had no business here; whether they come in a flood just now. `isBrief`: such a flood is
   * over in a moment, since its senders are muted otherwise.
   */
  onDropped(nowMs: number, isBrief = false): boolean {
    if (nowMs - this.#periodAtMs >= flood.periodMs) {
      this.#periodAtMs = nowMs;
      this.#dropped = 0;
      this.#unmuted = 0;
    }
    if (!isBrief && ++this.#unmuted >= flood.datagrams) this.#unmutedUntilMs = nowMs + flood.unmutedLastsMs;
    if (++this.#dropped < flood.datagrams) return false;
    this.#floodedUntilMs = nowMs + flood.lastsMs;
    return true;
  }

  /** Whether there is a flood, or was one a moment ago. */
  areNeeded(nowMs: number): boolean {
    return nowMs <= this.#floodedUntilMs;
  }

  /** Whether clients need them. Each costs a call of its own; the common port hands over all that waits in one. */
  areForAll(nowMs: number): boolean {
    return nowMs <= this.#unmutedUntilMs;
  }

  /** `peer` gets a quiet port if there is a flood, which `sign`, an empty datagram, shows it; whether it was shown. */
  offer(
    { endPoint, address, port }: { readonly endPoint: EndPoint; readonly address: string; readonly port: number },
    nowMs: number,
    sign: () => Buffer,
  ): boolean {
    if (!this.areNeeded(nowMs)) return false;
    let own = this.#quietPorts.get(endPoint);
    if (own === undefined) {
      if (this.#quietPorts.size >= quietPortsMax) return false;
      own = { port: this.#open(address, port), shownAtMs: Number.NEGATIVE_INFINITY, offeredAtMs: nowMs };
      if (this.#quietPorts.size === 0) this.#alarm.set(nowMs + unusedMs);
      this.#quietPorts.set(endPoint, own);
    }
    own.offeredAtMs = nowMs;
    if (nowMs - own.shownAtMs >= showMs && own.port.send(sign())) own.shownAtMs = nowMs;
    return nowMs - own.shownAtMs < showMs;
  }

  /** Closes all. */
  clear(): void {
    this.#alarm.clear();
    for (const { port } of this.#quietPorts.values()) port.close();
    this.#quietPorts.clear();
  }

  /** During a flood too, or clients that have left would keep all there are. */
  #closeUnused(nowMs: number): void {
    for (const [endPoint, { port, offeredAtMs }] of this.#quietPorts) {
      if (nowMs - offeredAtMs < unusedMs) continue;
      port.close();
      this.#quietPorts.delete(endPoint);
    }
    if (this.#quietPorts.size > 0) this.#alarm.set(nowMs + showMs);
  }
}
