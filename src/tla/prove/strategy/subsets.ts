/**
 * Searches for conjuncts of the invariant that are enough for a goal. The solver may instantiate the others forever,
 * and so never reach the proof. Any subset is true, so a poor choice only costs time.
 */
import { argOf, type Variable, variableDeclaredBy } from '../../modules/terms.js';
import type { Conjunct } from '../claim.js';
import { type Model, sizes, smallModel } from '../counterexample/model.js';
import type { Size } from '../counterexample/universe.js';
import { isDefining } from '../encoding/constants.js';
import { type Expr, FALSE, not } from '../logic/expr.js';
import { alternates } from '../logic/rewrite.js';
import type { Naming } from '../obligations.js';
import { TooLarge } from '../refusal.js';
import { byCases } from './cases.js';
import type { Proof, Queries } from './queries.js';

type Subset = readonly Conjunct[];

/** The most subsets that each lack one conjunct. */
const omissionsMax = 12;

/** The invariant without the conjuncts that give the variables their types, which every query has. */
export const lemmasOf = (invariant: Subset): Subset => {
  const typed = new Set<Variable>();
  return invariant.filter(({ term }) => {
    const left = isDefining(term) ? argOf(term, 0) : undefined;
    const variable = left?.kind === 'call' ? variableDeclaredBy(left.operator) : undefined;
    if (variable === undefined || typed.has(variable)) return true;
    typed.add(variable);
    return false;
  });
};

const refutes = ({ evaluator }: Model, formulas: readonly Expr[]): boolean => {
  try {
    return formulas.some((f) => evaluator.expand(f) === FALSE);
  } catch (error) {
    if (error instanceof TooLarge) return false;
    throw error;
  }
};

/**
 * Adds a lemma for each small model of the goal's violation, until no model is left, and then drops the lemmas that
 * have become needless. Returns both subsets, the smaller first.
 */
const subsetsByModels = async (queries: Queries, by: Naming, lemmas: Subset): Promise<Subset[]> => {
  const { problem, solver } = queries.context;
  const modelOf = (subset: Subset, size: Size): Promise<Model | undefined> =>
    smallModel(solver, problem.encoder.named, [...problem.facts, ...by.named(subset), not(queries.target)], size, 0.5);
  let chosen: Subset = [];
  let largest: Size | undefined;
  for (const size of sizes.slice(0, 3))
    for (let model = await modelOf(chosen, size); model !== undefined; model = await modelOf(chosen, size)) {
      const found = model;
      const lemma = lemmas.find((one) => !chosen.includes(one) && refutes(found, by.held(one)));
      if (lemma === undefined) break;
      chosen = [...chosen, lemma];
      largest = size;
    }
  let needed = chosen;
  for (const lemma of chosen) {
    const rest = needed.filter((other) => other !== lemma);
    if ((await modelOf(rest, largest as Size)) === undefined) needed = rest;
  }
  return [needed, chosen];
};

/** A proof with the hypotheses of some `By`, or `undefined`. */
export const bySubset = async (queries: Queries): Promise<Proof | undefined> => {
  const { by } = queries.goal;
  const { claim } = queries.context.problem;
  const { term } = queries.obligation.conjunct;
  const own = queries.obligation.kind === 'invariant' ? term : undefined;
  const lemmas = lemmasOf(claim.invariant).filter((lemma) => lemma.term !== own);
  if (by === undefined || lemmas.length === 0) return undefined;
  const variables = claim.variablesIn(term);
  const hasWitness = (lemma: Conjunct): boolean => by.held(lemma).some((f) => alternates(f));
  const relevance = (lemma: Conjunct): number => {
    const read = [...new Set(claim.variablesIn(lemma.term))];
    return read.filter((v) => variables.includes(v)).length / Math.max(read.length, 1);
  };
  const ranked = lemmas.toSorted((a, b) => relevance(b) - relevance(a) || +hasWitness(a) - +hasWitness(b));
  const tried = new Set<string>([lemmas.map(({ name }) => name).join()]);
  let hardCase: Expr | undefined;
  const tryEach = async (subsets: readonly Subset[], isGuess: boolean): Promise<Proof | undefined> => {
    for (const subset of subsets) {
      // The order is that of the printed `By`, so that it yields the same queries.
      const uses = lemmas.filter((lemma) => subset.includes(lemma));
      const names = uses.map(({ name }) => name);
      if (tried.has(names.join())) continue;
      tried.add(names.join());
      const named = queries.naming(uses);
      const probe = { hypotheses: 'named', budget: 0.3, matches: true } as const;
      if (isGuess && hardCase !== undefined && (await named.ask(probe, 0, hardCase)).answer !== 'unsat') continue;
      const outcome = await byCases(named, 'named');
      if (outcome.proof !== undefined) return { ...outcome.proof, by: names };
      hardCase = outcome.hardCase;
    }
    return undefined;
  };
  const related = ranked.filter((lemma) => relevance(lemma) > 0);
  const suspects = ranked.toReversed().toSorted((a, b) => +hasWitness(b) - +hasWitness(a));
  const guesses = [
    related.filter((lemma) => relevance(lemma) === 1),
    related.filter((lemma) => !hasWitness(lemma)),
    related,
    ...suspects.slice(0, omissionsMax).map((suspect) => lemmas.filter((lemma) => lemma !== suspect)),
  ];
  return (await tryEach(await subsetsByModels(queries, by, ranked), false)) ?? tryEach(guesses, true);
};
