/**
 * Finds counterexamples to induction in a small model with a SAT solver. Mutation seldom reaches those that need three
 * ballots, and the prover takes seconds for each. No proof depends on this search.
 */
import type { Language } from '../language/language.js';
import { Sample } from '../model/sample.js';
import type { World } from '../model/world.js';
import type { Transition } from '../search/learner.js';
import type { Lemma } from '../search/lemma.js';
import { not, OFF, Unencodable, type Wire } from './circuit.js';
import { frameOf, Grounder, type SymbolicState } from './grounder.js';
import { SatSolver } from './sat.js';
import { type Path, States } from './states.js';

/** The questions about one way through the next-state action. */
interface Inquiry extends Path {
  solver: SatSolver;
  /** For each violation that is impossible, the hypotheses that make it so. */
  readonly cores: Map<Wire, (readonly Wire[])[]>;
}

const workMax = 20_000_000;

export class Finder {
  readonly #world: World;
  readonly #language: Language;
  readonly #grounder: Grounder;
  readonly #states: States;
  readonly #before: SymbolicState;
  readonly #inquiries: Inquiry[];
  readonly #tick: () => void;

  /** Throws `Unencodable`. */
  constructor(world: World, language: Language, tick: () => void) {
    this.#world = world;
    this.#language = language;
    this.#tick = tick;
    this.#grounder = new Grounder(world);
    this.#states = new States(world, this.#grounder, language.vocabulary.typing.variables);
    this.#before = this.#states.arbitrary();
    this.#inquiries = this.#states
      .pathsFrom(this.#before, language.vocabulary.next)
      .map((path) => ({ ...path, solver: new SatSolver(this.#grounder.algebra, tick), cores: new Map() }));
  }

  /** A step from a state that the claims and the lemmas allow to one that they do not. Throws `Unencodable`. */
  find(lemmas: readonly Lemma[]): Transition | undefined {
    const { goals } = this.#language.vocabulary;
    const formulas = [...goals, ...lemmas.map(({ formula }) => formula)];
    const held = formulas.map((formula) => this.#grounder.truth(formula, frameOf(this.#before)));
    const isHeld = new Set(held);
    for (const [i, formula] of formulas.entries())
      for (const inquiry of this.#inquiries) {
        const violation = not(this.#grounder.truth(formula, frameOf(inquiry.next)));
        if (violation === OFF || isHeld.has(not(violation))) continue;
        const cores = inquiry.cores.getOrInsert(violation, []);
        if (cores.some((core) => core.every((wire) => isHeld.has(wire)))) continue;
        this.#tick();
        const wires = [inquiry.guard, violation, ...held];
        const answer = inquiry.solver.solve(wires, workMax);
        if (answer.result === 'sat') {
          const lemma = lemmas[i - goals.length];
          const [before, after] = this.#samplesOf(inquiry, wires, answer.inputs);
          const isBroken = lemma ? !lemma.holdsIn(after) : this.#world.violatedIn(after.state) !== undefined;
          const isAllowed =
            this.#world.violatedIn(before.state) === undefined && lemmas.every((one) => one.holdsIn(before));
          if (!isBroken || !isAllowed) throw new Unencodable('the evaluator disagrees with the circuit');
          return { before, after, isUnsafe: lemma === undefined, cause: `${inquiry.name} ${lemma?.key ?? i}` };
        }
        cores.push(answer.result === 'unsat' ? answer.core.filter((wire) => isHeld.has(wire)) : []);
      }
    return undefined;
  }

  /** Leaves out each element of a set that the step does not need. It may be unreachable for another reason. */
  #samplesOf({ next }: Path, wires: readonly Wire[], inputs: Set<Wire>): [Sample, Sample] {
    const { algebra } = this.#grounder;
    for (let size = 0; size !== inputs.size;) {
      size = inputs.size;
      for (const input of inputs.intersection(this.#states.memberships)) {
        inputs.delete(input);
        if (!wires.every(algebra.simulate(inputs))) inputs.add(input);
      }
    }
    const isOn = algebra.simulate(inputs);
    const sampleOf = (state: SymbolicState): Sample => new Sample(this.#world, this.#states.concrete(state, isOn));
    return [sampleOf(this.#before), sampleOf(next)];
  }
}
