/** Looks for a small counterexample to a goal that the evaluator confirms. */
import { TlaError } from '../../syntax/source.js';
import type { Claim } from '../claim.js';
import { Restart } from '../encoding/constants.js';
import { and, conjuncts, type Expr, isArithmetic, may, must, nodesOf, not } from '../logic/expr.js';
import { simplify } from '../logic/rewrite.js';
import type { Goal, Obligation, Problem } from '../obligations.js';
import { Refusal } from '../refusal.js';
import type { Solver } from '../solver/solver.js';
import { type Evaluation, evaluate } from './confirm.js';
import { type Model, smallModel } from './model.js';
import { type Scene, sceneReader } from './scene.js';
import type { Size } from './universe.js';

/** What deciding a goal needs. */
export interface Context {
  readonly problem: Problem;
  readonly solver: Solver;
  /** Loads a copy of the claim for the evaluator. */
  readonly reload: () => Claim;
}

/** A confirmed counterexample. */
export interface Confirmed {
  readonly scene: Scene;
  /** Where the evaluator cut off Nat and Int, if it had to. */
  readonly integersMax: number | undefined;
}

/** Whether the expression may be more than a step or two away from the numbers in a small state. */
const isFar = ({ op, args, value }: Expr): boolean =>
  isArithmetic(op) ? op === '*' || args.every(({ kind }) => kind !== 'literal') : Math.abs(Number(value)) > 2;

/** Whether the goal asks for an integer that may lie beyond the cut, so that the evaluator would wrongly refute it. */
const mayNeedLargeWitness = (e: Expr, isPositive = true): boolean =>
  isPositive && e.bound.some(({ sort }) => sort === 'Int')
    ? nodesOf([e]).some((inner) => inner.sort === 'Int' && isFar(inner))
    : e.args.some((arg) => mayNeedLargeWitness(arg, isPositive !== (e.op === 'not')));

/** The search for a counterexample to one goal. */
export class Search {
  /** Why the first candidate was not confirmed. */
  doubt: string | undefined;
  readonly #context: Context;
  readonly #obligation: Obligation;
  readonly #goal: Goal;

  constructor(context: Context, obligation: Obligation, goal: Goal) {
    this.#context = context;
    this.#obligation = obligation;
    this.#goal = goal;
  }

  /** Tries these universes in order, each with this share of the usual limits. */
  async run(sizes: readonly Size[], share = 1): Promise<Confirmed | undefined> {
    const { problem, solver } = this.#context;
    const { situation, formula } = this.#goal;
    const { constants, named } = problem.encoder;
    const violation = and(
      ...constants.facts,
      ...(situation.start?.guards ?? []),
      ...situation.path.guards,
      not(formula),
    );
    // A possible violation may rest on an unspecified value. If it is not confirmed, a certain one may still exist.
    const variants = [...new Set([may(violation), must(violation)].map((f) => simplify(f)))].map(conjuncts);
    for (const size of sizes)
      for (const formulas of variants) {
        const model = await smallModel(solver, named, formulas, size, share);
        if (model === undefined) break;
        const confirmed = this.#confirm(model, formulas);
        if (confirmed !== undefined) return confirmed;
      }
    return undefined;
  }

  #confirm(model: Model, formulas: readonly Expr[]): Confirmed | undefined {
    const { problem, reload } = this.#context;
    const isViolation = ({ hypotheses, goal }: Evaluation): boolean =>
      hypotheses.every((holds) => holds === true) && goal === false;
    try {
      const read = sceneReader(problem, this.#goal.situation, formulas);
      for (const separates of [true, false]) {
        const claim = reload();
        const scene = read(model, claim.modules.atoms, separates);
        const exact = evaluate(claim, this.#obligation, scene);
        if (isViolation(exact)) return { scene, integersMax: undefined };
        if (exact.goal === true) continue;
        const integersMax = model.universe.size.top + 2;
        const cut = evaluate(claim, this.#obligation, scene, integersMax);
        const hypotheses = cut.hypotheses.map((holds, i) => exact.hypotheses[i] === true || holds);
        const goal = exact.goal !== false && mayNeedLargeWitness(this.#goal.formula) ? exact.goal : cut.goal;
        if (isViolation({ hypotheses, goal })) return { scene, integersMax };
        const error = [...hypotheses, goal].find((result) => result instanceof TlaError);
        if (!separates && !hypotheses.includes(false)) this.doubt ??= error?.message;
      }
    } catch (error) {
      if (error instanceof Refusal) this.doubt ??= error.message;
      else if (error instanceof Restart) this.doubt ??= 'the structure of a constant is not known; add an ASSUME';
      else throw error;
    }
    return undefined;
  }
}
