/** Lets the evaluator, the host and the judge of one node apply each patch once, and keep one copy of the result. */
import type { CallLimiter } from '../../refinement/call-limiter.js';
import type { Contents } from './contents.js';
import type { Stamp } from './link.js';

/** A shorter patch is applied long before a peer could miss this node. */
const quickPatchBytesMax = 64 * 1024;

export class SharedContents {
  /** By link, in ascending order. */
  readonly #known = new Map<number, Contents>();
  #owner = 0;
  #limiter: Pick<CallLimiter, 'whileBusy'> | undefined;

  /** Only a running node shares, because it calls `release`. A replay or a simulation applies every patch. */
  start(limiter: Pick<CallLimiter, 'whileBusy'>): void {
    this.#limiter = limiter;
  }

  stop(): void {
    this.#limiter = undefined;
    this.#known.clear();
  }

  /** The contents after the effect with this stamp. `compute` applies its patch. */
  after({ owner, link }: Stamp, patchBytes: number, compute: () => Contents): Contents {
    const limiter = this.#limiter;
    if (limiter === undefined) return compute();
    if (owner !== this.#owner) this.#known.clear();
    this.#owner = owner;
    return this.#known.getOrInsertComputed(link, () =>
      patchBytes > quickPatchBytesMax ? limiter.whileBusy(compute) : compute(),
    );
  }

  /** Drops what no later step needs, now that the replica's store has this stamp. */
  release({ owner, link }: Stamp): void {
    for (const known of this.#known.keys()) {
      if (owner === this.#owner && known >= link) return;
      this.#known.delete(known);
    }
  }
}
