/** Decides one goal. Solvers are erratic on quantifiers, so several short attempts do better than one long attempt. */
import type { ProofCache } from './cache.js';
import { sizes } from './counterexample/model.js';
import { type Confirmed, type Context, Search } from './counterexample/search.js';
import { type Expr, TRUE } from './logic/expr.js';
import type { Goal, Obligation } from './obligations.js';
import { byCases } from './strategy/cases.js';
import { type Cycle, cyclesOf } from './strategy/cycles.js';
import { type Attempt, type Proof, Queries } from './strategy/queries.js';
import { bySubset } from './strategy/subsets.js';

/** A context that may know the goals which earlier runs have proved. */
export interface ProofContext extends Context {
  readonly cache?: ProofCache | undefined;
}

/** What became of a goal. */
export type Decision =
  | {
      readonly result: 'proved';
      /** The names of the conjuncts that a search has found for `By`. */
      readonly by?: readonly string[] | undefined;
    }
  | { readonly result: 'counterexample'; readonly confirmed: Confirmed }
  | {
      readonly result: 'unknown';
      readonly doubt: string | undefined;
      readonly isSatisfiable: boolean;
      readonly cycles: readonly Cycle[];
    };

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

/**
 * `lemmas` are goals that have been proved in the same situation. `isQuick` is for a goal that is probably false, and
 * needs no counterexample. Rejects with a `SolverFailure` or a `Refusal`.
 */
export const decide = async (
  context: ProofContext,
  obligation: Obligation,
  goal: Goal,
  lemmas: readonly Expr[],
  isQuick = false,
): Promise<Decision> => {
  const queries = new Queries(context, obligation, goal, lemmas);
  if (queries.target === TRUE) return { result: 'proved' };
  const cached = await context.cache?.recall(queries);
  if (cached !== undefined) return { result: 'proved', by: cached.by };
  const proved = (proof: Proof): Decision => {
    context.cache?.keep(queries, proof);
    return { result: 'proved', by: proof.by };
  };
  let seed = 0;
  let isSatisfiable = false;
  const first = async (attempts: readonly Attempt[]): Promise<Proof | undefined> => {
    for (const attempt of attempts) {
      if (isSatisfiable) break;
      const { hypotheses, relaxes = false, hasAllAxioms = false } = attempt;
      const { answer, script } = await queries.ask(attempt, seed++);
      if (answer === 'unsat') return { method: attempt, scripts: [script] };
      isSatisfiable = answer === 'sat' && ['all', 'lemmas'].includes(hypotheses) && hasAllAxioms && !relaxes;
    }
    return undefined;
  };
  const split = async (hypotheses: 'named' | 'all'): Promise<Proof | undefined> =>
    isSatisfiable ? undefined : (await byCases(queries, hypotheses)).proof;
  if (isQuick) {
    const quick = await first(quickAttempts);
    return quick ? proved(quick) : { result: 'unknown', doubt: undefined, isSatisfiable, cycles: [] };
  }
  const short = await first([...(goal.named === undefined ? [] : namedAttempts), ...shortAttempts]);
  if (short !== undefined) return proved(short);
  const search = new Search(context, obligation, goal);
  // The goal may still be true, and then a full search would cost more than its proof.
  const small = await search.run(sizes.slice(0, 3), 0.1);
  if (small !== undefined) return { result: 'counterexample', confirmed: small };
  const long = (await split(goal.named === undefined ? 'all' : 'named')) ?? (await first(longAttempts));
  if (long !== undefined) return proved(long);
  const confirmed = await search.run(sizes);
  if (confirmed !== undefined) return { result: 'counterexample', confirmed };
  const last = (goal.named && (await split('all'))) ?? (isSatisfiable ? undefined : await bySubset(queries));
  if (last !== undefined) return proved(last);
  return { result: 'unknown', doubt: search.doubt, isSatisfiable, cycles: isSatisfiable ? [] : cyclesOf(queries) };
};
