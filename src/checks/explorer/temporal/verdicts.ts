/** Decides temporal properties on the behavior graph, and finds those that hold only vacuously. */
import type { StateTable } from '../state-table.js';
import { type BehaviorGraph, truthByLetter } from './behavior-graph.js';
import { casesOf } from './cases.js';
import { type Behavior, prepareSearch } from './counterexample.js';
import { conjunctsOf, type Formula, isTemporal, type TemporalSpec } from './formula.js';

/** Runs work in slices. The result is `undefined` once a limit has stopped the search. */
type Sliced = <T>(work: Generator<void, T>) => Promise<T | undefined>;

/** The premise of `P => Q`, `[](P => Q)` or `P ~> Q`. If no behavior satisfies it, the formula holds vacuously. */
const premiseOf = <S>(formula: Formula<S>): Formula<S> | undefined => {
  if (formula.kind === 'always') {
    const operand = premiseOf(formula.operand);
    return operand && { kind: 'eventually', operand };
  }
  const first = formula.kind === 'or' ? formula.operands[0] : undefined;
  return first?.kind === 'not' ? first.operand : undefined;
};

/**
 * Checks temporal properties. If a limit stops the search, the counterexamples found so far are valid, but the absence
 * of a counterexample and the vacuity warnings mean nothing.
 */
export class Verdicts<S> {
  readonly #graph: BehaviorGraph<S>;
  readonly #spec: TemporalSpec<S>;
  readonly #table: StateTable;
  readonly #sliced: Sliced;
  #hasBehavior: boolean | undefined;

  constructor(graph: BehaviorGraph<S>, spec: TemporalSpec<S>, table: StateTable, sliced: Sliced) {
    this.#graph = graph;
    this.#spec = spec;
    this.#table = table;
    this.#sliced = sliced;
  }

  /** A fair behavior that violates `formula`. */
  async counterexample(formula: Formula<S>): Promise<Behavior | undefined> {
    for (const operand of conjunctsOf(formula)) {
      const behavior = await this.#satisfying({ kind: 'not', operand });
      if (behavior !== undefined) return behavior;
    }
    return undefined;
  }

  /**
   * A warning, if the property holds only because it applies to no behavior. `isCut` says whether the model's bounds
   * excluded any states.
   */
  async vacuity(name: string, formula: Formula<S>, isCut: boolean): Promise<string | undefined> {
    const within = isCut ? ' that stays within the bounds' : '';
    this.#hasBehavior ??= (await this.#satisfying({ kind: 'and', operands: [] })) !== undefined;
    if (!this.#hasBehavior)
      return `the property ${name} holds vacuously: no behavior${within} satisfies the fairness conditions`;
    const conjuncts = conjunctsOf(formula);
    let count = 0;
    for (const premise of conjuncts.map(premiseOf))
      if (premise !== undefined && !(await this.#isPossible(premise, isCut))) count++;
    if (count === 0) return undefined;
    const part = count === conjuncts.length ? '' : ` in ${count} of its ${conjuncts.length} conjuncts`;
    return `the property ${name} holds vacuously${part}: no fair behavior${within} satisfies the premise`;
  }

  /** Whether `vacuity` has found that no behavior at all satisfies the fairness conditions. */
  get hasNoBehavior(): boolean {
    return this.#hasBehavior === false;
  }

  async #isPossible(premise: Formula<S>, isCut: boolean): Promise<boolean> {
    if (premise.kind === 'eventually' && !isTemporal(premise.operand)) {
      if (!truthByLetter(this.#graph, premise.operand).includes(1)) return false;
      // If fairness constrains only the model's own steps, every reachable state has a fair continuation. Unless bounds
      // or assumptions exclude behaviors, reaching the premise is therefore enough, and no search is needed.
      if (!isCut && this.#spec.assumptions.length === 0) return true;
    }
    return (await this.#satisfying(premise)) !== undefined;
  }

  async #satisfying(formula: Formula<S>): Promise<Behavior | undefined> {
    const { fairness, assumptions } = this.#spec;
    for (const one of casesOf<S>({ kind: 'and', operands: [formula, ...assumptions] })) {
      const search = await this.#sliced(prepareSearch(this.#graph, fairness, one, this.#table));
      const behavior = search?.();
      if (behavior !== undefined) return behavior;
    }
    return undefined;
  }
}
