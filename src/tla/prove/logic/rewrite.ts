/** Rewrites that make a query easier for the solver. They take formulas without `UNKNOWN`. */
import { TooLarge } from '../refusal.js';
import { conjuncts, type Expr, exists, FALSE, not, operand, or, rebuilt, substitute, TRUE } from './expr.js';

const visitsMax = 3_000_000;

/** An equivalent of `root` under `facts`, without the tests that their context decides, such as most domain checks. */
export const simplify = (root: Expr, facts: readonly Expr[] = []): Expr => {
  const known = new Map<Expr, Expr>();
  const trail: Expr[] = [];
  let visits = 0;
  const learn = (fact: Expr): void => {
    for (const part of conjuncts(fact)) {
      const atom = part.op === 'not' ? operand(part, 0) : part;
      if (known.has(atom) || atom.kind === 'literal') continue;
      known.set(atom, atom === part ? TRUE : FALSE);
      trail.push(atom);
    }
  };
  const assuming = <T>(fact: Expr, run: () => T): T => {
    const mark = trail.length;
    learn(fact);
    const result = run();
    for (const atom of trail.splice(mark)) known.delete(atom);
    return result;
  };
  const argumentsOf = (e: Expr): Expr[] => {
    if (e.op === 'ite') {
      const condition = visit(operand(e, 0));
      const arm = (fact: Expr, value: Expr): Expr => (fact === FALSE ? value : assuming(fact, () => visit(value)));
      return [condition, arm(condition, operand(e, 1)), arm(not(condition), operand(e, 2))];
    }
    if (e.op !== 'and' && e.op !== 'or') return e.args.map(visit);
    return assuming(TRUE, () =>
      e.args.map((arg) => {
        const result = visit(arg);
        learn(e.op === 'and' ? result : not(result));
        return result;
      }),
    );
  };
  const visit = (e: Expr): Expr => {
    if (++visits > visitsMax) throw new TooLarge();
    if (known.has(e) || e.args.length === 0) return known.get(e) ?? e;
    // Facts about an outer variable do not apply under a quantifier that binds the same variable again.
    if (e.bound.some((v) => trail.some(({ free }) => free.has(v)))) return e;
    const result = rebuilt(e, argumentsOf(e));
    return known.get(result) ?? result;
  };
  facts.forEach(learn);
  return visit(root);
};

/** Whether an existential quantifier lies under a universal one. The solver may instantiate such a fact forever. */
export const alternates = (e: Expr, isPositive = true, isUnderForall = false): boolean => {
  const isQuantifier = e.op === 'exists';
  if (isQuantifier && isPositive && isUnderForall) return true;
  const isUnder = isUnderForall || (isQuantifier && !isPositive);
  return e.args.some((arg) => alternates(arg, isPositive !== (e.op === 'not'), isUnder));
};

const instancesMax = 400;

/** A stronger goal, whose outermost existential quantifiers range over those `terms` that `facts` put in the domain. */
export const witnessed = (goal: Expr, terms: readonly Expr[], facts: readonly Expr[]): Expr => {
  let instances = 0;
  const visit = (e: Expr): Expr => {
    if (e.op === 'and' || e.op === 'or') return rebuilt(e, e.args.map(visit));
    const [v, ...rest] = e.bound;
    if (v === undefined || instances > instancesMax) return e;
    const body = operand(e, 0);
    const domain = conjuncts(body).find(({ free }) => free.size === 1 && free.has(v)) ?? TRUE;
    const fitting = terms.filter((t) => t.sort === v.sort && simplify(substitute(domain, [v], [t]), facts) === TRUE);
    instances += fitting.length;
    const options = fitting.map((t) => exists(rest, substitute(body, [v], [t])));
    return or(...(rest.length > 0 ? options.map(visit) : options));
  };
  return visit(goal);
};
