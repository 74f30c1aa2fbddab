/**
 * Quiet ports keep authenticated peers connected while the main port is flooded. Each is a socket connected to a single
 * peer, so its datagrams do not queue behind the flood. The node advertises a quiet port by sending an empty encrypted
 * datagram from it.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { Alarm, type TransportTime } from '../transport-time.js';

/** A socket that receives from a single peer. */
export interface QuietPort {
  /** Sends to the peer. Returns `false` if the socket is not open. */
  send(datagram: Buffer): boolean;
  close(): void;
}

/** Opens a quiet port for the peer at `address` and `port`. */
export type OpenQuietPort = (address: string, port: number) => QuietPort;

/** This many drops within one period count as a flood. It is considered over `lastsMs` after the last such period. */
const flood = { datagrams: 100, periodMs: 100, lastsMs: 10_000, unmutedLastsMs: 2_000 } as const;

/** How often a quiet port is advertised. A peer uses it for six intervals, as a flood may drop advertisements. */
const showMs = 1_000;
export const quietMsMax = 6 * showMs;

/** A port that was not offered for this long is closed. The margin allows for a delayed last advertisement. */
const unusedMs = quietMsMax + 2 * showMs;

const quietPortsMax = 1_024;

/** A transport's quiet ports. */
export class QuietPorts {
  readonly #open: OpenQuietPort;
  readonly #quietPorts = new Map<EndPoint, { readonly port: QuietPort; shownAtMs: number; offeredAtMs: number }>();
  readonly #alarm: Alarm;
  #periodAtMs = Number.NEGATIVE_INFINITY;
  #dropped = 0;
  #floodedUntilMs = Number.NEGATIVE_INFINITY;
  /** Like `#dropped`, for the traffic that muting does not stop. */
  #unmuted = 0;
  #unmutedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(open: OpenQuietPort, time: TransportTime) {
    this.#open = open;
    this.#alarm = new Alarm(time, () => this.#closeUnused(time.nowMs()));
  }

  /**
   * Counts a dropped datagram, and returns whether this period has reached the flood threshold. `isBrief` means that
   * the sender is normally muted, and got through only during a sample.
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

  /**
   * Whether clients need quiet ports too, because muting senders has not stopped the flood. Otherwise they stay on the
   * main port, which reads in batches, whereas each quiet port costs a separate system call.
   */
  areForAll(nowMs: number): boolean {
    return nowMs <= this.#unmutedUntilMs;
  }

  /**
   * During a flood, opens a quiet port for a peer and advertises it with the empty datagram from `sign`. Returns
   * whether the port was advertised within the last `showMs`.
   */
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

  /** Closes all quiet ports. */
  clear(): void {
    this.#alarm.clear();
    for (const { port } of this.#quietPorts.values()) port.close();
    this.#quietPorts.clear();
  }

  /** Runs during a flood too, or departed clients would use up all the ports. */
  #closeUnused(nowMs: number): void {
    for (const [endPoint, { port, offeredAtMs }] of this.#quietPorts) {
      if (nowMs - offeredAtMs < unusedMs) continue;
      port.close();
      this.#quietPorts.delete(endPoint);
    }
    if (this.#quietPorts.size > 0) this.#alarm.set(nowMs + showMs);
  }
}
