/**
 * Plans the runs of a coverage-guided campaign. A feature is an action outcome or an abstract state. For each feature,
 * the guide keeps the run that reached it in the fewest steps. A mutated run repeats a kept run up to a rare feature,
 * and makes different random choices from there (after FairFuzz: Lemieux and Sen, ASE 2018).
 */
import { Random } from '../../../platform/random.js';
import type { RunOptions } from '../run-result.js';
import type { Coverage, Features } from './coverage.js';

/** What guidance did in a campaign. */
export interface GuidanceResult {
  /** Distinct outcomes of actions, and distinct abstract states. */
  readonly outcomes: number;
  readonly states: number;
  /** Runs that reached something new. */
  readonly keptRuns: number;
  readonly mutatedRuns: number;
}

/** The first `plainRunsFirst` full runs are plain seeds, and so is every `plainPeriod`-th full run after them. */
const plainRunsFirst = 16;
const plainPeriod = 3;

/**
 * The number of earlier full runs whose results are used to plan full run number `place`. The most recent runs are left
 * out, so that other threads can still be executing them. The lag does not depend on the number of threads, which keeps
 * the campaign deterministic.
 */
const knownBefore = (place: number): number => place - Math.min(Math.max(8, Math.floor(place / 4)), 1024);

/** A mutation needs time to have an effect, so it comes within this share of the steps before the faults heal. */
const mutableShare = 0.6;

const mutationsMax = 8;
const featuresMax = 200_000;

/** The number of features that compete for one mutation. */
const candidates = 32;

/** Separates these choices from those of the run that has the same seed. */
const seedOffset = 2 ** 49;

/** An action outcome or an abstract state that some run has reached. */
interface Feature {
  /** Runs that reached it, plus mutations that started from it. */
  uses: number;
  /** The run that reached it earliest, unless all runs were too late for a mutation. */
  start: { readonly run: RunOptions; readonly at: number } | undefined;
}

/** The plan of one campaign. The options of a run depend only on the campaign's options. */
export class Guide {
  readonly #outcomes = new Map<number, Feature>();
  readonly #states = new Map<number, Feature>();
  /** The features that have a `start`. */
  readonly #mutable: Feature[] = [];
  /** Runs that have ended, and that the plan may not use yet. */
  readonly #ended = new Map<number, { readonly run: RunOptions; readonly coverage: Coverage | undefined }>();
  /** The places of the full runs that were planned. Light runs are not guided. */
  readonly #fullPlaces: number[] = [];
  #learned = 0;
  #keptRuns = 0;
  #mutatedRuns = 0;

  /**
   * The run at `place`, given the plain seed that an unguided campaign has there. `undefined` if an earlier run has to
   * end first. Places must be planned in order, each once.
   */
  plan(place: number, plain: RunOptions): RunOptions | undefined {
    if (plain.tier === 'light' || plain.link !== undefined) return plain;
    const recorded = { ...plain, recordCoverage: true };
    const fullRuns = this.#fullPlaces.length;
    const isPlain = fullRuns < plainRunsFirst || fullRuns % plainPeriod === 0;
    if (!isPlain && !this.#learnBefore(this.#fullPlaces[knownBefore(fullRuns)] as number)) return undefined;
    this.#fullPlaces.push(place);
    if (isPlain) return recorded;
    const start = this.#chooseStart(new Random(seedOffset + plain.seed));
    if (start === undefined) return recorded;
    const { run, at } = start;
    const inherited = (run.mutations ?? []).filter((mutation) => mutation.at < at);
    return { ...run, mutations: [...inherited, { at, seed: plain.seed }] };
  }

  /** The run at `place` has ended. Runs may end in any order. */
  add(place: number, run: RunOptions, coverage: Coverage | undefined): void {
    this.#ended.set(place, { run, coverage });
  }

  /** The result for the first `runs` runs. Nothing may be planned afterwards. */
  result(runs: number): GuidanceResult {
    this.#learnBefore(runs);
    const [outcomes, states] = [this.#outcomes.size, this.#states.size];
    return { outcomes, states, keptRuns: this.#keptRuns, mutatedRuns: this.#mutatedRuns };
  }

  /** Merges the coverage of the runs before `place`, in order. Returns false if one of them has not ended yet. */
  #learnBefore(place: number): boolean {
    for (; this.#learned < place; this.#learned++) {
      const ended = this.#ended.get(this.#learned);
      if (ended === undefined) return false;
      this.#ended.delete(this.#learned);
      const { run, coverage } = ended;
      if (run.mutations !== undefined) this.#mutatedRuns++;
      if (coverage === undefined) continue;
      const known = this.#outcomes.size + this.#states.size;
      const lastAt = Math.min(mutableShare * coverage.faultySteps, run.mutations?.[mutationsMax - 1]?.at ?? Infinity);
      this.#learn(this.#outcomes, coverage.outcomes, run, lastAt);
      this.#learn(this.#states, coverage.states, run, lastAt);
      if (this.#outcomes.size + this.#states.size > known) this.#keptRuns++;
    }
    return true;
  }

  #learn(features: Map<number, Feature>, reached: Features, run: RunOptions, lastAt: number): void {
    for (const [hash, at] of reached) {
      if (!features.has(hash) && features.size < featuresMax) features.set(hash, { uses: 0, start: undefined });
      const feature = features.get(hash);
      if (feature === undefined) continue;
      feature.uses++;
      if (at > lastAt || at >= (feature.start?.at ?? Infinity)) continue;
      if (feature.start === undefined) this.#mutable.push(feature);
      feature.start = { run, at };
    }
  }

  #chooseStart(random: Random): Feature['start'] {
    if (this.#mutable.length === 0) return undefined;
    const drawn = Array.from({ length: candidates }, () => random.pick(this.#mutable));
    const rarest = drawn.reduce((a, b) => (b.uses < a.uses ? b : a));
    rarest.uses++;
    return rarest.start;
  }
}
