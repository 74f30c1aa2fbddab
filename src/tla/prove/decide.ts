/** Decides one goal. Solvers are erratic on quantifiers, so several short attempts do better than one long attempt. */
import { sizes } from './counterexample/model.js';
import { type Confirmed, type Context, Search } from './counterexample/search.js';
import { axiomsFor } from './encoding/axioms.js';
import { and, conjuncts, type Expr, must, nodesOf, not, TRUE } from './logic/expr.js';
import { relaxedScriptOf } from './logic/relax.js';
import { alternates, simplify, witnessed } from './logic/rewrite.js';
import { print, scriptOf } from './logic/smt.js';
import type { Goal, Obligation } from './obligations.js';

/** What became of a goal. */
export type Decision =
  | { readonly result: 'proved' }
  | { readonly result: 'counterexample'; readonly confirmed: Confirmed }
  | { readonly result: 'unknown'; readonly doubt: string | undefined; readonly isSatisfiable: boolean };

/** Each attempt uses true hypotheses and a goal that is at least as strong, so `unsat` from any of them is a proof. */
interface Attempt {
  /** `few` drops the other forall-exists conjuncts of the invariant, and `lemmas` adds the goals proved so far. */
  readonly hypotheses: 'named' | 'few' | 'all' | 'lemmas';
  readonly budget: number;
  readonly relaxes?: boolean;
  readonly matches?: boolean;
  readonly hasAllAxioms?: boolean;
}

/** These come first for a conjunct that names its hypotheses. */
const namedAttempts: readonly Attempt[] = [
  { hypotheses: 'named', budget: 0.1, matches: true },
  { hypotheses: 'few', budget: 0.1, matches: true },
  { hypotheses: 'named', budget: 1.2, matches: true, hasAllAxioms: true },
  { hypotheses: 'named', budget: 1.2, relaxes: true },
];

const quickAttempts: readonly Attempt[] = [
  { hypotheses: 'all', budget: 0.1, matches: true, hasAllAxioms: true },
  { hypotheses: 'few', budget: 0.1, relaxes: true },
];

const shortAttempts: readonly Attempt[] = [
  { hypotheses: 'few', budget: 0.1, matches: true },
  { hypotheses: 'few', budget: 0.3, relaxes: true },
  { hypotheses: 'all', budget: 0.3, matches: true, hasAllAxioms: true },
  { hypotheses: 'all', budget: 0.6, relaxes: true },
];

const longAttempts: readonly Attempt[] = [
  { hypotheses: 'few', budget: 1.2, relaxes: true, matches: true, hasAllAxioms: true },
  { hypotheses: 'all', budget: 1.2, hasAllAxioms: true },
  { hypotheses: 'lemmas', budget: 1.2, relaxes: true, hasAllAxioms: true },
  { hypotheses: 'lemmas', budget: 2, matches: true, hasAllAxioms: true },
  { hypotheses: 'few', budget: 2, relaxes: true },
  { hypotheses: 'all', budget: 4, relaxes: true },
];

/** The part of the goal that is not literally among the hypotheses. */
const remainderOf = (formula: Expr, given: readonly Expr[]): Expr => {
  const known = new Set(given.map((f) => print(f)));
  return simplify(and(...conjuncts(simplify(must(formula))).filter((f) => !known.has(print(f)))), given);
};

/**
 * `lemmas` are goals that have been proved in the same situation. `isQuick` is for a goal that is probably false, and
 * needs no counterexample. Rejects with a `SolverFailure` or a `Refusal`.
 */
export const decide = async (
  context: Context,
  obligation: Obligation,
  goal: Goal,
  lemmas: readonly Expr[],
  isQuick = false,
): Promise<Decision> => {
  const { problem, solver } = context;
  const { held, guards } = goal.situation;
  const given = [...problem.facts, ...held, ...guards];
  const target = remainderOf(goal.formula, given);
  if (target === TRUE) return { result: 'proved' };
  const formulasFor = ({ hypotheses }: Attempt): Expr[] => {
    if (hypotheses === 'named') return [...problem.facts, ...(goal.named ?? []), not(target)];
    if (hypotheses === 'all') return [...given, not(target)];
    if (hypotheses === 'lemmas') return [...given, ...lemmas.map((lemma) => remainderOf(lemma, given)), not(target)];
    if (obligation.kind === 'refinement') {
      const terms = nodesOf(given).filter(({ kind, args }) => kind === 'symbol' && args.length === 0);
      return [...given, not(witnessed(target, terms, given))];
    }
    const few = [...held.filter((f) => !alternates(f)), ...goal.own.filter((f) => alternates(f))];
    return [...problem.facts, ...few, ...guards, not(target)];
  };
  const label = `${obligation.action} ${obligation.conjunct.name}`;
  let [seed, isSatisfiable] = [0, false];
  const proves = async (attempts: readonly Attempt[]): Promise<boolean> => {
    for (const attempt of attempts) {
      if (isSatisfiable) break;
      const { relaxes = false, hasAllAxioms = false } = attempt;
      const formulas = formulasFor(attempt);
      formulas.push(...axiomsFor(formulas, problem.encoder.named, hasAllAxioms));
      const script = relaxes ? relaxedScriptOf(formulas) : scriptOf(formulas);
      const answer = await solver.check(script, { ...attempt, label, seed: seed++ });
      if (answer === 'unsat') return true;
      isSatisfiable = answer === 'sat' && ['all', 'lemmas'].includes(attempt.hypotheses) && hasAllAxioms && !relaxes;
    }
    return false;
  };
  if (isQuick)
    return (await proves(quickAttempts))
      ? { result: 'proved' }
      : { result: 'unknown', doubt: undefined, isSatisfiable };
  if (goal.named !== undefined && (await proves(namedAttempts))) return { result: 'proved' };
  if (await proves(shortAttempts)) return { result: 'proved' };
  const search = new Search(context, obligation, goal);
  // The goal may still be true, and then a full search would cost more than its proof.
  const small = await search.run(sizes.slice(0, 3), 0.1);
  if (small === undefined && (await proves(longAttempts))) return { result: 'proved' };
  const confirmed = small ?? (await search.run(sizes));
  if (confirmed !== undefined) return { result: 'counterexample', confirmed };
  return { result: 'unknown', doubt: search.doubt, isSatisfiable };
};
