/**
 * Turns counterexamples to induction into lemmas. Each selects the cheapest lemma that excludes its first state. If
 * there is none, every invariant in the language allows that state and its successor, which refutes lemmas.
 */
import type { Random } from '../../../../platform/random.js';
import type { State } from '../../../compiler/emitter.js';
import { applies, partsOf } from '../language/formula.js';
import type { Language, Shape } from '../language/language.js';
import { Sample } from '../model/sample.js';
import { Bias, faultOf } from '../model/walks.js';
import type { Step, World } from '../model/world.js';
import type { Lemma } from './lemma.js';
import { Mutator } from './mutation.js';
import { Pool } from './pool.js';
import { type Limits, Separator } from './separator.js';

/** A step from a state that satisfies the given claims. If it `isUnsafe`, it violates one of them. */
export interface Transition {
  readonly before: Sample;
  readonly after: Sample;
  readonly isUnsafe: boolean;
  /** Names the action, and what it violates. */
  readonly cause: string;
}

/** No lemma in the language excludes the first state of an unsafe step. */
export class Stuck extends Error {
  readonly transition: Transition;

  constructor(transition: Transition) {
    super('no lemma excludes a counterexample to induction');
    this.transition = transition;
  }
}

const counterexampleAmong = (
  before: Sample,
  steps: readonly Step[],
  lemmas: readonly Lemma[],
): Transition | undefined => {
  const { world, state } = before;
  const isKept = (lemma: Lemma, next: State): boolean => lemma.slots.every((slot) => next[slot] === state[slot]);
  for (const step of steps) {
    const fault = faultOf(world, state, step);
    const after = new Sample(world, step.next);
    if (fault === 'outside') continue;
    if (fault !== undefined) return { before, after, isUnsafe: true, cause: `${step.name} ${fault.name}` };
    const broken = lemmas.find((lemma) => !isKept(lemma, step.next) && !lemma.holdsIn(after));
    if (broken !== undefined) return { before, after, isUnsafe: false, cause: `${step.name} ${broken.key}` };
  }
  return undefined;
};

/** A search with more lemmas than this has lost its way. */
const lemmasMax = 100;
const counterexamplesMax = 400;

/** Pruning earlier would only make the search find the same lemmas again. */
const crowdedCount = 70;

const commonLimits: Limits = { costMax: 6.5, literalsMax: 3 };

/** A set of lemmas to search. */
export interface Grammar extends Limits {
  readonly shapes: readonly Shape[];
}

export interface LearnerOptions {
  readonly language: Language;
  /** A later one is searched only if the earlier ones have no lemma against a counterexample. */
  readonly grammars: readonly Grammar[];
  readonly reachable: readonly Sample[];
  /** The counterexamples so far. The learner adds to them. */
  readonly history: Transition[];
  readonly random: Random;
  readonly tick: () => void;
}

export class Learner {
  lemmas: readonly Lemma[] = [];
  /** The counterexample that it worked on last. */
  latest: Transition | undefined;
  readonly #options: LearnerOptions;
  readonly #pool: Pool;
  readonly #separator: Separator;
  /** All lemmas that have been found and not refuted. */
  #known: readonly Lemma[] = [];
  readonly #verdicts = new WeakMap<Lemma, Map<Sample, boolean>>();

  constructor(options: LearnerOptions) {
    this.#options = options;
    this.#pool = new Pool(options.reachable);
    this.#separator = new Separator(this.#pool, options.tick);
  }

  /** Drops the lemmas that are false in one of these states, and never finds them again. */
  accept(samples: readonly Sample[]): void {
    for (const sample of samples) this.#pool.samples.push(sample);
    this.#keep((lemma) => samples.every((sample) => lemma.holdsIn(sample)));
  }

  /** Drops a lemma that the prover cannot use. */
  ban(lemma: Lemma): void {
    this.#separator.banned.add(lemma.key);
    this.#keep((other) => other !== lemma);
  }

  /**
   * Adds a counterexample. A state may be unreachable for many reasons, and the simplest is often beside the point. So
   * at every `period` counterexamples with one cause, it also looks for a lemma that excludes several of them.
   */
  add(transition: Transition, period: number): void {
    const { history } = this.#options;
    const alike = history.filter(({ cause }) => cause === transition.cause).map(({ before }) => before);
    history.push(transition);
    if (alike.length === 0 || (alike.length + 1) % period !== 0) return;
    const { shapes } = this.#options.grammars[0] as Grammar;
    const lemma = this.#separator.separate(transition.before, shapes, commonLimits, alike.slice(-2));
    if (lemma === undefined || this.#known.some(({ key }) => key === lemma.key)) return;
    this.#known = [...this.#known, lemma];
    this.lemmas = [...this.lemmas, lemma];
  }

  /** Adds lemmas until no counterexample so far applies. Throws `Stuck`. */
  settle(): void {
    for (;;) {
      this.#options.tick();
      this.#keep((lemma) => !lemma.isBroken);
      const transition = this.#openIn(this.lemmas);
      if (transition === undefined) return;
      this.#learn(transition);
    }
  }

  /** Keeps only the lemmas that the given claims need, as far as the counterexamples so far show. */
  prune(): void {
    let kept: Lemma[] = [];
    for (let open = this.#openIn(kept); open !== undefined; open = this.#openIn(kept)) {
      const lemma = this.#bestAgainst(open, kept, this.lemmas);
      if (lemma === undefined) return;
      kept.push(lemma);
    }
    for (const lemma of kept.toSorted((a, b) => b.cost - a.cost)) kept = this.#without(lemma, kept) ?? kept;
    this.lemmas = kept;
  }

  /** Adds lemmas until `find` has no counterexample to them, and keeps as few as it can. Throws `Stuck`. */
  converge(find: (lemmas: readonly Lemma[]) => Transition | undefined): void {
    const { history } = this.#options;
    const isInductive = (lemmas: readonly Lemma[]): boolean => {
      const transition = find(lemmas);
      if (transition !== undefined) history.push(transition);
      return transition === undefined;
    };
    const end = history.length + counterexamplesMax;
    for (this.settle(); !isInductive(this.lemmas); this.settle()) {
      if (history.length > end)
        throw new Stuck(history.findLast(({ isUnsafe }) => isUnsafe) ?? (history.at(-1) as Transition));
      if (this.lemmas.length > crowdedCount) this.prune();
    }
    // The solver struggles with witnesses, so the lemmas that have them go first.
    const burdenOf = ({ formula, cost }: Lemma): number =>
      cost + 10 * partsOf(formula).filter((part) => applies(part, '\\E')).length;
    for (const lemma of this.lemmas.toSorted((a, b) => burdenOf(b) - burdenOf(a))) {
      if (!this.lemmas.includes(lemma)) continue;
      let rest = this.#without(lemma, this.lemmas);
      while (rest !== undefined && !isInductive(rest)) rest = this.#without(lemma, rest);
      this.lemmas = rest ?? this.lemmas;
    }
  }

  /**
   * Moves among the states that satisfy the invariant so far, until `patience` steps in a row violate neither a given
   * claim nor one of the `targets`. Returns whether it found a counterexample. Throws `Stuck`.
   */
  wander(world: World, targets: readonly Lemma[], patience: number): boolean {
    const { random, history, language, reachable, tick } = this.#options;
    const mutator = new Mutator(world, language.types, random);
    const donors = reachable.filter((sample) => sample.world === world);
    const known = history.length;
    let state = random.pick(donors).state;
    let bias = new Bias(random);
    let isFresh = false;
    let stepChance = 0;
    this.settle();
    for (let calm = 0, tries = 0; calm < patience; calm++) {
      tick();
      if (tries++ % 40 === 0) {
        const near = history.filter(
          ({ before }) => before.world === world && this.lemmas.every((l) => this.#holds(l, before)),
        );
        const last = history.at(-1)?.before;
        const start = near.length > 0 && random.chance(0.4) ? random.pick(near).before : random.pick(donors);
        state = (tries === 1 && last?.world === world ? last : start).state;
        stepChance = random.pick([0.3, 0.7, 0.9]);
        // A small model soon runs out of ballots, so a fault needs an early state to do harm.
        if (tries > 1 && stepChance === 0.9 && random.chance(0.5)) state = random.pick(world.initial);
        bias = new Bias(random);
      }
      const before = new Sample(world, isFresh ? state : mutator.mutated(state, random.pick(donors).state));
      isFresh = false;
      if (!this.#allows(before)) continue;
      state = before.state;
      const steps = world.stepsFrom(state);
      calm += 2 + Math.min(steps.length, 40) / 2;
      const transition = counterexampleAmong(
        before,
        steps,
        targets.filter((lemma) => this.lemmas.includes(lemma)),
      );
      // Real steps from a mutated state enable the actions that mutation alone seldom enables.
      const step = transition === undefined && random.chance(stepChance) ? bias.choose(steps) : undefined;
      isFresh = step !== undefined;
      state = step?.next ?? state;
      if (transition === undefined) continue;
      this.add(transition, 3);
      this.settle();
      calm = 0;
      tries = 0;
    }
    return history.length > known;
  }

  #openIn(lemmas: readonly Lemma[]): Transition | undefined {
    return this.#options.history.find((one) => this.#applies(one, lemmas));
  }

  /** The lemmas without this one and those that depend on it, unless a given claim is known to need them. */
  #without(lemma: Lemma, lemmas: readonly Lemma[]): Lemma[] | undefined {
    let rest = lemmas.filter((other) => other !== lemma);
    for (let open = this.#openIn(rest); open !== undefined; open = this.#openIn(rest)) {
      const { after, isUnsafe } = open;
      if (isUnsafe) return undefined;
      rest = rest.filter((other) => this.#holds(other, after));
    }
    return rest;
  }

  #allows(sample: Sample): boolean {
    const { world, state } = sample;
    return (
      world.violatedIn(state) === undefined &&
      world.satisfiesConstraints(state) &&
      this.lemmas.every((lemma) => lemma.holdsIn(sample))
    );
  }

  #keep(isKept: (lemma: Lemma) => boolean): void {
    this.#known = this.#known.filter(isKept);
    this.lemmas = this.lemmas.filter((lemma) => this.#known.includes(lemma));
  }

  #holds(lemma: Lemma, sample: Sample): boolean {
    const verdicts = this.#verdicts.get(lemma) ?? new Map<Sample, boolean>();
    this.#verdicts.set(lemma, verdicts);
    const holds = verdicts.get(sample) ?? lemma.holdsIn(sample);
    verdicts.set(sample, holds);
    return holds;
  }

  #applies({ before, after, isUnsafe }: Transition, lemmas: readonly Lemma[]): boolean {
    const allowed = (sample: Sample): boolean => lemmas.every((lemma) => this.#holds(lemma, sample));
    return allowed(before) && (isUnsafe || !allowed(after));
  }

  /** Of the candidates that exclude a counterexample, the one that also excludes most of the others for its cost. */
  #bestAgainst({ before }: Transition, lemmas: readonly Lemma[], candidates: readonly Lemma[]): Lemma | undefined {
    const open = this.#options.history.filter((one) => this.#applies(one, lemmas));
    const worth = (lemma: Lemma): number => open.filter((one) => !this.#holds(lemma, one.before)).length / lemma.cost;
    return candidates.filter((lemma) => !this.#holds(lemma, before)).sort((a, b) => worth(b) - worth(a))[0];
  }

  #separate(sample: Sample): Lemma | undefined {
    for (const grammar of this.#options.grammars) {
      const lemma = this.#separator.separate(sample, grammar.shapes, grammar);
      if (lemma !== undefined) return lemma;
    }
    return undefined;
  }

  #learn(transition: Transition): void {
    const { before, after, isUnsafe } = transition;
    this.latest = transition;
    if (this.lemmas.length >= lemmasMax) throw new Stuck(transition);
    const old = this.#bestAgainst(transition, this.lemmas, this.#known);
    const lemma = old ?? this.#separate(before);
    if (lemma !== undefined) {
      this.lemmas = [...this.lemmas, lemma];
      if (old === undefined) this.#known = [...this.#known, lemma];
    } else if (isUnsafe) throw new Stuck(transition);
    else this.accept([before, after]);
  }
}
