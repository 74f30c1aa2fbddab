/** The clocks of one behavior. They keep the system's bound on drift, unless the caller makes one jump. */
import type { EndPoint } from '../../spec/endpoint.js';
import { boundedRate, type ClockBound } from '../simulator/clock-bound.js';
import type { Random } from '../simulator/random.js';

interface Clock {
  readingMs: number;
  readonly rate: number;
}

/** Makes up for rounding errors, which could leave a clock just short of its timer. */
const marginMs = 1e-3;

export class Clocks {
  readonly #clocks: ReadonlyMap<EndPoint, Clock>;

  constructor(hosts: readonly EndPoint[], bound: ClockBound | undefined, random: Random) {
    const offsetMsMax = random.pick([0, 10_000]);
    // A safety margin that is too small fails only at the slowest and the fastest rate.
    const rate = (): number => (bound ? boundedRate(random.pick([0, Infinity]), bound) : 1);
    this.#clocks = new Map(hosts.map((host) => [host, { readingMs: random.int(0, offsetMsMax), rate: rate() }]));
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
    for (const clock of this.#clocks.values()) clock.readingMs += ms * clock.rate;
  }

  jump(node: EndPoint, ms: number): void {
    this.#of(node).readingMs += ms;
  }

  #of(node: EndPoint): Clock {
    return this.#clocks.get(node) as Clock;
  }
}
