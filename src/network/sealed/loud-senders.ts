/**
 * Who floods a node is muted: the system drops what it sends to the common port (docs/adr/0016-keys.md). The node
 * listens to everybody for a moment, mutes the loud for about a second, and listens again. Muted is who was loud
 * twice, so not for one burst under keys that a restart lost.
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
/** Such moments in a row after which a quiet sender is forgotten: a flood comes in bursts, and one may fall between. */
const quietMax = 3;
/** The system compares each datagram with all who are muted. */
export const mutedMax = 128;
const countedMax = 4_096;

/** Is told all who may be muted from then on, and says who of them is. */
type Mute = (senders: readonly EndPoint[]) => readonly EndPoint[];

/** What is remembered of a sender that was loud. */
interface Loudness {
  readonly isRepeated: boolean;
  /** Moments since it last was. */
  readonly quiet: number;
}

/** Counts the datagrams of a flood by their senders. */
export class LoudSenders {
  readonly #time: TransportTime;
  readonly #random: (bytes: number) => Buffer;
  readonly #mute: Mute;
  readonly #alarm: Alarm;
  readonly #counts = new Map<EndPoint, number>();
  /** The latest first, and of one moment the loudest. */
  #loud: ReadonlyMap<EndPoint, Loudness> = new Map();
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
    const loud = new Map(loudestFirst.map(([source]) => [source, { isRepeated: this.#loud.has(source), quiet: 0 }]));
    for (const [source, { isRepeated, quiet }] of this.#loud)
      if (!loud.has(source) && quiet + 1 < quietMax && loud.size < countedMax)
        loud.set(source, { isRepeated, quiet: quiet + 1 });
    this.#loud = loud;
    this.#phase = loud.size === 0 ? 'idle' : 'muting';
    this.#muted = new Set();
    if (loud.size === 0) return;
    const repeated = [...loud].flatMap(([source, { isRepeated }]) => (isRepeated ? [source] : []));
    this.#muted = new Set(this.#mute(repeated.slice(0, mutedMax)));
    this.#mutedAtMs = this.#time.nowMs();
    const drawnMs = this.#random(2).readUInt16BE() % (muteMs.most - muteMs.least);
    this.#alarm.set(this.#time.nowMs() + muteMs.least + drawnMs);
  }
}
