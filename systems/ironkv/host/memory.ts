/** Decides whether writes and pieces fit into their budget and the memory quota (README.md, "Memory quota"). */
import { Budget, type Charges, positionsByKey, requestBudgetBytes } from '../../../src/key-value/budget.js';
import { numberBytesMax } from '../../../src/key-value/commands.js';
import { roomFor } from '../../../src/key-value/growing.js';
import { entryBytes, type Quota } from '../../../src/key-value/quota.js';
import type { KeyWrite } from '../shared/commands.js';
import type { Delegate } from '../shared/delegate.js';
import type { Cluster } from './cluster.js';
import { type Contents, Executor } from './executor.js';
import { KeyVersions } from './key-versions.js';
import { OrderedTable } from './ordered-table.js';
import { type ScopeIo, StepScope } from './step-scope.js';
import { Ttls } from './ttls.js';
import { ValueStore } from './value-store.js';

// Not simulated: a trial of writes sends and records nothing.
const unobserved: ScopeIo = { send: () => undefined, record: () => undefined, touch: () => undefined };

/** An upper bound on the bytes that a write adds to the quota usage, computed without a table lookup. */
const growthBytesMax = (write: KeyWrite): number => {
  if (write.tag === 'delete' || write.tag === 'expire') return 0;
  if (write.tag === 'increment' || write.tag === 'add') return entryBytes(write.key, { length: numberBytesMax });
  return entryBytes(write.key, write.value) + (write.tag === 'overwrite' ? write.at : 0);
};

const isEdit = ({ tag }: KeyWrite): boolean => tag === 'append' || tag === 'overwrite' || tag === 'increment';

/** The memory quota of one host. */
export class Memory {
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #contents: Contents;
  #limitBytes = Infinity;
  /** The bytes that all trials so far have spent. */
  triedBytes = 0;
  /** How often `allows` has said no; only for monitoring. */
  refusals = 0;

  constructor(cluster: Cluster, scope: StepScope, contents: Contents) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#contents = contents;
  }

  get quota(): Quota | undefined {
    const limitBytes = this.#limitBytes;
    return limitBytes === Infinity ? undefined : { limitBytes, usedBytes: this.#contents.table.usedBytes };
  }

  limitTo(limitBytes: number): void {
    this.#limitBytes = limitBytes;
    this.#scope.hasQuota = true;
  }

  /** Whether the combined effect of `writes` fits the quota. As a side effect, it may remove their expired keys. */
  allows(writes: readonly KeyWrite[]): boolean {
    let bound = 0;
    for (const write of writes) bound += growthBytesMax(write);
    const fits = this.#fits(bound) || this.#fits(this.#try(writes, new Budget(Infinity)));
    if (!fits) this.refusals++;
    return fits;
  }

  /** Whether `writes` would exceed the budget of a request. It has the side effect of `allows`. */
  exceedBudget(writes: readonly KeyWrite[], charges: Charges): boolean {
    const edits = writes.filter(isEdit).length;
    if (edits === 0) return false;
    let longest = this.#contents.table.longest;
    for (const write of writes) longest += growthBytesMax(write);
    if (edits * roomFor(longest) <= requestBudgetBytes) return false;
    const budget = new Budget(requestBudgetBytes, charges);
    this.#try(writes, budget);
    return budget.isExceeded;
  }

  /** Whether the host could take in all of `pieces`. */
  hasRoomFor(pieces: readonly Delegate[]): boolean {
    let bytes = 0;
    for (const { pairs } of pieces) for (const { key, value } of pairs) bytes += entryBytes(key, value);
    return this.#fits(bytes);
  }

  #fits(growthBytes: number): boolean {
    return growthBytes <= 0 || this.#contents.table.usedBytes + growthBytes <= this.#limitBytes;
  }

  /**
   * Tries the writes on a scratch table, because a write cannot be undone. It holds one key at a time, and stops once
   * they exceed `budget`. Returns the growth of the quota usage until then.
   */
  #try(writes: readonly KeyWrite[], budget: Budget): number {
    const { sizes, parameters } = this.#cluster;
    const scope = new StepScope();
    scope.begin(unobserved, 0);
    const table = new OrderedTable(sizes);
    const versions = new KeyVersions(this.#cluster, scope);
    const ttls = new Ttls(table, versions, scope, sizes);
    const executor = new Executor({ table, ttls, versions }, new ValueStore(sizes), parameters.valueBytesMax, scope);
    let growthBytes = 0;
    for (const [key, positions] of positionsByKey(writes)) {
      this.#contents.ttls.settle(key);
      const value = this.#contents.table.get(key);
      if (value !== undefined) {
        table.set(key, value);
        ttls.give(key, this.#contents.ttls.leftMs(key));
      }
      const before = table.usedBytes;
      if (
        !executor.writeAll(
          positions.map((i) => writes[i] as KeyWrite),
          budget,
        )
      )
        break;
      growthBytes += table.usedBytes - before;
      ttls.remove(key);
    }
    this.triedBytes += executor.workBytes;
    return growthBytes;
  }
}
