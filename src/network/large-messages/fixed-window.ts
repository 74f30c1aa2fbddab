/** The congestion window of the releases up to 0.4.0 (after RFC 5681). Their saved simulator runs depend on it. */
import type { CongestionWindow, WindowSizes } from './congestion-window.js';

/** A window of at most one burst, without pacing. */
export class FixedWindow implements CongestionWindow {
  bytes: number;
  readonly roundTripMs = 0;
  readonly pacedUntilMs = -Infinity;
  readonly #sizes: WindowSizes;
  #thresholdBytes: number;
  #halvedMs = -Infinity;

  constructor(sizes: WindowSizes) {
    this.#sizes = sizes;
    this.bytes = sizes.first;
    this.#thresholdBytes = sizes.burst;
  }

  onSent(): void {}

  onRoundTrip(): void {}

  onArrived(bytes: number): void {
    const growth = this.bytes >= this.#thresholdBytes ? (bytes * this.#sizes.datagram) / this.bytes : bytes;
    this.bytes = Math.min(this.bytes + growth, this.#sizes.burst);
  }

  onLost(sentMs: number, nowMs: number): void {
    if (sentMs > this.#halvedMs) this.onSilence(nowMs);
  }

  onSilence(nowMs: number): void {
    this.#halvedMs = nowMs;
    this.bytes = Math.max(this.bytes / 2, this.#sizes.min);
    this.#thresholdBytes = this.bytes;
  }
}
