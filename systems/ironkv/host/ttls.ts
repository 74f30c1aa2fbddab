/** The keys that do not live for ever, and their removal (README.md, "Commands", "bury"). */
import { add } from '../../../src/spec/nat.js';
import type { Sizes } from '../shared/sizes.js';
import type { KeyVersions } from './key-versions.js';
import type { OrderedTable } from './ordered-table.js';
import type { StepScope } from './step-scope.js';

/** When keys end, by the host's clock. */
export class Ttls {
  /** In milliseconds of the host's time, by key text. */
  readonly ends = new Map<string, number>();
  readonly #table: OrderedTable;
  readonly #versions: KeyVersions;
  readonly #scope: StepScope;
  readonly #lookedAtMax: number;
  /** Goes round all of them, whatever comes and goes meanwhile. */
  #round = this.ends.entries();

  constructor(table: OrderedTable, versions: KeyVersions, scope: StepScope, { lookedAtMax }: Sizes) {
    this.#lookedAtMax = lookedAtMax;
    this.#table = table;
    this.#versions = versions;
    this.#scope = scope;
  }

  /** What is left of the key's TTL; null: no end. */
  leftMs(key: string): number | null {
    const endsAtMs = this.ends.get(key);
    return endsAtMs === undefined ? null : Math.max(0, endsAtMs - this.#scope.now);
  }

  /** From now on the key lives so long; null: for ever. */
  give(key: string, ttlMs: number | null): void {
    if (ttlMs !== null) this.ends.set(key, add(this.#scope.now, ttlMs));
    else if (this.ends.size === 0 || !this.ends.delete(key)) return;
    this.#scope.touchAt('ends', key);
  }

  /** Removes a key with its value and its version. */
  remove(key: string): void {
    if (this.#table.delete(key)) this.#scope.touchAt('table', key);
    this.give(key, null);
    this.#versions.changed(key);
  }

  /** Removes the key if it has ended. */
  settle(key: string): void {
    if (this.ends.size > 0 && this.isOver(key)) this.remove(key);
  }

  isOver(key: string): boolean {
    return (this.ends.get(key) ?? Number.POSITIVE_INFINITY) <= this.#scope.now;
  }

  /**
   * Action for a few keys, others in each step: those that ended are removed, so that what nobody asks for any more
   * does not stay.
   */
  bury(): void {
    for (let n = Math.min(this.#lookedAtMax, this.ends.size); n > 0; n--) {
      let next = this.#round.next();
      if (next.done === true) {
        this.#round = this.ends.entries();
        next = this.#round.next();
        if (next.done === true) return;
      }
      const [key] = next.value;
      if (!this.isOver(key)) continue;
      this.#scope.record({ action: 'bury', witness: key });
      this.remove(key);
    }
  }
}
