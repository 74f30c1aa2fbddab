/** Finds the reasons why a proof may be empty: contradictory assumptions, no initial state, or a dead action. */
import { sizes, smallModel } from './counterexample/model.js';
import type { Context } from './counterexample/search.js';
import { axiomsFor } from './encoding/axioms.js';
import { and, type Expr, or } from './logic/expr.js';
import { scriptOf } from './logic/smt.js';
import type { Situation } from './obligations.js';
import { Refusal } from './refusal.js';
import { SolverFailure } from './solver/process.js';
import type { Answer } from './solver/solver.js';

const anyOf = (situations: readonly Situation[]): Expr =>
  or(...situations.map(({ held, guards }) => and(...held, ...guards)));

const check = ({ problem, solver }: Context, label: string, budget: number, ...more: Expr[]): Promise<Answer> => {
  const formulas = [...problem.facts, ...more];
  const axioms = axiomsFor(formulas, problem.encoder.named, true);
  return solver.check(scriptOf([...formulas, ...axioms]), { label, budget, matches: true });
};

/** Returns warnings. Rejects with a `Refusal` if the spec has no behavior, because every claim about it would hold. */
export const checkInitialState = async (context: Context): Promise<string[]> => {
  const { problem, solver } = context;
  const { claim, encoder, facts, initial } = problem;
  const answer = await check(context, 'initial state', 0.1, anyOf(initial));
  if (answer === 'unsat') {
    if ((await solver.check('', { label: 'self-test', budget: 1 })) === 'unsat')
      throw new SolverFailure('the solver reports a contradiction in an empty query; use another solver');
    if ((await check(context, 'assumptions', 0.3)) === 'unsat')
      throw new Refusal('the assumptions are contradictory; correct or remove one', claim.assumptions[0]?.term.span);
    throw new Refusal(
      'no state satisfies the initial predicate; correct it or the assumptions',
      claim.spec.init[0]?.term.span,
    );
  }
  // The axioms about named sets are incomplete, so with them `sat` does not show that a state exists.
  const formulas = [...facts, anyOf(initial)];
  if (answer === 'sat' && axiomsFor(formulas, encoder.named, true).length === 0) return [];
  for (const size of sizes) if ((await smallModel(solver, encoder.named, formulas, size)) !== undefined) return [];
  return [
    'no initial state was found, so the assumptions may be contradictory; check the module with ironkeel explore',
  ];
};

/** A warning for each action that is shown to be disabled in every state that satisfies the invariant. */
export const deadActions = async (context: Context): Promise<string[]> => {
  const warnings: string[] = [];
  const { actions } = context.problem;
  const stepsOf = (name: string): Situation[] =>
    [...actions.values()].flat().filter(({ path }) => path.name === name || path.within.includes(name));
  for (const name of actions.keys())
    if ((await check(context, `${name} enabled`, 0.03, anyOf(stepsOf(name)))) === 'unsat')
      warnings.push(`the action ${name} can never run: it is disabled in every state that satisfies the invariant`);
  return warnings;
};
