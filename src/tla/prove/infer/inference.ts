/** Alternates between the evaluator, which finds most counterexamples to induction, and the prover, which decides. */
import { Random } from '../../../platform/random.js';
import type { TlaProofCounterexample, TlaProofResult } from '../api.js';
import { proveTla } from '../prove.js';
import { Language } from './language/language.js';
import { keyOf } from './language/print.js';
import { ifDefined } from './model/expressions.js';
import { Sample } from './model/sample.js';
import { searchBreadthFirst, walk } from './model/walks.js';
import type { World } from './model/world.js';
import { edited, insertionIn } from './module-text.js';
import { Learner, Stuck, type Transition } from './search/learner.js';
import type { Lemma } from './search/lemma.js';
import type { Limits } from './search/separator.js';
import type { Subject } from './subject.js';

/** The time limit has passed. */
export class OutOfTime extends Error {}

export interface InferenceOptions {
  readonly seed: number;
  /** In the clock of `performance.now`. */
  readonly endMs: number;
  /** Called often. `describe` says what is going on. */
  readonly onProgress: (describe: () => string) => void;
}

/** If no invariant exists within one of these limits, the next is tried. */
const levels: readonly Limits[] = [
  { costMax: 7.5, literalsMax: 4 },
  { costMax: 10.5, literalsMax: 5 },
];

/** Most attempts fail on a lemma that is false or useless, and the prover spends its whole effort on such a lemma. */
const trialEffort = 0.25;

export class Inference {
  /** The small model of the configuration, or the chosen one. */
  readonly world: World;
  readonly #subject: Subject;
  readonly #options: InferenceOptions;
  readonly #language: Language;
  readonly #random: Random;
  /** The worlds in which mutation looks for counterexamples. */
  readonly #worlds: World[];
  readonly #reachable: Sample[] = [];
  readonly #history: Transition[] = [];
  #learner: Learner | undefined;
  #activity = 'exploring a small model';
  #ticks = 0;

  /** Throws a `TlaError` or a `Refusal`. */
  constructor(subject: Subject, options: InferenceOptions) {
    const world = subject.worldOf({ config: subject.config });
    this.world = world;
    this.#subject = subject;
    this.#options = options;
    this.#random = new Random(options.seed);
    this.#language = new Language(subject.claim, (formula) => world.constant(keyOf(formula)));
    this.#worlds = [world];
  }

  get lemmas(): readonly Lemma[] {
    return this.#learner?.lemmas ?? [];
  }

  /** The counterexample to induction that was found last. */
  get latest(): Transition | undefined {
    return this.#learner?.latest;
  }

  /** Resolves to the prover's last result. Rejects with `Violated`, `Stuck` or `OutOfTime`. */
  async run(): Promise<TlaProofResult> {
    const tick = this.#tick;
    this.#reachable.push(
      ...searchBreadthFirst(this.world, { effort: 3_000, tick }).map((state) => new Sample(this.world, state)),
    );
    this.#explore(this.world, 80_000);
    // A lemma may hold only because the model is small, as with one seat or three nodes.
    const larger = ifDefined(() => this.#subject.worldOf({ growth: 1 }));
    if (larger !== undefined && this.#explore(larger, 60_000).length > 0) this.#worlds.push(larger);
    for (const limits of levels)
      try {
        return await this.#runWithin(limits);
      } catch (error) {
        if (!(error instanceof Stuck)) throw error;
        // No invariant may exist because the claim is false in a state that the first walks missed.
        this.#activity = 'looking for a violation';
        for (const world of new Set([...this.#worlds, error.transition.before.world])) this.#explore(world, 300_000);
        searchBreadthFirst(this.world, { effort: 500_000, tick });
        if (limits === levels.at(-1)) throw error;
      }
    throw new Error('there is no level');
  }

  readonly #tick = (): void => {
    if (this.#ticks++ % 16 !== 0) return;
    if (performance.now() > this.#options.endMs) throw new OutOfTime();
    this.#options.onProgress(
      () => `${this.#activity}: ${this.lemmas.length} lemmas, ${this.#history.length} counterexamples to induction`,
    );
  };

  #explore(world: World, effort: number): Sample[] {
    const samples = walk(world, { random: this.#random, effort, tick: this.#tick }).map(
      (state) => new Sample(world, state),
    );
    for (const sample of samples) this.#reachable.push(sample);
    return samples;
  }

  async #runWithin(limits: Limits): Promise<TlaProofResult> {
    const learner = new Learner({
      language: this.#language,
      limits,
      reachable: this.#reachable,
      history: this.#history,
      random: this.#random,
      tick: this.#tick,
    });
    this.#learner = learner;
    for (;;) {
      this.#wander(learner, 500);
      let proof = await this.#prove(trialEffort);
      if (proof.result === 'unknown' && this.#wander(learner, 3_000)) continue;
      if (proof.result === 'unknown') proof = await this.#prove(1);
      if (proof.result === 'proved') return proof;
      const suspects = this.#suspectsIn(proof);
      const before = learner.lemmas;
      if (proof.counterexample !== undefined) this.#learnFrom(learner, proof.counterexample, suspects.length === 0);
      if (learner.lemmas.length !== before.length || learner.lemmas.some((lemma, i) => lemma !== before[i])) continue;
      const suspect = suspects.toSorted((a, b) => a.cost - b.cost).at(-1);
      if (suspect === undefined) return proof;
      learner.ban(suspect);
    }
  }

  /** Returns whether the lemmas have changed. Pruning may drop too much, so it is followed by another search. */
  #wander(learner: Learner, patience: number): boolean {
    const known = this.#history.length;
    this.#activity = 'searching';
    learner.settle();
    for (let isCalm = false; !isCalm; ) {
      learner.prune();
      isCalm = !this.#worlds.map((world, i) => learner.wander(world, i === 0 ? patience : patience / 3)).includes(true);
    }
    return this.#history.length > known;
  }

  async #prove(share: number): Promise<TlaProofResult> {
    const { source, options, wording } = this.#subject;
    const { endMs, onProgress } = this.#options;
    const lines = this.#subject.linesOf(wording.definitionsOf(this.lemmas));
    const proof = await proveTla(source.path, {
      ...options,
      text: edited(source.text, insertionIn(source, lines)),
      invariant: wording.invariantName,
      effort: share * (options.effort ?? 1),
      timeLimitMs: endMs - performance.now(),
      onProgress: (_obligation, done, total) =>
        onProgress(() => `proving ${this.lemmas.length} lemmas: ${done} of ${total} obligations`),
    });
    if (proof.result !== 'proved' && performance.now() >= endMs) throw new OutOfTime();
    return proof;
  }

  /** The lemmas on which a proof has failed. There are none if it has failed on a given claim. */
  #suspectsIn({ counterexample, obligations, result, reason = '' }: TlaProofResult): readonly Lemma[] {
    const definitions = this.#subject.wording.definitionsOf(this.lemmas);
    const failed = counterexample ? [counterexample] : obligations.filter((one) => one.result === 'unknown');
    const names = failed.map(({ conjunct }) => conjunct.split('!')[0]);
    // A refusal quotes the line that it is about.
    const isFailed = (name: string): boolean =>
      (result === 'refused' && reason.includes(`${name} == `)) || names.includes(name);
    return definitions.find(({ name }) => isFailed(name))?.lemmas ?? [];
  }

  #learnFrom(learner: Learner, example: TlaProofCounterexample, isUnsafe: boolean): void {
    const { constants, before, after } = example;
    const numbers = [constants, before ?? {}, after].flatMap(
      (values) =>
        Object.values(values)
          .join()
          .match(/\b\d+\b/g) ?? [],
    );
    const integersMax = example.integersMax ?? Math.max(3, ...numbers.map(Number));
    const world = ifDefined(() => this.#subject.worldOf({ constants, integersMax }));
    if (world === undefined) return;
    const [first, second] = [before, after].map(
      (values) => values && ifDefined(() => new Sample(world, world.stateOf(values))),
    );
    // A lemma may hold only for the constants so far, so it is also tried on walks with the counterexample's constants.
    learner.accept(this.#explore(world, 20_000));
    if (first !== undefined && second !== undefined) this.#history.push({ before: first, after: second, isUnsafe });
    else if (before === undefined && second !== undefined && !isUnsafe) learner.accept([second]);
    learner.settle();
  }
}
