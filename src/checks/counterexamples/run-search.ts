/**
 * Shrinks whole-run counterexamples, such as liveness violations. It reduces the run's options, so each attempt is an
 * ordinary, fully checked run.
 */
import { type AnyFaultName, selectedFaults, selectFaults } from '../simulator/faults/faults.js';
import type { Found, RunOptions } from '../simulator/run-result.js';

/** Runs a seed, and returns its violation, if any. */
export type FindIn = (options: RunOptions) => Promise<Found | undefined>;

/** The sizes that the original run used. */
export interface DrawnSizes {
  readonly nodes: number;
  readonly clients: number;
  /** Whether the system has clusters of this size; by default, from two nodes on. */
  readonly allowsNodes?: (count: number) => boolean;
}

/** The result of shrinking a run. */
export interface SmallerRun {
  readonly run: RunOptions;
  readonly attempts: number;
  /** Whether the search ran out of candidates, rather than out of time. */
  readonly minimal: boolean;
}

/** The limits to try for each client's requests before the faults heal. */
const requestsTried = [0, 1, 2, 4, 8];

/** Tries the smallest candidates first: a passing run ends quickly, while a stalled run lasts until its deadline. */
class RunSearch {
  readonly #find: FindIn;
  readonly #found: Found;
  readonly #more: () => boolean;
  #best: RunOptions;
  #attempts = 0;
  #spent = false;

  constructor(find: FindIn, start: RunOptions, found: Found, more: () => boolean) {
    this.#find = find;
    this.#best = start;
    this.#found = found;
    this.#more = more;
  }

  async go({ nodes, clients, allowsNodes = () => true }: DrawnSizes): Promise<SmallerRun> {
    for (let before: RunOptions | undefined; before !== this.#best && !this.#spent;) {
      before = this.#best;
      await this.#fewerMutations();
      await this.#fewerSteps();
      await this.#fewerFaults();
      await this.#fewer('nodes', upTo(2, this.#best.nodes ?? nodes).filter(allowsNodes));
      await this.#fewer('clients', upTo(1, this.#best.clients ?? clients));
      if (clients > 0)
        await this.#fewer(
          'requests',
          requestsTried.filter((r) => r < (this.#best.requests ?? Infinity)),
        );
    }
    return { run: this.#best, attempts: this.#attempts, minimal: !this.#spent };
  }

  async #try(options: RunOptions): Promise<boolean> {
    this.#spent ||= !this.#more();
    if (this.#spent) return false;
    this.#attempts++;
    const again = await this.#find(options);
    if (again === undefined || again.code !== this.#found.code || again.rule !== this.#found.rule) return false;
    this.#best = options;
    return true;
  }

  /** Tries only prefixes, because omitting an earlier mutation changes the steps to which the later ones refer. */
  async #fewerMutations(): Promise<void> {
    const { mutations = [] } = this.#best;
    for (const count of upTo(0, mutations.length))
      if (await this.#try({ ...this.#best, mutations: mutations.slice(0, count) })) return;
  }

  /** Tries 0, 1, 2, 4, ... steps until the violation recurs, then bisects. */
  async #fewerSteps(): Promise<void> {
    const most = this.#best.steps;
    let low = -1;
    for (let steps = 0; steps < most; steps = Math.max(1, 2 * steps)) {
      if (await this.#try({ ...this.#best, steps })) break;
      low = steps;
    }
    while (this.#best.steps - low > 1 && !this.#spent) {
      const steps = Math.floor((low + this.#best.steps) / 2);
      if (!(await this.#try({ ...this.#best, steps }))) low = steps;
    }
  }

  /** Tries no faults, then each fault alone, then removing one at a time. */
  async #fewerFaults(): Promise<void> {
    const faults = selectedFaults(this.#best);
    const tryWith = (names: readonly AnyFaultName[]): Promise<boolean> =>
      this.#try({ ...this.#best, reboots: undefined, ...selectFaults(names) });
    // With no faults left, the attempt without faults would repeat the best run and count as progress, so the search
    // would loop until its time limit.
    if (faults.length === 0) return;
    for (const alone of faults.length > 1 ? [[], ...faults.map((fault) => [fault])] : [[]])
      if (await tryWith(alone)) return;
    for (const fault of faults) await tryWith(selectedFaults(this.#best).filter((f) => f !== fault));
  }

  async #fewer(what: 'nodes' | 'clients' | 'requests', counts: readonly number[]): Promise<void> {
    for (const count of counts) if (await this.#try({ ...this.#best, [what]: count })) return;
  }
}

/** From `least` to below `most`. */
const upTo = (least: number, most: number): readonly number[] =>
  Array.from({ length: Math.max(0, most - least) }, (_, i) => least + i);

/**
 * Reduces the mutations, steps before healing, faults, hosts, clients and requests, as long as the same rule is
 * violated and `more()` returns true.
 */
export const smallerRun = (
  find: FindIn,
  start: RunOptions,
  found: Found,
  drawn: DrawnSizes,
  more: () => boolean,
): Promise<SmallerRun> => new RunSearch(find, start, found, more).go(drawn);
