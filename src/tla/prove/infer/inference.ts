/** Alternates between the evaluator, which finds most counterexamples to induction, and the prover, which decides. */
import { Random } from '../../../platform/random.js';
import { TlaError } from '../../syntax/source.js';
import type { TlaProofCounterexample, TlaProofOptions } from '../api.js';
import { ifEncodable } from './bounded/circuit.js';
import { Finder } from './bounded/finder.js';
import { searchBounded } from './bounded/unrolling.js';
import { Derivation } from './derive/derivation.js';
import { partsOf } from './language/formula.js';
import { Language } from './language/language.js';
import { keyOf } from './language/print.js';
import { walkByBallots } from './model/ballot-walks.js';
import { checkDeadline, Patience } from './model/deadline.js';
import { ifDefined } from './model/expressions.js';
import { Sample } from './model/sample.js';
import { searchBreadthFirst, Walker } from './model/walks.js';
import type { World } from './model/world.js';
import { proveLemmas, sceneOf, type Verdict } from './prover.js';
import { type Grammar, Learner, Stuck, type Transition } from './search/learner.js';
import type { Lemma } from './search/lemma.js';
import { Pool } from './search/pool.js';
import type { Limits } from './search/separator.js';
import type { Subject } from './subject.js';

export interface InferenceOptions {
  readonly seed: number;
  /** In the clock of `performance.now`. */
  readonly endMs: number;
  /** The CPU time after which it gives up. */
  readonly patienceSeconds: number;
  /** Called often. `describe` says what is going on. */
  readonly onProgress: (describe: () => string) => void;
}

/** If no invariant exists within one of these limits, the next is tried. */
const levels: readonly Limits[] = [
  { costMax: 7.5, literalsMax: 3 },
  { costMax: 8, literalsMax: 4 },
  { costMax: 10.5, literalsMax: 5 },
];

/** Most attempts fail on a lemma that is false or useless, and the prover spends its whole effort on such a lemma. */
const trialEffort = 0.25;

/** These end an attempt that does not converge. */
const roundsMax = 60;
const undecidedMax = 4;

const otherFindersMax = 3;

/** About what the solver spends on an obligation at full effort. */
const obligationSeconds = { proved: 0.2, counterexample: 6, unknown: 20, skipped: 0 } as const;

/** One attempt. If it is stuck, `hunt` looks for a violation, also with the constants of its last counterexample. */
interface Stage {
  readonly grammars: readonly Grammar[];
  readonly hunt?: (suspect: World) => void;
}

const hasQuantifier = ({ literals }: Lemma): boolean =>
  literals.some(({ atom }) =>
    partsOf(atom.formula).some((part) => part.kind !== 'bound' && (part.bound ?? part.expand)),
  );

/**
 * The small models. A lemma may hold only because the first is small, as with one seat or three nodes. In a
 * smaller one, random steps collide more often, which finds violations.
 */
const worldsFor = (subject: Subject): [World, ...World[]] => {
  const first = subject.worldOf({ config: subject.config });
  const growths = first.bounds.isTight || first.initial.length === 0 ? [0, -1, 1] : [-1, 1];
  const others = growths.flatMap((growth) => ifDefined(() => subject.worldOf({ growth })) ?? []);
  const [main, ...rest] = [first, ...others].filter(({ initial }) => initial.length > 0);
  if (main !== undefined) return [main, ...rest];
  throw new TlaError(
    subject.claim.spec.init[0]?.term.span,
    'the initial states hold numbers that the small model lacks; give Nat more values in the .cfg file',
  );
};

export class Inference {
  readonly #subject: Subject;
  readonly #options: InferenceOptions;
  readonly #language: Language;
  readonly #random: Random;
  readonly #patience: Patience;
  readonly #worlds: readonly [World, ...World[]];
  /** The world of the prover's last counterexample. */
  #recent: World | undefined;
  readonly #walkers = new WeakMap<World, Walker>();
  readonly #reachable: Sample[] = [];
  readonly #history: Transition[] = [];

  #learner: Learner | undefined;
  #finder: Finder | undefined;
  /** For the constants of the prover's counterexamples. */
  readonly #otherFinders = new Set<Finder>();
  #rounds = 0;
  /** The verdicts in which the prover could not decide a given claim. */
  readonly #undecided: Verdict[] = [];
  #activity = 'exploring a small model';
  #ticks = 0;

  /** Throws a `TlaError` or a `Refusal`. */
  constructor(subject: Subject, options: InferenceOptions) {
    this.#subject = subject;
    this.#options = options;
    this.#random = new Random(options.seed);
    this.#patience = new Patience(options.patienceSeconds);
    this.#worlds = worldsFor(subject);
    this.#language = new Language(subject.claim, (formula) => this.#worlds[0].constant(keyOf(formula)));
  }

  get lemmas(): readonly Lemma[] {
    return this.#learner?.lemmas ?? [];
  }

  /** The counterexample to induction that was found last. */
  get latest(): Transition | undefined {
    return this.#learner?.latest;
  }

  /** Resolves to the prover's decisive verdict. Rejects with `Violated`, `Stuck` or `OutOfTime`. */
  async run(): Promise<Verdict> {
    const [main] = this.#worlds;
    for (const state of searchBreadthFirst(main, { effort: 3_000, tick: this.#tick }))
      this.#reachable.push(new Sample(main, state));
    for (const world of this.#worlds) this.#explore(world, world === main ? 60_000 : 30_000);
    const stages = this.#stages();
    for (let stage = 0; ; stage++) {
      const { grammars, hunt } = stages[stage] as Stage;
      try {
        return await this.#runWithin(grammars);
      } catch (error) {
        if (!(error instanceof Stuck)) throw error;
        // No invariant may exist because the claim is false in a state that the first walks missed.
        this.#activity = 'looking for a violation';
        hunt?.(error.transition.before.world);
        if (this.#undecided[0] !== undefined && hunt !== undefined) return this.#undecided[0];
        if (stage === stages.length - 1) throw error;
      }
    }
  }

  /** A module with ballots starts with the derived lemmas alone. */
  #stages(): Stage[] {
    const [main] = this.#worlds;
    const language = this.#language;
    const tick = this.#tick;
    const hunt = (suspect: World): void => {
      for (const world of new Set([...this.#worlds, suspect])) this.#explore(world, 200_000);
      searchBreadthFirst(main, { effort: 300_000, tick });
    };
    const general = (first: readonly Grammar[]): Stage[] =>
      levels.map((limits) => ({ grammars: [...first, { ...limits, shapes: language.shapes }], hunt }));
    const derivation = new Derivation(language, main);
    if (derivation.hasBallots) this.#finder = ifEncodable(() => new Finder(main, language, tick));
    if (this.#finder === undefined) return general([]);
    for (const state of walkByBallots(main, this.#random, { effort: 200_000, tick }))
      this.#reachable.push(new Sample(main, state));
    const derived = derivation.grammars(new Pool(this.#reachable.filter(({ world }) => world === main)), tick);
    const huntDeeply = (suspect: World): void => {
      if (suspect !== main) walkByBallots(suspect, this.#random, { effort: 200_000, tick });
      ifEncodable(() => searchBounded(suspect, language.vocabulary, tick));
    };
    return [{ grammars: derived.slice(0, 1) }, { grammars: derived, hunt: huntDeeply }, ...general(derived)];
  }

  readonly #tick = (): void => {
    if (this.#ticks++ % 4 !== 0) return;
    checkDeadline(this.#options.endMs);
    if (this.#ticks % 64 === 1 && this.latest !== undefined) this.#patience.check();
    this.#options.onProgress(
      () => `${this.#activity}: ${this.lemmas.length} lemmas, ${this.#history.length} counterexamples to induction`,
    );
  };

  #explore(world: World, effort: number): Sample[] {
    const walker = this.#walkers.get(world) ?? new Walker(world, this.#random);
    this.#walkers.set(world, walker);
    const states = walker.walk({ effort, tick: this.#tick });
    const samples = states.map((state) => new Sample(world, state));
    for (const sample of samples) this.#reachable.push(sample);
    return samples;
  }

  async #runWithin(grammars: readonly Grammar[]): Promise<Verdict> {
    const learner = new Learner({
      language: this.#language,
      grammars,
      reachable: this.#reachable,
      history: this.#history,
      random: this.#random,
      tick: this.#tick,
    });
    this.#learner = learner;
    let last: Verdict | undefined;
    for (let round = 1; ; round++) {
      // Each failed proof shows that mutation gave up too early, and it costs far less than the prover.
      if (!this.#converge(learner)) this.#wander(learner, 8_000 * Math.min(round, 6));
      last = (await this.#retry(last)) ?? (await this.#prove(trialEffort));
      if (last.proof.result === 'unknown' && round < roundsMax && !this.#finder && this.#wander(learner, 60_000))
        continue;
      if (last.proof.result === 'unknown') last = await this.#prove(1);
      if (last.proof.result === 'proved' || round >= roundsMax) return last;
      if (!this.#learnFrom(learner, last) && !this.#ban(learner, last)) return this.#undecided[0] ?? last;
    }
  }

  #findInOthers(lemmas: readonly Lemma[]): Transition | undefined {
    for (const finder of this.#otherFinders) {
      const found = ifEncodable(() => ({ transition: finder.find(lemmas) }));
      if (found === undefined) this.#otherFinders.delete(finder);
      else if (found.transition !== undefined) return found.transition;
    }
    return undefined;
  }

  /** Returns false if there is no circuit for the module, so that mutation must find the counterexamples. */
  #converge(learner: Learner): boolean {
    const finder = this.#finder;
    this.#activity = 'searching';
    this.#finder = ifEncodable(() => {
      if (finder !== undefined) learner.converge((lemmas) => finder.find(lemmas) ?? this.#findInOthers(lemmas));
      return finder;
    });
    return this.#finder !== undefined;
  }

  /**
   * Returns whether it found a counterexample. A new lemma becomes a target only in the next round, because a better
   * one often replaces it, and its own counterexamples would have led far from the claim.
   */
  #wander(learner: Learner, patience: number): boolean {
    const known = this.#history.length;
    const worlds = [...this.#worlds, ...(this.#recent ? [this.#recent] : [])];
    this.#activity = 'searching';
    for (let isCalm = false; !isCalm;) {
      // A long search suggests a false lemma, or a false claim.
      if (++this.#rounds % 8 === 0) for (const world of worlds) learner.accept(this.#explore(world, 20_000));
      learner.settle();
      learner.prune();
      const targets = learner.lemmas;
      isCalm = !worlds.some((world, i) => learner.wander(world, targets, i === 0 ? patience : patience / 2));
    }
    return this.#history.length > known;
  }

  async #prove(share: number, selection: Pick<TlaProofOptions, 'actions' | 'conjuncts'> = {}): Promise<Verdict> {
    const { endMs, onProgress } = this.#options;
    const verdict = await proveLemmas(this.#subject, this.lemmas, {
      ...selection,
      effort: share * (this.#subject.options.effort ?? 1),
      timeLimitMs: endMs - performance.now(),
      onProgress: (_obligation, done, total) =>
        onProgress(() => `proving ${this.lemmas.length} lemmas: ${done} of ${total} obligations`),
    });
    if (verdict.proof.result !== 'proved') checkDeadline(endMs);
    this.#patience.charge(
      verdict.proof.obligations.reduce((sum, { result }) => sum + share * obligationSeconds[result], 0),
    );
    return verdict;
  }

  /** The action that failed last tends to fail again, and asking only about it spares the other obligations. */
  async #retry(last: Verdict | undefined): Promise<Verdict | undefined> {
    const example = last?.proof.counterexample;
    if (example?.before === undefined) return undefined;
    const verdict = await this.#prove(trialEffort, { actions: [example.action] });
    const hasFailed = verdict.proof.obligations.some(({ result }) => result !== 'proved' && result !== 'skipped');
    return hasFailed ? verdict : undefined;
  }

  /** Returns whether the prover's counterexample has changed the lemmas. */
  #learnFrom(learner: Learner, { proof, lemmas, suspects }: Verdict): boolean {
    const example: TlaProofCounterexample | undefined = proof.counterexample;
    const scene = example && sceneOf(this.#subject, example);
    if (example === undefined || scene === undefined) return false;
    const { world, before, after } = scene;
    // A lemma may hold only for the constants so far, so it is also tried on walks with the counterexample's constants.
    learner.accept(this.#explore(world, 15_000));
    this.#recent = world;
    if (this.#finder !== undefined && this.#otherFinders.size < otherFindersMax)
      ifEncodable(() => this.#otherFinders.add(new Finder(world, this.#language, this.#tick)));
    if (before && after) {
      const cause = `${example.action} ${suspects[0]?.key ?? example.conjunct}`;
      learner.add({ before, after, isUnsafe: suspects.length === 0, cause }, 1);
    } else if (after && example.before === undefined && suspects.length > 0) learner.accept([after]);
    learner.settle();
    return learner.lemmas.length !== lemmas.length || learner.lemmas.some((lemma, i) => lemma !== lemmas[i]);
  }

  /**
   * Gives up a lemma that the prover cannot use, and returns whether there is one. If a given claim is undecided, it
   * may follow from a lemma with inner quantifiers only by induction, which the solver does not attempt.
   */
  #ban(learner: Learner, verdict: Verdict): boolean {
    const isOpen = verdict.suspects.length === 0 && verdict.proof.result === 'unknown';
    if (isOpen && this.#undecided.push(verdict) >= undecidedMax) return false;
    const suspects = isOpen ? verdict.lemmas.filter(hasQuantifier) : verdict.suspects;
    const [suspect] = suspects.toSorted((a, b) => b.cost - a.cost);
    if (suspect !== undefined) learner.ban(suspect);
    return suspect !== undefined;
  }
}
