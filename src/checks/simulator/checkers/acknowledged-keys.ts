/**
 * Checks the TTL probe's replies against simulated real time: no key may expire before its TTL has passed, and a
 * restore must keep it (docs/nodes.md).
 */
import { type Check, holds, violated } from '../../../spec/check.js';

/** Hosts read their clocks in whole milliseconds, and each failover and each move of a key rounds once more. */
export const roundingMsMax = 20;

/** A key that a client has seen. */
export interface LiveKey {
  readonly key: string;
  /** It must not expire before this simulated time. */
  readonly untilMs: number;
}

interface Shortfall {
  readonly key: string;
  readonly atMs: number;
  readonly earlyMs: number;
}

/** Each reply implies an earliest expiry time. Later replies are checked against the latest such time. */
export class AcknowledgedKeys {
  readonly #untilMs = new Map<string, number>();
  /**
   * The time since which TTLs are guaranteed not to end early, or `Infinity` while they are not. Before protocol
   * version 3, a failover can shorten TTLs.
   */
  #exactSinceMs = Infinity;
  #worst: Shortfall | undefined;
  /** How many replies were compared with an earlier one. */
  comparisons = 0;

  /** Sets whether TTLs are guaranteed not to end early from now on. */
  setExact(isExact: boolean, nowMs: number): void {
    if (!isExact) this.#untilMs.clear();
    this.#exactSinceMs = isExact ? Math.min(this.#exactSinceMs, nowMs) : Infinity;
  }

  /**
   * Records that a request sent at `askedMs` found `key` with a remaining TTL of `leftMs`, or absent if that is null.
   */
  saw(key: string, leftMs: number | null, askedMs: number, nowMs: number): void {
    const untilMs = this.#untilMs.get(key);
    if (untilMs !== undefined) {
      const earlyMs = untilMs - nowMs - (leftMs ?? 0);
      if (earlyMs > (this.#worst?.earlyMs ?? 0)) this.#worst = { key, atMs: nowMs, earlyMs };
      this.comparisons++;
    }
    if (leftMs === null) this.#untilMs.delete(key);
    else if (askedMs >= this.#exactSinceMs) this.#untilMs.set(key, Math.max(untilMs ?? 0, askedMs + leftMs));
  }

  get isExact(): boolean {
    return this.#exactSinceMs < Infinity;
  }

  get live(): readonly LiveKey[] {
    return [...this.#untilMs].map(([key, untilMs]) => ({ key, untilMs }));
  }

  /** Whether no key lost more of its TTL than `toleranceMs`. */
  judge(toleranceMs: number): Check {
    if (this.#worst === undefined || this.#worst.earlyMs <= toleranceMs) return holds;
    const rule = 'no key expires before its TTL has passed in real time, apart from what fast clocks gain';
    return violated('TTL_WRONG', rule, { ...this.#worst, toleranceMs });
  }
}
