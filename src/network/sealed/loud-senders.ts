/**
 * Who floods a node is muted: the system drops what it sends to the common port (docs/adr/0016-keys.md). The node
 * listens to everybody for a moment, mutes the loud for about a second, and listens again. Muted is who was loud
 * twice in a row, so not for one burst under keys that a restart lost. All others count as one, the crowd; where that
 * is loud, the system lets only through what is marked (./marks.ts), and as many hellos as can be answered.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { Alarm, type TransportTime } from '../transport-time.js';
import { cookiesASecond } from './hello-gate.js';

const listenMs = 20;
/** Drawn, or a few bursts at the right moments would keep somebody else muted. */
const muteMs = { least: 500, most: 1_500 } as const;
/** What came while everybody was heard has been read by then. */
const backlogMs = 100;
/** Dropped datagrams of one sender in one such moment. */
const loudMin = 8;
/** The same of the crowd: a thousand a second. */
const crowdLoudMin = 20;
/**
 * A sender gains a point in each moment in which it is loud, and loses one in each other. So a long flood stays muted
 * through two moments that fall between its bursts.
 */
const points = { muted: 2, most: 4 } as const;
/** The system compares each datagram with all who are muted. */
export const mutedMax = 128;
const countedMax = 4_096;

/**
 * Is told all who may be muted from then on, and says who of them is. With `helloShare` the crowd is to be sieved, and
 * that share of its hellos heard.
 */
type Mute = (senders: readonly EndPoint[], helloShare?: number) => readonly EndPoint[];

/** Datagrams, in all and of the first senders. */
class Tally {
  readonly bySender = new Map<EndPoint, number>();
  #all = 0;

  add(source: EndPoint): void {
    this.#all++;
    const count = this.bySender.get(source) ?? 0;
    if (count > 0 || this.bySender.size < countedMax) this.bySender.set(source, count + 1);
  }

  /** How many came from others than these. */
  without(senders: readonly EndPoint[]): number {
    return senders.reduce((rest, source) => rest - (this.bySender.get(source) ?? 0), this.#all);
  }
}

/** Counts the datagrams of a flood by their senders. */
export class LoudSenders {
  readonly #time: TransportTime;
  readonly #random: (bytes: number) => Buffer;
  readonly #mute: Mute;
  readonly #alarm: Alarm;
  /** In the last moment. */
  #dropped = new Tally();
  /** Since the moment before it, as one may fall between bursts; and the share of them that was heard meanwhile. */
  #hellos = new Tally();
  #helloShare = 1;
  #listenedAtMs = 0;
  #crowdPoints = 0;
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
    if (this.#phase !== 'idle') return;
    this.#mutedAtMs = this.#time.nowMs();
    this.#listen();
  }

  /** Whether `source` is one of the muted, or of a crowd that is sieved, who are heard for a moment just now. */
  isHeardBriefly(source: EndPoint, nowMs: number): boolean {
    const isHeldBack = this.#crowdPoints >= points.muted || this.#muted.has(source);
    return isHeldBack && (this.#phase === 'listening' || nowMs - this.#mutedAtMs < backlogMs);
  }

  /** A datagram was dropped that had no business here. `isDrawn`: it is a hello that needs luck to pass a sieve. */
  onDropped(source: EndPoint, isDrawn: boolean): void {
    if (this.#phase === 'listening') this.#dropped.add(source);
    if (this.#phase !== 'idle' && isDrawn) this.#hellos.add(source);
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
    this.#dropped = new Tally();
    this.#listenedAtMs = this.#time.nowMs();
    this.#alarm.set(this.#listenedAtMs + listenMs);
  }

  #givePoints(): void {
    const counts = [...this.#dropped.bySender].filter(([, count]) => count >= loudMin);
    const loudestFirst = counts.sort(([, a], [, b]) => b - a).map(([source]) => source);
    const loud = new Map<EndPoint, number>();
    for (const source of loudestFirst) loud.set(source, Math.min(points.most, (this.#loud.get(source) ?? 0) + 1));
    for (const [source, had] of this.#loud)
      if (had > 1 && !loud.has(source) && loud.size < countedMax) loud.set(source, had - 1);
    this.#loud = loud;
    const isCrowdLoud = this.#dropped.without(loudestFirst.slice(0, mutedMax)) >= crowdLoudMin;
    this.#crowdPoints = isCrowdLoud ? Math.min(points.most, this.#crowdPoints + 1) : Math.max(0, this.#crowdPoints - 1);
  }

  /** The share that lets as many hellos through as get a cookie, if they go on as they came. */
  #nextHelloShare(muted: readonly EndPoint[], nowMs: number): number {
    const heardMs = (this.#listenedAtMs - this.#mutedAtMs) * this.#helloShare + nowMs - this.#listenedAtMs;
    const [came, wanted] = [this.#hellos.without(muted), (cookiesASecond * heardMs) / 1000];
    return came > wanted ? wanted / came : 1;
  }

  #muteLoud(): void {
    this.#givePoints();
    const nowMs = this.#time.nowMs();
    const isSieved = this.#crowdPoints >= points.muted;
    const repeated = [...this.#loud]
      .flatMap(([source, has]) => (has >= points.muted ? [source] : []))
      .slice(0, mutedMax);
    this.#helloShare = isSieved ? this.#nextHelloShare(repeated, nowMs) : 1;
    this.#hellos = new Tally();
    this.#phase = this.#loud.size === 0 && this.#crowdPoints === 0 ? 'idle' : 'muting';
    this.#muted = new Set();
    if (this.#phase === 'idle') return;
    this.#muted = new Set(this.#mute(repeated, isSieved ? this.#helloShare : undefined));
    this.#mutedAtMs = nowMs;
    const drawnMs = this.#random(2).readUInt16BE() % (muteMs.most - muteMs.least);
    this.#alarm.set(nowMs + muteMs.least + drawnMs);
  }
}
