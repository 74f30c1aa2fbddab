/** Builds the queries for one goal. */
import type { Conjunct } from '../claim.js';
import type { Context } from '../counterexample/search.js';
import { axiomsFor } from '../encoding/axioms.js';
import { and, conjuncts, type Expr, must, nodesOf, not } from '../logic/expr.js';
import { miniscoped } from '../logic/miniscope.js';
import { relaxedScriptOf } from '../logic/relax.js';
import { alternates, simplify, witnessed } from '../logic/rewrite.js';
import { print, scriptOf } from '../logic/smt.js';
import type { Goal, Obligation } from '../obligations.js';
import type { Answer, Solver } from '../solver/solver.js';

/** Each attempt uses true hypotheses and a goal that is at least as strong, so `unsat` from any of them is a proof. */
export interface Attempt {
  /** `few` drops the other forall-exists conjuncts of the invariant, and `lemmas` adds the goals proved so far. */
  readonly hypotheses: 'named' | 'few' | 'all' | 'lemmas';
  readonly budget: number;
  readonly relaxes?: boolean;
  readonly matches?: boolean;
  readonly hasAllAxioms?: boolean;
  readonly miniscopes?: boolean;
}

/** How a goal was proved. */
export interface Proof {
  /** One query, or one for each case of the goal. */
  readonly method: Attempt | { readonly cases: 'named' | 'all' };
  /** If a search chose the named hypotheses, the names of their conjuncts. */
  readonly by?: readonly string[] | undefined;
  /** The scripts that were `unsat`. */
  readonly scripts: readonly string[];
}

/** The part of the goal that is not literally among the hypotheses. */
const remainderOf = (formula: Expr, given: readonly Expr[]): Expr => {
  const known = new Set(given.map((f) => print(f)));
  return simplify(and(...conjuncts(simplify(must(formula))).filter((f) => !known.has(print(f)))), given);
};

/** The queries for a goal. `lemmas` are goals that have been proved in the same situation. */
export class Queries {
  readonly context: Context;
  readonly obligation: Obligation;
  readonly goal: Goal;
  /** Everything that is known in the goal's situation. */
  readonly given: readonly Expr[];
  /** What is left to prove. */
  readonly target: Expr;
  readonly #lemmas: readonly Expr[];
  readonly #solver: Pick<Solver, 'check'>;

  constructor(
    context: Context,
    obligation: Obligation,
    goal: Goal,
    lemmas: readonly Expr[],
    solver: Pick<Solver, 'check'> = context.solver,
  ) {
    this.context = context;
    this.obligation = obligation;
    this.goal = goal;
    this.given = [...context.problem.facts, ...goal.situation.held, ...goal.situation.guards];
    this.target = remainderOf(goal.formula, this.given);
    this.#lemmas = lemmas;
    this.#solver = solver;
  }

  /** The queries if the goal's conjunct named these conjuncts of the invariant in a `By`. */
  naming(uses: readonly Conjunct[]): Queries {
    const goal = { ...this.goal, named: this.goal.by?.named(uses) };
    return new Queries(this.context, this.obligation, goal, this.#lemmas, this.#solver);
  }

  /** The queries for another solver, if the invariant said only `held`, which must be a part of what it says. */
  restricted(held: readonly Expr[], solver: Pick<Solver, 'check'>): Queries {
    const goal = { ...this.goal, situation: { ...this.goal.situation, held } };
    return new Queries(this.context, this.obligation, goal, this.#lemmas, solver);
  }

  /** Asks whether the goal can be false, or only whether `violation`, which is one way for it to be false, can hold. */
  async ask(attempt: Attempt, seed: number, violation?: Expr): Promise<{ answer: Answer; script: string }> {
    const { relaxes = false, hasAllAxioms = false, miniscopes = false } = attempt;
    const stated = [...this.hypothesesFor(attempt.hypotheses), violation ?? this.#violationFor(attempt)];
    const axioms = axiomsFor(stated, this.context.problem.encoder.named, hasAllAxioms);
    const formulas = [...(miniscopes ? stated.map(miniscoped) : stated), ...axioms];
    const script = relaxes ? relaxedScriptOf(formulas) : scriptOf(formulas);
    const label = `${this.obligation.action} ${this.obligation.conjunct.name}`;
    return { answer: await this.#solver.check(script, { ...attempt, label, seed }), script };
  }

  hypothesesFor(choice: Attempt['hypotheses']): readonly Expr[] {
    const { given, goal } = this;
    const { facts } = this.context.problem;
    if (choice === 'named') return [...facts, ...(goal.named ?? [])];
    if (choice === 'lemmas') return [...given, ...this.#lemmas.map((lemma) => remainderOf(lemma, given))];
    if (choice === 'all' || this.obligation.kind === 'refinement') return given;
    const { held, guards } = goal.situation;
    return [...facts, ...held.filter((f) => !alternates(f)), ...goal.own.filter((f) => alternates(f)), ...guards];
  }

  #violationFor({ hypotheses }: Attempt): Expr {
    if (hypotheses !== 'few' || this.obligation.kind !== 'refinement') return not(this.target);
    const terms = nodesOf(this.given).filter(({ kind, args }) => kind === 'symbol' && args.length === 0);
    return not(witnessed(this.target, terms, this.given));
  }
}
