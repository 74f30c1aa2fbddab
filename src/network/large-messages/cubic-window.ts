/** A congestion window that follows the link: CUBIC (RFC 9438), with pacing (RFC 9002, section 7.7). */
import type { WindowSizes } from './congestion-window.js';
import type { Sent } from './flight.js';

/** The window may hold one burst for each `burstMs` of the round trip. A shorter link needs no pacing. */
const burstMs = 5;
const burstsMax = 25;

/** CUBIC's constants beta and C. */
const decrease = 0.7;
const steepness = 0.4;
/** The least growth per round trip, in datagrams. It matches the bytes that TCP adds with its larger segments. */
const growthMin = 2 / 3;

/** Routes change, so the shortest round trip is that of the last one or two periods of this length. */
const roundTripPeriodMs = 10_000;

/** The window to one destination. */
export class CubicWindow {
  bytes: number;
  roundTripMs = 0;
  pacedUntilMs = -Infinity;
  readonly #sizes: WindowSizes;
  readonly #isVerified: () => boolean;
  #period: { readonly endMs: number; readonly burstsMax: number; shortestMs: number } | undefined;
  /** When the first round trip was measured. */
  #measuredMs = Infinity;
  /** The slow-start threshold. */
  #thresholdBytes = Infinity;
  /** The time of the last decrease, and the window before it. */
  #lossMs = -Infinity;
  #lossBytes = 0;
  /** The most bytes in flight since then. */
  #usedBytes = 0;

  /** Acks from an address that is not verified may be forged, so its window stays within one burst. */
  constructor(sizes: WindowSizes, isVerified: () => boolean) {
    this.#sizes = sizes;
    this.#isVerified = isVerified;
    this.bytes = sizes.first;
  }

  onSent({ atMs, bytes }: Pick<Sent, 'atMs' | 'bytes'>, inFlightBytes: number, wasPaced: boolean): void {
    this.#usedBytes = Math.max(this.#usedBytes, inFlightBytes);
    if (this.roundTripMs <= burstMs) return;
    const bytesPerMs = ((this.#isInSlowStart ? 2 : 1.25) * this.bytes) / this.roundTripMs;
    // A busy process gets its timers late. It may make up for that, or its load would limit the rate.
    const creditBytes = wasPaced ? this.#sizes.burst : Math.max(this.#sizes.min, (bytesPerMs * burstMs) / 2);
    this.pacedUntilMs = Math.max(this.pacedUntilMs, atMs - creditBytes / bytesPerMs) + bytes / bytesPerMs;
  }

  onRoundTrip(tripMs: number, nowMs: number): void {
    if (this.#period === undefined || nowMs >= this.#period.endMs) {
      this.#measuredMs = Math.min(this.#measuredMs, nowMs);
      this.roundTripMs = this.#period?.shortestMs ?? tripMs;
      const endMs = nowMs + roundTripPeriodMs;
      this.#period = { endMs, burstsMax: this.#isVerified() ? burstsMax : 1, shortestMs: tripMs };
    }
    this.#period.shortestMs = Math.min(this.#period.shortestMs, tripMs);
    this.roundTripMs = Math.min(this.roundTripMs, tripMs);
  }

  onArrived(bytes: number, sentMs: number, nowMs: number): void {
    const { burst } = this.#sizes;
    // A window that is not in use says nothing about the link (RFC 7661).
    if (sentMs > this.#lossMs && this.bytes < Math.max(burst, 2 * this.#usedBytes))
      this.bytes += this.#isInSlowStart ? bytes : (bytes * this.#growthPerTrip(nowMs)) / this.bytes;
    const bursts = Math.min(Math.max(1, this.roundTripMs / burstMs), this.#period?.burstsMax ?? 1);
    this.bytes = Math.min(this.bytes, burst * bursts);
  }

  onLost(sentMs: number, nowMs: number): void {
    if (sentMs <= this.#lossMs) return;
    // In slow start, the window has doubled since the lost chunk left.
    const factor = this.#isInSlowStart ? 0.5 : decrease;
    this.#lossMs = nowMs;
    this.#lossBytes = this.bytes;
    this.#usedBytes = 0;
    this.bytes = Math.max(this.bytes * factor, this.#sizes.min);
    // The first window leaves unpaced, and overflows a short queue long before the link is full.
    if (sentMs >= this.#measuredMs) this.#thresholdBytes = this.bytes;
  }

  /** Keeps the threshold, because the peer may only be busy or down. Before the first ack, it may just be far away. */
  onSilence(): void {
    if (this.#period !== undefined) this.bytes = Math.max(this.bytes / 2, this.#sizes.min);
  }

  get #isInSlowStart(): boolean {
    return this.bytes < this.#thresholdBytes;
  }

  #growthPerTrip(nowMs: number): number {
    const { datagram } = this.#sizes;
    const plateauSeconds = Math.cbrt((this.#lossBytes - this.#thresholdBytes) / datagram / steepness);
    const goal = this.#lossBytes + steepness * ((nowMs - this.#lossMs) / 1000 - plateauSeconds) ** 3 * datagram;
    return Math.max(growthMin * datagram, Math.min(goal - this.bytes, this.bytes / 2));
  }
}
