/**
 * Proves a goal case by case. In one query, the instances that the solver makes for an easy case bury those that a hard
 * case needs.
 */
import {
  and,
  conjuncts,
  disjuncts,
  type Expr,
  FALSE,
  nodesOf,
  not,
  operand,
  substitute,
  symbol,
} from '../logic/expr.js';
import { simplify } from '../logic/rewrite.js';
import type { Attempt, Proof, Queries } from './queries.js';

type Step = Omit<Attempt, 'hypotheses'>;

/** For a case that can be split further. */
const shortSteps: readonly Step[] = [
  { budget: 0.15, matches: true },
  { budget: 0.15, matches: true, hasAllAxioms: true, miniscopes: true },
];

/** For a case that cannot. */
const longSteps: readonly Step[] = [
  { budget: 0.3, relaxes: true, miniscopes: true },
  { budget: 1.2, matches: true, miniscopes: true },
  { budget: 1.2, matches: true, hasAllAxioms: true },
];

/** With few hypotheses, a longer query is more likely to end. */
const namedSteps: readonly Step[] = [...longSteps, { budget: 3, matches: true }];

const depthMax = 8;
const casesMax = 64;

/** The condition of an `IF`, as `EXCEPT` makes one, that depends on no bound variable. */
const conditionIn = (e: Expr): Expr | undefined =>
  e.op === 'ite' && operand(e, 0).free.size === 0 ? operand(e, 0) : undefined;

/** A test inside a quantifier that depends on no bound variable. */
const testIn = ({ op, args, free }: Expr): Expr | undefined =>
  (op === 'and' || op === 'or') && free.size > 0 ? args.find((arg) => arg.free.size === 0) : undefined;

/** Formulas whose disjunction is `f`, or `undefined` if it has only one case. */
const casesOf = (f: Expr): Expr[] | undefined => {
  const nodes = nodesOf([f]);
  const on = (find: (e: Expr) => Expr | undefined): Expr[] | undefined => {
    const test = nodes.map(find).find((found) => found !== undefined);
    return test && [and(test, f), and(not(test), f)];
  };
  const parts = conjuncts(f);
  const i = parts.findIndex((part) => disjuncts(part).length > 1);
  const choice = parts[i];
  return on(conditionIn) ?? (choice ? disjuncts(choice).map((option) => and(...parts.with(i, option))) : on(testIn));
};

/** The result of `byCases`: a proof, or else the case that the solver did not refute. */
export interface Outcome {
  readonly proof?: Proof;
  readonly hardCase?: Expr;
}

/** Refutes each way in which the goal can be false. It splits only the cases that resist, and stops at a hard one. */
export const byCases = async (queries: Queries, hypotheses: 'named' | 'all'): Promise<Outcome> => {
  const scripts: string[] = [];
  const lastSteps = hypotheses === 'named' ? namedSteps : longSteps;
  let count = 0;
  // Names steer the solver. If they depended on earlier queries, a `By` from a search might fail once it is written.
  let names = 0;
  const witnessed = (f: Expr): Expr => {
    if (f.op !== 'exists') return f;
    const witnesses = f.bound.map(({ sort }) => symbol(`witness${names++}`, sort));
    return skolemized(substitute(operand(f, 0), f.bound, witnesses));
  };
  const skolemized = (f: Expr): Expr => and(...conjuncts(f).map(witnessed));
  const hardCaseIn = async (unsimplified: Expr, depth: number): Promise<Expr | undefined> => {
    const violation = skolemized(simplify(skolemized(unsimplified), queries.given));
    if (violation === FALSE) return undefined;
    const cases = depth < depthMax && count++ < casesMax ? casesOf(violation) : undefined;
    for (const [seed, step] of [...shortSteps, ...(cases ? [] : lastSteps)].entries()) {
      const { answer, script } = await queries.ask({ ...step, hypotheses }, seed, violation);
      if (answer === 'sat' && step.hasAllAxioms) return violation;
      if (answer !== 'unsat') continue;
      scripts.push(script);
      return undefined;
    }
    if (cases === undefined) return violation;
    for (const one of cases) {
      const hardCase = await hardCaseIn(one, depth + 1);
      if (hardCase !== undefined) return hardCase;
    }
    return undefined;
  };
  const hardCase = await hardCaseIn(not(queries.target), 0);
  return hardCase === undefined ? { proof: { method: { cases: hypotheses }, scripts } } : { hardCase };
};
