/**
 * Mutes flooding senders, by having the kernel drop their datagrams to the main port (docs/adr/0016-keys.md). The node
 * samples unfiltered traffic briefly, mutes the "loud" senders of many rejected datagrams for about a second, and
 * repeats. Muting takes two loud samples in a row, because a legitimate peer also causes one burst of rejections after
 * this node restarts and loses its session keys.
 *
 * All other senders count together as the "crowd". If the crowd is loud, the kernel admits only marked datagrams
 * (./marks.ts), those of known members and administrators, and as many handshake requests (hellos) as the node can
 * answer.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { Alarm, type TransportTime } from '../transport-time.js';
import { cookiesASecond } from './hello-gate.js';

const listenMs = 20;
/** The duration is random, or a few well-timed forged bursts could keep a victim muted. */
const muteMs = { least: 500, most: 1_500 } as const;
/** The time needed to drain the datagrams that arrived during a sample. */
const backlogMs = 100;
/** A sender is loud if this many of its datagrams are dropped in a sample. */
const loudMin = 8;
/** The threshold for the crowd, equal to 1,000 per second. */
const crowdLoudMin = 20;
/**
 * A sender gains a point for each loud sample, and loses one for each quiet sample. A long flood therefore stays muted
 * even if two samples fall between its bursts.
 */
const points = { muted: 2, most: 4 } as const;
/** The maximum number of muted senders. The kernel compares each datagram with every one of them. */
export const mutedMax = 128;
const countedMax = 4_096;

/**
 * Replaces the filter, given the candidates for muting, and returns those that it muted. With `helloShare`, the filter
 * also requires marks, and admits that share of unmarked hellos.
 */
type Mute = (senders: readonly EndPoint[], helloShare?: number) => readonly EndPoint[];

/** Counts datagrams in total, and per sender for the first `countedMax` senders. */
class Tally {
  readonly bySender = new Map<EndPoint, number>();
  #all = 0;

  add(source: EndPoint): void {
    this.#all++;
    const count = this.bySender.get(source) ?? 0;
    if (count > 0 || this.bySender.size < countedMax) this.bySender.set(source, count + 1);
  }

  /** The number of datagrams that did not come from `senders`. */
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
  /** The drops in the latest sample. */
  #dropped = new Tally();
  /**
   * The unmarked hellos that were dropped since the previous sample ended. They are counted between samples too,
   * because a sample may miss a burst. During that time, the filter let only the fraction `#helloShare` through.
   */
  #hellos = new Tally();
  #helloShare = 1;
  #listenedAtMs = 0;
  #crowdPoints = 0;
  /** Points by sender, most recently loud first, and loudest first within a sample. */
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

  /** Starts sampling when a flood is detected. It continues until no sender has points left. */
  begin(): void {
    if (this.#phase !== 'idle') return;
    this.#mutedAtMs = this.#time.nowMs();
    this.#listen();
  }

  /** Whether `source` is normally filtered, and gets through only because of the current sample. */
  isHeardBriefly(source: EndPoint, nowMs: number): boolean {
    const isHeldBack = this.#crowdPoints >= points.muted || this.#muted.has(source);
    return isHeldBack && (this.#phase === 'listening' || nowMs - this.#mutedAtMs < backlogMs);
  }

  /** Counts a dropped datagram. `isDrawn` means that it is an unmarked hello, which the filter admits at random. */
  onDropped(source: EndPoint, isDrawn: boolean): void {
    if (this.#phase === 'listening') this.#dropped.add(source);
    if (this.#phase !== 'idle' && isDrawn) this.#hellos.add(source);
  }

  /** Cancels the timer and removes the filter. */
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

  /** The share of hellos to admit so that, at the observed rate, each can get a cookie. */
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
