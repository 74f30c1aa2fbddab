/**
 * Who floods a node is muted: the system drops what it sends to the common port (docs/adr/0016-keys.md). The node
 * listens to everybody for a moment, mutes the loud for about a second, and listens again. Muted is who was loud
 * twice in a row, so not for one burst under keys that a restart lost.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { Alarm, type TransportTime } from '../transport-time.js';

const listenMs = 20;
/** Drawn, or a few bursts at the right moments would keep somebody else muted. */
const muteMs = { least: 500, most: 1_500 } as const;
/** What came while everybody was heard has been read by then. */
const backlogMs = 100;
/** Dropped datagrams of one sender in one such moment. */
const loudMin = 8;
/**
 * A sender gains a point in each moment in which it is loud, and loses one in each other. So a long flood stays muted
 * through two moments that fall between its bursts.
 */
const points = { muted: 2, most: 4 } as const;
/** The system compares each datagram with all who are muted. */
export const mutedMax = 128;
const countedMax = 4_096;

/** Is told all who may be muted from then on, and says who of them is. */
type Mute = (senders: readonly EndPoint[]) => readonly EndPoint[];

/** Counts the datagrams of a flood by their senders. */
export class LoudSenders {
  readonly #time: TransportTime;
  readonly #random: (bytes: number) => Buffer;
  readonly #mute: Mute;
  readonly #alarm: Alarm;
  readonly #counts = new Map<EndPoint, number>();
  /** Points by sender; the latest first, and of one moment the loudest. */
  #loud: ReadonlyMap<EndPoint, number> = new Map();
  #phase: 'idle' | 'listening' | 'muting' = 'idle';
  #muted: ReadonlySet<EndPoint> = new Set();
  #mutedAtMs = 0;

  constructor(time: TransportTime, random: (bytes: number) => Buffer, mute: Mute) {
    this.#time = time;
    this.#random = random;
    this.#mute = mute;
    this.#alarm = new Alarm(time, () => (this.#phase === 'listening' ? this.#muteLoud() : this.#listen()));
  }

  /** There is a flood: senders are counted, until nobody is loud. */
  begin(): void {
    if (this.#phase === 'idle') this.#listen();
  }

  /** Whether `source` is one of the muted, who are heard for a moment just now. */
  isHeardBriefly(source: EndPoint, nowMs: number): boolean {
    return this.#muted.has(source) && (this.#phase === 'listening' || nowMs - this.#mutedAtMs < backlogMs);
  }

  /** A datagram was dropped that had no business here. */
  onDropped(source: EndPoint): void {
    if (this.#phase !== 'listening') return;
    const count = this.#counts.get(source) ?? 0;
    if (count > 0 || this.#counts.size < countedMax) this.#counts.set(source, count + 1);
  }

  /** Cancels its timer; everybody is heard. */
  clear(): void {
    this.#alarm.clear();
    if (this.#phase === 'muting') this.#mute([]);
    this.#phase = 'idle';
  }

  #listen(): void {
    this.clear();
    this.#phase = 'listening';
    this.#counts.clear();
    this.#alarm.set(this.#time.nowMs() + listenMs);
  }

  #muteLoud(): void {
    const loudestFirst = [...this.#counts].filter(([, count]) => count >= loudMin).sort(([, a], [, b]) => b - a);
    const loud = new Map<EndPoint, number>();
    for (const [source] of loudestFirst) loud.set(source, Math.min(points.most, (this.#loud.get(source) ?? 0) + 1));
    for (const [source, had] of this.#loud)
      if (had > 1 && !loud.has(source) && loud.size < countedMax) loud.set(source, had - 1);
    this.#loud = loud;
    this.#phase = loud.size === 0 ? 'idle' : 'muting';
    this.#muted = new Set();
    if (loud.size === 0) return;
    const repeated = [...loud].flatMap(([source, has]) => (has >= points.muted ? [source] : []));
    this.#muted = new Set(this.#mute(repeated.slice(0, mutedMax)));
    this.#mutedAtMs = this.#time.nowMs();
    const drawnMs = this.#random(2).readUInt16BE() % (muteMs.most - muteMs.least);
    this.#alarm.set(this.#time.nowMs() + muteMs.least + drawnMs);
  }
}
