/** The clocks of one behavior. They keep the system's bound on drift, unless the caller makes one jump. */

import type { Random } from '../../platform/random.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Instant } from '../counterexamples/schedule.js';
import { boundedRate, type ClockBound } from '../simulator/clock-bound.js';
import { shuffled } from './plan.js';

interface Clock {
  readingMs: number;
  readonly rate: number;
}

/** Makes up for rounding errors, which could leave a clock just short of its timer. */
const marginMs = 1e-3;

/** A later timer stands for "never". Clock readings near the largest integer would overflow in a correct protocol. */
export const waitMsMax = 2 ** 32;

export class Clocks {
  readonly #clocks: ReadonlyMap<EndPoint, Clock>;
  #realMs = 0;

  constructor(hosts: readonly EndPoint[], bound: ClockBound | undefined, random: Random) {
    const offsetMsMax = random.pick([0, 10_000]);
    // A safety margin that is too small fails only at the slowest and the fastest rate.
    const [slowest, fastest] = bound ? shuffled(random, hosts) : [];
    const wanted = (host: EndPoint): number =>
      host !== slowest && (host === fastest || random.chance(0.5)) ? Infinity : 0;
    const rate = (host: EndPoint): number => (bound ? boundedRate(wanted(host), bound) : 1);
    this.#clocks = new Map(hosts.map((host) => [host, { readingMs: random.int(0, offsetMsMax), rate: rate(host) }]));
  }

  get realMs(): number {
    return this.#realMs;
  }

  get instant(): Instant {
    return {
      realMs: this.#realMs,
      clocksMs: Object.fromEntries([...this.#clocks.keys()].map((node) => [node, this.read(node)])),
    };
  }

  read(node: EndPoint): number {
    return Math.floor(this.#of(node).readingMs);
  }

  /** The real time until the clock of `node` reads `dueMs`. */
  msUntil(node: EndPoint, dueMs: number): number {
    const { readingMs, rate } = this.#of(node);
    return Math.max(0, (Math.ceil(dueMs) + marginMs - readingMs) / rate);
  }

  /** Lets real time pass. */
  advance(ms: number): void {
    this.#realMs += ms;
    for (const clock of this.#clocks.values()) clock.readingMs += ms * clock.rate;
  }

  jump(node: EndPoint, ms: number): void {
    this.#of(node).readingMs += ms;
  }

  #of(node: EndPoint): Clock {
    return this.#clocks.get(node) as Clock;
  }
}
