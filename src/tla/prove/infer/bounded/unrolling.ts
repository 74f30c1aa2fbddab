/**
 * Bounded model checking, for the states that random walks seldom reach. A round offers each action twice, once for
 * each member of a quorum, in the order in which the actions enable each other. A ballot then takes about one round.
 */
import type { State } from '../../../compiler/emitter.js';
import { applies, bodyOf, isAction, partOf } from '../language/formula.js';
import type { Formula } from '../language/tree.js';
import type { Vocabulary } from '../language/vocabulary.js';
import { fingerprintOf } from '../model/sample.js';
import { faultOf, Violated } from '../model/walks.js';
import type { Step, World } from '../model/world.js';
import { not, ON, type Wire } from './circuit.js';
import { frameOf, Grounder, type SymbolicState } from './grounder.js';
import { SatSolver } from './sat.js';
import { States } from './states.js';
import type { Guarded, Symbolic } from './symbolic.js';

const initialMax = 30;

/** The disjuncts of an action, each under its quantifiers. */
const actionsIn = (action: Formula): Formula[] => {
  if (action.kind === 'defined' && isAction(action)) return actionsIn(bodyOf(action));
  if (applies(action, '\\/')) return action.args.flatMap(actionsIn);
  if (!applies(action, '\\E')) return [action];
  return actionsIn(partOf(action, 1)).map((body) => ({ ...action, args: [partOf(action, 0), body] }));
};

class Unrolling {
  readonly #world: World;
  readonly #grounder: Grounder;
  readonly #states: States;
  readonly #tick: () => void;
  #actions: readonly Formula[];
  readonly #trail: SymbolicState[];
  /** For each number of rounds, the length of the trail. */
  readonly #ends = [1];

  /** Throws `Unencodable`. */
  constructor(world: World, { typing, next }: Vocabulary, tick: () => void) {
    this.#world = world;
    this.#tick = tick;
    this.#grounder = new Grounder(world);
    this.#states = new States(world, this.#grounder, typing.variables);
    this.#actions = actionsIn(next);
    const initial = world.initial.slice(0, initialMax);
    const wires = this.#grounder.algebra.oneOf(initial.length);
    const named = (state: State): SymbolicState =>
      new Map(world.claim.modules.variables.map(({ name, slot }) => [name, state[slot] as Symbolic]));
    this.#trail = [this.#merged(initial.map((state, i) => [named(state), wires[i] as Wire]))];
  }

  /** Throws `Violated` if it finds a behavior of at most this many rounds that violates a goal. */
  refute(goals: readonly Formula[], rounds: number, workMax: number): void {
    const { algebra } = this.#grounder;
    while (this.#ends.length <= rounds) this.#addRound();
    const trail = this.#trail.slice(0, this.#ends[rounds]);
    const last = frameOf(trail.at(-1) as SymbolicState);
    const holds = algebra.all(goals.map((goal) => this.#grounder.truth(goal, last)));
    const answer = new SatSolver(algebra, this.#tick).solve([not(holds)], workMax);
    if (answer.result !== 'sat') return;
    const isOn = algebra.simulate(answer.inputs);
    this.#replay(trail.map((state) => this.#states.concrete(state, isOn)));
  }

  /** The evaluator takes the steps again, so that a mistake in the circuit cannot give a false trace. */
  #replay(states: readonly State[]): void {
    const first = states[0] as State;
    const steps: Step[] = [];
    for (const key of states.map((state) => fingerprintOf(state))) {
      const before = steps.at(-1)?.next ?? first;
      if (key === fingerprintOf(before)) continue;
      const step = this.#world.stepsFrom(before).find(({ next }) => fingerprintOf(next) === key);
      const fault = step && faultOf(this.#world, before, step);
      if (step === undefined || fault === 'outside') return;
      steps.push(step);
      if (fault !== undefined) throw new Violated(this.#world, { first, steps });
    }
  }

  #addRound(): void {
    const order = new Set<Formula>();
    for (let size = -1; size < order.size;) {
      size = order.size;
      for (const action of this.#actions)
        if (!order.has(action) && this.#offer(action) && order.add(action)) this.#offer(action);
    }
    this.#actions = [...order.union(new Set(this.#actions))];
    this.#ends.push(this.#trail.length);
  }

  /** Adds a step that takes the action or does nothing. Returns false if the action is plainly disabled. */
  #offer(action: Formula): boolean {
    const { algebra } = this.#grounder;
    const state = this.#trail.at(-1) as SymbolicState;
    this.#tick();
    const paths = this.#states.pathsFrom(state, action);
    if (paths.length === 0) return false;
    const choices = algebra.oneOf(paths.length + 1).slice(1);
    const taken = paths.map(
      ({ guard, next }, i): Guarded<SymbolicState> => [next, algebra.and(guard, choices[i] ?? ON)],
    );
    this.#trail.push(this.#merged([[state, not(algebra.any(taken.map(([, wire]) => wire)))], ...taken]));
    return true;
  }

  #merged(options: readonly Guarded<SymbolicState>[]): SymbolicState {
    return new Map(
      this.#world.claim.modules.variables.map(({ name }) => {
        const values = options.map(([state, wire]): Guarded => [state.get(name) as Symbolic, wire]);
        const [first] = values[0] as Guarded;
        return [name, values.every(([value]) => value === first) ? first : this.#grounder.algebra.merged(values)];
      }),
    );
  }
}

/** Throws `Violated` if it finds a behavior that violates a given claim, or `Unencodable`. */
export const searchBounded = (world: World, vocabulary: Vocabulary, tick: () => void): void => {
  const unrolling = new Unrolling(world, vocabulary, tick);
  for (const rounds of [2, 3, 4]) unrolling.refute(vocabulary.goals, rounds, rounds === 2 ? 5_000_000 : 25_000_000);
};
