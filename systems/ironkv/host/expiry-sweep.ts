/** Lets the leader of a replicated host find expired keys that no client accesses. */

const sweepPeriodMs = 100;

/** The most keys that a sweep inspects and finds, as multiples of `lookedAtMax`. */
const sweepFactors = { inspected: 2048, found: 32 } as const;

/**
 * Cycles through the keys that have a TTL. It only finds the expired ones: the leader proposes their removal in a log
 * entry, so that every member removes the same keys.
 */
export class ExpirySweep {
  readonly #ends: ReadonlyMap<string, number>;
  readonly #lookedAtMax: number;
  #round: Iterator<readonly [string, number]>;
  #nextMs = 0;

  constructor(ends: ReadonlyMap<string, number>, lookedAtMax: number) {
    this.#ends = ends;
    this.#lookedAtMax = lookedAtMax;
    this.#round = ends.entries();
  }

  /** When the next sweep is due. */
  get dueMs(): number {
    return this.#ends.size === 0 ? Infinity : this.#nextMs;
  }

  /** Some keys that have expired at `nowMs`; none if no sweep is due. */
  expired(nowMs: number, pausedMs: number): readonly string[] {
    const found: string[] = [];
    if (nowMs < this.dueMs) return found;
    const foundMax = sweepFactors.found * this.#lookedAtMax;
    const inspected = Math.min(this.#ends.size, sweepFactors.inspected * this.#lookedAtMax);
    for (let n = 0; n < inspected && found.length < foundMax; n++) {
      const [key, endsAtMs] = this.#next();
      if (endsAtMs + pausedMs <= nowMs) found.push(key);
    }
    this.#nextMs = found.length === foundMax ? nowMs : nowMs + sweepPeriodMs;
    return found;
  }

  #next(): readonly [string, number] {
    const next = this.#round.next();
    if (next.done !== true) return next.value;
    this.#round = this.#ends.entries();
    return this.#round.next().value as readonly [string, number];
  }
}
