/**
 * Walks that let a ballot make progress before they start the next. Ordinary walks use up a small model's ballots
 * early, so they seldom see two proposals, and then support many false lemmas.
 */
import type { Random } from '../../../../platform/random.js';
import type { State } from '../../../compiler/emitter.js';
import { Atom, FunctionValue, SetValue, type Value } from '../../../values/value.js';
import { fingerprintOf } from './sample.js';
import { type Behavior, faultOf, Violated, type WalkOptions } from './walks.js';
import type { Step, World } from './world.js';

const depthMax = 90;
const stretchMax = 25;

/** The numbers and the atoms in a value, without the keys of its functions. */
const collect = (value: Value, found: Set<number | Atom>): Set<number | Atom> => {
  if (typeof value === 'number' || value instanceof Atom) return found.add(value);
  const parts = value instanceof FunctionValue ? value.values : value instanceof SetValue ? (value.items ?? []) : [];
  for (const part of parts) collect(part, found);
  return found;
};

class BallotWalker {
  readonly found = new Map<number, State>();
  spent = 0;
  readonly #world: World;
  readonly #random: Random;
  /** For each profile, the shortest known behavior that has it. */
  readonly #behaviors = new Map<string, Behavior>();
  readonly #profiles: string[] = [];
  readonly #summaries = new WeakMap<object, { readonly top: number; readonly profile: string }>();

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  /** Continues an earlier walk for a stretch. Recent profiles are the richer ones, so it prefers them. */
  walk(tick: () => void): void {
    const random = this.#random;
    const profile = random.chance(0.9)
      ? this.#profiles[Math.floor(Math.sqrt(random.next()) * this.#profiles.length)]
      : undefined;
    const start = this.#behaviors.get(profile ?? '') ?? { first: random.pick(this.#world.initial), steps: [] };
    const steps = [...start.steps];
    const haste = random.pick([0.03, 0.1, 0.25]);
    const own = new Set<number>();
    this.spent += 10;
    for (const end = Math.min(depthMax, steps.length + stretchMax); steps.length < end;) {
      tick();
      const state = steps.at(-1)?.next ?? start.first;
      own.add(fingerprintOf(state));
      if (this.#world.bounds.isOutgrownBy(state) || !this.#world.satisfiesConstraints(state)) return;
      const options = this.#world.stepsFrom(state).filter(({ next, error }) => error || !own.has(fingerprintOf(next)));
      this.spent += 10 + options.length / 2;
      const step = this.#choose(state, options, random.chance(haste));
      const fault = step && faultOf(this.#world, state, step);
      if (step === undefined || fault === 'outside') return;
      steps.push(step);
      if (fault !== undefined) throw new Violated(this.#world, { first: start.first, steps });
      this.#remember(start.first, steps, step.next);
    }
  }

  /** It raises the largest number only in a hurry or for lack of other steps, and then as little as it can. */
  #choose(state: State, options: readonly Step[], isHasty: boolean): Step | undefined {
    const topOf = (one: State): number => Math.max(...one.map((value) => this.#summaryOf(value).top));
    const top = topOf(state);
    const byTop = Map.groupBy(options, ({ next }) => Math.max(top, topOf(next)));
    const [lowest, higher] = [...byTop.keys()].sort((a, b) => a - b);
    const steps = byTop.get((isHasty && lowest === top ? higher : undefined) ?? lowest ?? top);
    return steps && this.#random.pick(this.#random.pick([...Map.groupBy(steps, ({ name }) => name).values()]));
  }

  /** A profile says how many numbers, up to three, and how many other values each variable holds. */
  #summaryOf(value: Value): { readonly top: number; readonly profile: string } {
    if (typeof value !== 'object') return { top: Number(value), profile: '' };
    return this.#summaries.getOrInsertComputed(value, () => {
      const found = [...collect(value, new Set())];
      const numbers = found.filter((one) => typeof one === 'number');
      return {
        top: Math.max(0, ...numbers),
        profile: `${Math.min(numbers.length, 3)} ${found.length - numbers.length}`,
      };
    });
  }

  #remember(first: State, steps: readonly Step[], state: State): void {
    this.found.set(fingerprintOf(state), state);
    const profile = state.map((value) => this.#summaryOf(value).profile).join();
    const old = this.#behaviors.get(profile);
    if (old === undefined) this.#profiles.push(profile);
    if (old === undefined || steps.length <= old.steps.length)
      this.#behaviors.set(profile, { first, steps: [...steps] });
  }
}

/** The states that it has seen. Throws `Violated`. */
export const walkByBallots = (world: World, random: Random, { effort, tick }: WalkOptions): State[] => {
  const walker = new BallotWalker(world, random);
  for (let lastNews = 0; walker.spent < effort && walker.spent - lastNews < effort / 20;) {
    const { size } = walker.found;
    walker.walk(tick);
    if (walker.found.size > size) lastNews = walker.spent;
  }
  return [...walker.found.values()];
};
