/**
 * The temporal conjuncts of the spec that a liveness proof assumes. Unlike fairness, the others may be unsatisfiable.
 */
import { type Term, valueTerm } from '../../modules/terms.js';
import { placeOf } from '../../syntax/source.js';
import { termsOf } from '../claim.js';
import type { Context } from '../counterexample/search.js';
import { axiomsFor } from '../encoding/axioms.js';
import { and, or } from '../logic/expr.js';
import { scriptOf } from '../logic/smt.js';
import { Refusal } from '../refusal.js';
import { form, type Item, isFair, quantified, sidesOf, stablePartOf, written } from './formulas.js';
import { anyTail, type Plan } from './plan.js';
import { problemOfTask } from './tasks.js';

/** The lines that a plan adds to the list of assumptions. */
export const citationsOf = ({ cited }: Plan): string[] =>
  Array.from(cited, ({ term, bounds }) => `${written(term, bounds)} (${placeOf(term.span)})`);

/** The state predicates that these conjuncts make true from some moment on. */
export const stateFactsOf = (items: readonly Item[]): Term[] =>
  items.flatMap(({ bounds, term }) => {
    const fact = stablePartOf(term);
    return fact === undefined || fact.kind === 'square' || sidesOf(term) || bounds.length > 0 ? [] : [fact];
  });

const isContradictory = async ({ problem, solver }: Context, facts: readonly Term[]): Promise<boolean> => {
  const { span } = facts[0] as Term;
  const tail = { ...anyTail, states: facts.map((term) => ({ name: '', term })) };
  const encoded = problemOfTask(problem, { name: '', span, tail, goal: valueTerm(false, span) });
  const states = encoded.obligations.flatMap(({ goals }) => goals.map(({ situation }) => situation));
  const formulas = [...encoded.facts, or(...states.map(({ held, guards }) => and(...held, ...guards)))];
  const script = scriptOf([...formulas, ...axiomsFor(formulas, encoded.encoder.named, true)]);
  return (await solver.check(script, { label: 'temporal assumptions', budget: 0.1, matches: true })) === 'unsat';
};

/** Returns warnings. Rejects with a `Refusal` if no state fits the assumptions, because every claim would hold. */
export const checkCitations = async (context: Context, { cited }: Plan): Promise<string[]> => {
  const items = [...cited].filter(({ term }) => !isFair(term));
  const always = stateFactsOf(items.filter(({ term }) => term.kind === 'always'));
  const init = termsOf(context.problem.claim.spec.init);
  for (const item of items) {
    const { term, bounds } = item;
    const sides = sidesOf(term);
    const [own] = stateFactsOf([item]);
    const states: Term[][] = own === undefined ? [] : [stateFactsOf(items)];
    if (own !== undefined && term.kind === 'always') states.push([...always, ...init]);
    if (sides !== undefined) {
      const { premise = valueTerm(true, term.span), outcome } = sides;
      const isEmpty = quantified('forall', bounds, valueTerm(false, term.span));
      states.push([
        ...stateFactsOf(items),
        form('or', isEmpty, quantified('exists', bounds, form('implies', premise, outcome))),
      ]);
    }
    for (const facts of states)
      if (await isContradictory(context, facts))
        throw new Refusal(
          'no behavior of the spec satisfies this conjunct together with the others; correct it',
          term.span,
        );
  }
  return items.map(
    ({ term }) =>
      `${placeOf(term.span)}: no behavior was shown to satisfy this assumption; check it with ironkeel explore`,
  );
};
