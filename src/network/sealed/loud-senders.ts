/**
 * Who floods a node is muted: the system drops what it sends to the common port (docs/adr/0016-keys.md). The node
 * listens to everybody for a moment, mutes the loud for a second, and listens again. A sender is muted when it was loud
 * twice in a row, so not for one burst under keys that a restart lost.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { Alarm, type TransportTime } from '../transport-time.js';

const listenMs = 20;
const muteMs = 1_000;
/** Dropped datagrams of one sender in one such moment. */
const loudMin = 8;
/** The system compares each datagram with all who are muted. */
export const mutedMax = 128;
const countedMax = 4_096;

/** Counts the datagrams of a flood by their senders. */
export class LoudSenders {
  readonly #time: TransportTime;
  readonly #mute: (senders: readonly EndPoint[]) => void;
  readonly #alarm: Alarm;
  readonly #counts = new Map<EndPoint, number>();
  #loud: ReadonlySet<EndPoint> = new Set();
  #listensAtMs = Number.NEGATIVE_INFINITY;

  /** `mute` is told all who are muted from then on. */
  constructor(time: TransportTime, mute: (senders: readonly EndPoint[]) => void) {
    this.#time = time;
    this.#mute = mute;
    this.#alarm = new Alarm(time, () => (this.#counts.size > 0 ? this.#muteLoud() : mute([])));
  }

  /** A datagram of a flood was dropped. */
  onDropped(source: EndPoint, nowMs: number): void {
    if (nowMs <= this.#listensAtMs) return;
    if (this.#counts.size === 0) {
      if (nowMs - this.#listensAtMs > muteMs) this.#loud = new Set();
      // The alarm that was to do so may not have rung yet.
      this.#mute([]);
      this.#alarm.set(nowMs + listenMs);
    }
    const count = this.#counts.get(source) ?? 0;
    if (count > 0 || this.#counts.size < countedMax) this.#counts.set(source, count + 1);
  }

  /** Cancels its timer. */
  clear(): void {
    this.#alarm.clear();
  }

  #muteLoud(): void {
    const loudestFirst = [...this.#counts].filter(([, count]) => count >= loudMin).sort(([, a], [, b]) => b - a);
    const loud = loudestFirst.map(([source]) => source);
    this.#mute(loud.filter((source) => this.#loud.has(source)).slice(0, mutedMax));
    this.#loud = new Set(loud);
    this.#counts.clear();
    this.#listensAtMs = this.#time.nowMs() + muteMs;
    this.#alarm.set(this.#listensAtMs);
  }
}
