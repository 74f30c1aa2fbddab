/**
 * Random walks through a model that is too large to check exhaustively, like TLC's simulation mode. State and step
 * properties are checked along the way. Finding no violation proves nothing.
 */

import { Random } from '../../platform/random.js';
import { equalValues } from '../../refinement/values/index.js';
import type { Violation } from '../../spec/check.js';
import type { FoundViolation, ShownStep } from './exploration.js';
import { ModelFault } from './fault.js';
import { successorsBy } from './follow.js';
import { isWithin, Judge } from './judge.js';
import type { ActionValue, StateModel } from './model.js';
import { Priorities } from './priorities.js';
import { type SearchScope, scopeOf, withoutLiveness, withoutStates } from './scope.js';
import { nameOfAction, shownAction, shownState } from './shown.js';
import { inSlices } from './slices.js';
import { StateKey } from './state-key.js';
import { type Emission, initialStatesOf, orderedSteps, stepsOf } from './steps.js';
import { watchOver } from './watch.js';

/** Options for random walks. */
export interface WalkOptions {
  /** The same seed gives the same walks. Default 1. */
  readonly seed?: number;
  /** The number of walks; 1,000 by default. `steps` limits the length of each; 200 by default. */
  readonly walks?: number;
  readonly steps?: number;
  /** The real time after which the model's code counts as hung; see `ExploreOptions`. */
  readonly stepMsMax?: number | undefined;
  /** Stops walking after this long. A violation that was found is still shrunk. */
  readonly timeLimitMs?: number | undefined;
  /** The monotonic clock of `timeLimitMs`. */
  readonly nowMs?: () => number;
  /** Orders the actions of each walk by random priorities, so that some wait long. Needs an `ActionModel`. */
  readonly priorities?: boolean | undefined;
  /** Stops at the next chance. */
  readonly signal?: AbortSignal;
}

/** The result of random walks. */
export interface Walked<S = unknown, A = unknown> extends SearchScope {
  /** The number of walks that were started, and their total number of steps. */
  readonly walks: number;
  readonly steps: number;
  /** States in which each `sometimes` property held, counted each time. */
  readonly reached: Readonly<Record<string, number>>;
  /**
   * At most one violation. Its trace is shrunk by one pass that tries to remove each step, so it may not be minimal.
   */
  readonly found: readonly FoundViolation<S, A>[];
  /** Present if the time limit ended the walks early. */
  readonly stopped?: 'time';
}

/** The maximum length of a printed state in a trace. */
const stateMax = 2_000;

/** A step, with the action and the action instance that it belongs to. */
interface Choice<S, A> extends Emission<S, A> {
  readonly groups: readonly (string | number)[];
}

/** A step of a walk. `index` is its position among all steps from its state; an `ActionModel` needs none. */
interface Taken<A> {
  readonly action: A;
  readonly index?: number | undefined;
}

/** A step in a form that survives shrinking: `branch` is its position among the successors of its action. */
interface Move<A> {
  readonly action: A;
  readonly branch: number;
}

const choicesOf = <S, A extends ActionValue>(model: StateModel<S, A>): ((state: S) => Choice<S, A>[]) => {
  const successors = stepsOf(model);
  return (state) => {
    const choices: Choice<S, A>[] = [];
    successors(state, (action, next) => {
      choices.push({ action, next, groups: model.groupsOf?.(action) ?? [nameOfAction(model, action), choices.length] });
    });
    return choices;
  };
};

/** Chooses one of the groups at `level`, each with the same chance whatever its size. */
const oneGroup = <S, A>(random: Random, choices: readonly Choice<S, A>[], level: number): Choice<S, A>[] => {
  const group = random.pick([...new Set(choices.map(({ groups }) => groups[level]))]);
  return choices.filter(({ groups }) => groups[level] === group);
};

class Walks<S, A extends ActionValue> {
  readonly #model: StateModel<S, A>;
  readonly #stepsFrom: (state: S) => Choice<S, A>[];
  readonly #initial: readonly S[];
  readonly #judge: Judge<S, A>;
  readonly #key: StateKey<S, A>;
  /** The initial state of the latest walk. */
  #first: S;
  readonly #taken = new Set<string>();
  #walks = 0;
  #steps = 0;
  #isInterrupted = false;

  constructor(model: StateModel<S, A>) {
    this.#model = model;
    this.#stepsFrom = choicesOf(model);
    this.#initial = initialStatesOf(model);
    this.#judge = new Judge(model);
    this.#key = new StateKey(model, false);
    if (this.#initial.length === 0)
      throw new ModelFault('no-initial-state', `the model ${model.name} has no initial state`);
    this.#first = this.#initial[0] as S;
  }

  *run({
    seed = 1,
    walks = 1_000,
    steps = 200,
    timeLimitMs = Infinity,
    signal,
    priorities = false,
    nowMs = () => performance.now(),
  }: WalkOptions): Generator<void, Walked<S, A>> {
    const random = new Random(seed);
    const endMs = nowMs() + timeLimitMs;
    const nameOf = (action: A): string => nameOfAction(this.#model, action);
    const scheduler = priorities ? new Priorities(random, nameOf, this.#first) : undefined;
    let isLate = false;
    const goesOn = (): boolean => {
      isLate ||= nowMs() >= endMs;
      return !isLate && !this.#isInterrupted && signal?.aborted !== true;
    };
    let broken: readonly Taken<A>[] | undefined;
    while (this.#walks < walks && broken === undefined && goesOn()) {
      this.#walks++;
      broken = yield* this.#walk(random, steps, goesOn, scheduler);
      yield;
    }
    const reached = Object.fromEntries(this.#judge.totals.reached);
    const found = broken === undefined ? [] : [yield* this.#shortest(broken)];
    const scope = scopeOf(this.#model, [...this.#taken], [...this.#judge.totals.classes.keys()], found);
    return {
      walks: this.#walks,
      steps: this.#steps,
      reached,
      ...(found.length === 0 && withoutStates(this.#judge.totals)),
      ...scope,
      ...withoutLiveness(this.#model, scope),
      ...(isLate ? { stopped: 'time' as const } : {}),
    };
  }

  /** Takes one walk. Returns its steps if it found a violation. */
  *#walk(
    random: Random,
    stepsMax: number,
    goesOn: () => boolean,
    priorities: Priorities<A> | undefined,
  ): Generator<void, readonly Taken<A>[] | undefined> {
    this.#model.monitor?.start(this.#judge.totals);
    this.#first = random.pick(this.#initial);
    let state = this.#first;
    const taken: Taken<A>[] = [];
    priorities?.beginWalk();
    if (!this.#judge.enter(0, state) && this.#judge.found.length === 0) return undefined;
    while (this.#judge.found.length === 0 && taken.length < stepsMax && goesOn()) {
      const next = priorities ? this.#nextBy(priorities, random, state) : this.#next(random, state);
      this.#isInterrupted = this.#model.monitor?.expanded(state) === false;
      if (next === undefined) break;
      taken.push({ action: next.action, index: next.index });
      if (this.#model.scope !== undefined) this.#taken.add(nameOfAction(this.#model, next.action));
      state = next.next;
      this.#steps++;
      yield;
    }
    return this.#judge.found.length === 0 ? undefined : taken;
  }

  /** Chooses and checks a random step. Returns `undefined` if the walk cannot continue. */
  #next(random: Random, state: S): (Emission<S, A> & Taken<A>) | undefined {
    const all = this.#stepsFrom(state);
    const left = [...all];
    if (this.#isEnd(state, left)) this.#judge.end(0, state);
    while (left.length > 0) {
      // Every other walk chooses the action first, so that one with many instances does not starve the others. The
      // remaining walks choose among all instances, as TLC does, so that a single action such as a reset stays rare.
      const instances = this.#walks % 2 === 1 ? oneGroup(random, left, 0) : left;
      const emission = random.pick(oneGroup(random, instances, 1));
      left.splice(left.indexOf(emission), 1);
      if (this.#takes(state, emission)) return { ...emission, index: all.indexOf(emission) };
    }
    return undefined;
  }

  /** As `#next`, for the first action in the order of `priorities` that changes the state. */
  #nextBy(priorities: Priorities<A>, random: Random, state: S): (Emission<S, A> & Taken<A>) | undefined {
    // In a `SuccessorModel`, one action may lead to several states, so priorities of actions cannot order the steps.
    if ('successors' in this.#model) return this.#next(random, state);
    for (const emission of orderedSteps(this.#model, state, (actions) => priorities.order(actions)))
      if (emission.next !== state && this.#takes(state, emission)) return emission;
    const checksEnds = this.#model.properties.some(({ kind }) => kind === 'noDeadlock');
    if (checksEnds && this.#isEnd(state, this.#stepsFrom(state))) this.#judge.end(0, state);
    return undefined;
  }

  /** Judges a step. The walk takes it if it stays within the bounds or breaks a property. */
  #takes(state: S, { action, next }: Emission<S, A>): boolean {
    const known = this.#judge.found.length;
    const isInside = this.#judge.enter(0, next);
    this.#judge.step(0, state, action, next);
    return isInside || this.#judge.found.length > known;
  }

  /** Whether no step changes the state. */
  #isEnd(state: S, steps: readonly Emission<S, A>[]): boolean {
    return steps.every(({ next }) => next === state || this.#key.isOne(state, next));
  }

  /** Shrinks the violation's trace by trying to remove each step, from last to first. */
  *#shortest(taken: readonly Taken<A>[]): Generator<void, FoundViolation<S, A>> {
    const [first] = this.#judge.found;
    let kept = this.#movesOf(taken);
    let { violation } = first as NonNullable<typeof first>;
    for (let at = kept.length - 1; at >= 0;) {
      const fewer = kept.toSpliced(at, 1);
      const again = this.#violationAfter(fewer, first?.property);
      if (again !== undefined) {
        violation = again;
        kept = fewer;
        at = Math.min(at, kept.length - 1);
      } else at--;
      yield;
    }
    const states = this.#statesAlong(kept) as readonly S[];
    const trace = states.map((state, i): ShownStep<S, A> => {
      const action = kept[i - 1]?.action;
      const shown = action === undefined ? undefined : shownAction(this.#model, action);
      return { action: shown, state: shownState(this.#model, state, stateMax), taken: action, value: state };
    });
    return { ...violation, trace, loopFrom: undefined };
  }

  #movesOf(taken: readonly Taken<A>[]): readonly Move<A>[] {
    if (!('successors' in this.#model)) return taken.map(({ action }) => ({ action, branch: 0 }));
    let state = this.#first;
    return taken.map(({ action, index = 0 }) => {
      const steps = this.#stepsFrom(state);
      state = (steps[index] as Choice<S, A>).next;
      return { action, branch: steps.slice(0, index).filter((other) => equalValues(other.action, action)).length };
    });
  }

  /** The states along `moves`, if they are possible in this order. */
  #statesAlong(moves: readonly Move<A>[]): readonly S[] | undefined {
    const states = [this.#first];
    for (const { action, branch } of moves) {
      const successors = successorsBy(this.#model, states.at(-1) as S, action);
      if (successors.length === 0) return undefined;
      // Once shrinking has removed an earlier step, the action may have fewer successors.
      states.push(successors[Math.min(branch, successors.length - 1)] as S);
    }
    return states;
  }

  /** The violation of `property`, if `moves` are possible in this order and the last one breaks it. */
  #violationAfter(moves: readonly Move<A>[], property: string | undefined): Violation | undefined {
    const states = this.#statesAlong(moves);
    if (states === undefined) return undefined;
    if (!states.slice(0, -1).every((state) => isWithin(this.#model, state))) return undefined;
    const judge = new Judge(this.#model);
    const last = states.at(-1) as S;
    const isInside = judge.enter(0, last);
    const [before, move] = [states.at(-2), moves.at(-1)];
    if (before !== undefined && move !== undefined) judge.step(0, before, move.action, last);
    if (isInside && this.#isEnd(last, this.#stepsFrom(last))) judge.end(0, last);
    return judge.found.find((found) => found.property === property)?.violation;
  }
}

/**
 * Takes random walks within the bounds of `model`, until one violates a state or step property. Liveness is not
 * checked. Throws `ModelFault` on an error in the model.
 */
export const randomWalks = async <S, A extends ActionValue>(
  model: StateModel<S, A>,
  options: WalkOptions = {},
): Promise<Walked<S, A>> => {
  const watch = watchOver(model, options.stepMsMax);
  const walks = watch(() => new Walks(model));
  return (await inSlices(watch, walks.run(options), () => false)) as Walked<S, A>;
};
