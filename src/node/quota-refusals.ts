/** Decides whether a store refuses writes at its quota, from the refusals that its replica has counted. */
import type { NodeHealth } from '../refinement/health.js';

/** Thirty seconds on a real node. */
const recentTicks = 300;

/** Hardly any key fits into less. */
const keyBytesMin = 256;

/** A value of 1 MiB can leave this much unused. */
const valueBytesMax = 1.1 * 2 ** 20;

type Memory = NonNullable<NodeHealth['memory']> & { readonly limitBytes: number; readonly usedBytes: number };

/** Follows one store. */
export class QuotaRefusals {
  #ticks = 0;
  #count = 0;
  /** The last refusal, until the store has more room than it had then. */
  #last: { readonly tick: number; readonly freeBytes: number } | undefined;

  tick(): void {
    this.#ticks++;
  }

  /** Whether writes are refused now. */
  observe({ limitBytes, usedBytes, refusals, isRefusing }: Memory): boolean {
    const freeBytes = limitBytes - usedBytes;
    if (isRefusing !== undefined) return isRefusing;
    // The store does not count its refusals, so its size has to stand in.
    if (refusals === undefined) return freeBytes < Math.max(limitBytes / 100, Math.min(limitBytes / 10, valueBytesMax));
    if (refusals > this.#count) this.#last = { tick: this.#ticks, freeBytes };
    else if (freeBytes > (this.#last?.freeBytes ?? Infinity)) this.#last = undefined;
    this.#count = refusals;
    if (this.#last === undefined) return freeBytes < keyBytesMin;
    // A full store stays full after its clients have given up, but one huge write does not fill an empty one.
    return this.#ticks - this.#last.tick < recentTicks || freeBytes < Math.min(limitBytes / 2, valueBytesMax);
  }
}
