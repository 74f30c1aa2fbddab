/** Finds reachable states. A reachable state that violates the claim ends the inference with its trace. */
import type { Random } from '../../../../platform/random.js';
import type { State } from '../../../compiler/emitter.js';
import type { TlaError } from '../../../syntax/source.js';
import type { Conjunct } from '../../claim.js';
import { fingerprintOf } from './sample.js';
import type { Step, World } from './world.js';

/** A behavior whose last state violates `goal`, or whose last step cannot be evaluated. */
export interface Behavior {
  readonly first: State;
  readonly steps: readonly Step[];
}

/** The claim is false in `world`. */
export class Violated extends Error {
  readonly world: World;
  readonly behavior: Behavior;

  constructor(world: World, behavior: Behavior) {
    super('a reachable state violates the claim');
    this.world = world;
    this.behavior = behavior;
  }
}

/** What is wrong with a step: a conjunct that it violates, or an error. `outside` if it leaves the small model. */
export const faultOf = (
  world: World,
  before: State,
  { next, error }: Step,
): Conjunct | TlaError | 'outside' | undefined => {
  if (error !== undefined) return world.bounds.isReachedBy(before) ? 'outside' : error;
  const goal = world.violatedIn(next, before);
  return goal !== undefined && world.bounds.excuses(goal.term, next) ? 'outside' : goal;
};

/** Chooses steps. It favors its own random actions, which reaches deeper states than a uniform choice. */
export class Bias {
  readonly #random: Random;
  readonly #weights = new Map<string, number>();

  constructor(random: Random) {
    this.#random = random;
  }

  choose(steps: readonly Step[]): Step | undefined {
    let best: string | undefined;
    let bestScore = Number.NEGATIVE_INFINITY;
    for (const name of new Set(steps.map((step) => step.name))) {
      const weight = this.#weights.get(name) ?? 0.05 + this.#random.next() ** 2;
      this.#weights.set(name, weight);
      const score = Math.log(this.#random.next()) / weight;
      if (score < bestScore) continue;
      best = name;
      bestScore = score;
    }
    return best === undefined ? undefined : this.#random.pick(steps.filter(({ name }) => name === best));
  }
}

const stepsMax = 60;

/** Limits count steps and not time, so that a seed always gives the same result. */
export interface WalkOptions {
  readonly random: Random;
  /** The number of successors to generate. */
  readonly effort: number;
  /** Called often. It may throw to end the search. */
  readonly tick: () => void;
}

const checkInitial = (world: World, first: State): void => {
  if (world.violatedIn(first) !== undefined) throw new Violated(world, { first, steps: [] });
};

/** The distinct states on random walks. Throws `Violated`. */
export const walk = (world: World, { random, effort, tick }: WalkOptions): State[] => {
  const found = new Map<number, State>();
  for (let spent = 0, lastNews = 0; spent < effort && spent - lastNews < effort / 4; spent += 10) {
    const first = random.pick(world.initial);
    checkInitial(world, first);
    const bias = new Bias(random);
    const steps: Step[] = [];
    const own = new Set<number>();
    for (let state: State | undefined = first; state !== undefined && steps.length < stepsMax; ) {
      tick();
      const key = fingerprintOf(state);
      own.add(key);
      if (!found.has(key)) lastNews = spent;
      found.set(key, state);
      let options: Step[] = world.satisfiesConstraints(state) ? world.stepsFrom(state) : [];
      spent += 5 + Math.min(options.length, 20) + options.length / 8;
      const before: State = state;
      state = undefined;
      for (let step = bias.choose(options); step !== undefined; step = bias.choose(options)) {
        const isOld = step.error === undefined && own.has(fingerprintOf(step.next));
        const fault = isOld ? 'outside' : faultOf(world, before, step);
        options = options.filter((other) => other !== step);
        if (fault === 'outside') continue;
        steps.push(step);
        if (fault !== undefined) throw new Violated(world, { first, steps });
        state = step.next;
        break;
      }
    }
  }
  return [...found.values()];
};

interface Visit {
  readonly state: State;
  readonly from?: readonly [Visit, Step];
}

const behaviorTo = ({ state, from }: Visit): Behavior => {
  if (from === undefined) return { first: state, steps: [] };
  const { first, steps } = behaviorTo(from[0]);
  return { first, steps: [...steps, from[1]] };
};

/** The states nearest to the initial ones. Throws `Violated` with a shortest behavior. */
export const searchBreadthFirst = (world: World, { effort, tick }: Omit<WalkOptions, 'random'>): State[] => {
  const visits = new Map<number, Visit>(world.initial.map((state) => [fingerprintOf(state), { state }]));
  for (const state of world.initial) checkInitial(world, state);
  let spent = 0;
  for (const visit of visits.values()) {
    tick();
    if (spent > effort) break;
    for (const step of world.satisfiesConstraints(visit.state) ? world.stepsFrom(visit.state) : []) {
      spent++;
      const key = fingerprintOf(step.next);
      const fault = step.error === undefined && visits.has(key) ? 'outside' : faultOf(world, visit.state, step);
      if (fault === 'outside') continue;
      const next: Visit = { state: step.next, from: [visit, step] };
      if (fault !== undefined) throw new Violated(world, behaviorTo(next));
      visits.set(key, next);
    }
  }
  return Array.from(visits.values(), ({ state }) => state);
};
