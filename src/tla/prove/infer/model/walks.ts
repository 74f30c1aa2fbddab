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
      const weight = this.#weights.get(name) ?? Math.exp(-4 * this.#random.next());
      this.#weights.set(name, weight);
      const score = Math.log(this.#random.next()) / weight;
      if (score < bestScore) continue;
      best = name;
      bestScore = score;
    }
    return best === undefined ? undefined : this.#random.pick(steps.filter(({ name }) => name === best));
  }
}

/** Limits count steps and not time, so that a seed always gives the same result. */
export interface WalkOptions {
  /** About the number of successors to generate. */
  readonly effort: number;
  /** Called often. It may throw to end the search. */
  readonly tick: () => void;
}

const checkInitial = (world: World, first: State): void => {
  if (world.violatedIn(first) !== undefined) throw new Violated(world, { first, steps: [] });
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

/** The end of a walk so far. */
interface Tip extends Visit {
  readonly depth: number;
  /** How often each action has been taken, up to `countMax`. */
  readonly counts: ReadonlyMap<string, number>;
}

const countMax = 3;
const depthMax = 50;

/**
 * Takes random walks. Most of them continue an earlier walk, chosen by the actions that it has taken. A second election
 * is then as likely to be continued as a third timeout, although few walks from an initial state get that far.
 */
export class Walker {
  readonly #world: World;
  readonly #random: Random;
  readonly #seen = new Set<number>();
  /** For each combination of counts, a short walk that has them. */
  readonly #tips = new Map<string, Tip>();
  readonly #keys: string[] = [];
  readonly #uses = new Map<string, number>();

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  /** The states that it had not seen. Throws `Violated`. */
  walk({ effort, tick }: WalkOptions): State[] {
    const world = this.#world;
    const found: State[] = [];
    for (let spent = 0, lastNews = 0; spent < effort && spent - lastNews < effort / 4; spent += 10) {
      const bias = new Bias(this.#random);
      const own = new Set<number>();
      // Most walks keep their counters small, because steps that only count up show nothing new.
      const isModest = this.#random.chance(0.95);
      let tip: Tip | undefined = this.#start();
      for (const end = Math.min(depthMax, tip.depth + 20); tip !== undefined;) {
        tick();
        const key = fingerprintOf(tip.state);
        own.add(key);
        if (this.#seen.size < this.#seen.add(key).size) {
          found.push(tip.state);
          lastNews = spent;
        }
        const goesOn: boolean = tip.depth < end && !(isModest && world.bounds.isOutgrownBy(tip.state));
        const steps: Step[] = goesOn && world.satisfiesConstraints(tip.state) ? world.stepsFrom(tip.state) : [];
        spent += 5 + Math.min(steps.length, 20) + steps.length / 8;
        tip = this.#next(tip, steps, bias, own);
      }
    }
    return found;
  }

  #start(): Tip {
    const random = this.#random;
    if (this.#keys.length > 0 && random.chance(0.7)) {
      const rarity = ({ counts }: Tip): number =>
        [...counts].reduce((sum, [name, count]) => sum + count / (this.#uses.get(name) ?? 1), 0);
      const tips = Array.from({ length: random.int(1, 3) }, () => this.#tips.get(random.pick(this.#keys)) as Tip);
      return tips.sort((a, b) => rarity(b) - rarity(a))[0] as Tip;
    }
    const state = random.pick(this.#world.initial);
    checkInitial(this.#world, state);
    return { state, depth: 0, counts: new Map() };
  }

  #next(tip: Tip, steps: readonly Step[], bias: Bias, own: ReadonlySet<number>): Tip | undefined {
    let options = steps;
    for (let step = bias.choose(options); step !== undefined; step = bias.choose(options)) {
      const isOld = step.error === undefined && own.has(fingerprintOf(step.next));
      const fault = isOld ? 'outside' : faultOf(this.#world, tip.state, step);
      options = options.filter((other) => other !== step);
      if (fault === 'outside') continue;
      const counts = new Map(tip.counts).set(step.name, Math.min(countMax, (tip.counts.get(step.name) ?? 0) + 1));
      const next: Tip = { state: step.next, from: [tip, step], depth: tip.depth + 1, counts };
      if (fault !== undefined) throw new Violated(this.#world, behaviorTo(next));
      this.#uses.set(step.name, (this.#uses.get(step.name) ?? 0) + 1);
      this.#remember(next);
      return next;
    }
    return undefined;
  }

  #remember(tip: Tip): void {
    if (this.#world.bounds.isOutgrownBy(tip.state)) return;
    const key = [...tip.counts].sort().join();
    const old = this.#tips.get(key);
    if (old === undefined) this.#keys.push(key);
    if (old === undefined || tip.depth <= old.depth + 1) this.#tips.set(key, tip);
  }
}

/** The states nearest to the initial ones. Throws `Violated` with a shortest behavior. */
export const searchBreadthFirst = (world: World, { effort, tick }: WalkOptions): State[] => {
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
