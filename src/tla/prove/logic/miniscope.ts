/**
 * Moves quantifiers inward. A witness depends on every variable in its quantifier's body, so the solver makes a new one
 * for each of their values. In a smaller body, it depends on fewer variables.
 */
import { and, conjuncts, disjuncts, type Expr, or, quantified, rebuilt } from './expr.js';
import { checkSize } from './smt.js';

/** Each split copies the rest of a quantifier's body, so their number in one formula is limited. */
const splitsMax = 8;

const mentions = ({ free }: Expr, variables: readonly Expr[]): boolean => variables.some((v) => free.has(v));

/** An equivalent of a hypothesis without `UNKNOWN`. Substitution merges quantifiers again, so this comes last. */
export const miniscoped = (root: Expr): Expr => {
  let splits = 0;

  /** `\E x : P(x) /\ (Q(x) \/ R)` is `(\E x : P(x) /\ Q(x)) \/ (R /\ \E x : P(x))`. */
  const split = (bound: readonly Expr[], parts: readonly Expr[]): Expr | undefined => {
    for (const [i, part] of parts.entries()) {
      const options = disjuncts(part);
      const unrelated = options.filter((option) => !mentions(option, bound));
      if (unrelated.length === 0 || splits++ >= splitsMax) continue;
      const related = options.filter((option) => mentions(option, bound));
      return or(...[related, unrelated].map((side) => narrowed(bound, and(...parts.with(i, or(...side))), true)));
    }
    return undefined;
  };

  /** Under a negation the quantifier is universal. It has no witness then, and a split would only add formulas. */
  const narrowed = (variables: readonly Expr[], body: Expr, hasWitness: boolean): Expr => {
    const bound = variables.filter((v) => body.free.has(v));
    if (bound.length === 0) return body;
    const options = disjuncts(body);
    if (options.length > 1) return or(...options.map((option) => narrowed(bound, option, hasWitness)));
    const parts = conjuncts(body);
    const partsWith = (v: Expr): Expr[] => parts.filter(({ free }) => free.has(v));
    const rarest = bound.map(partsWith).reduce((a, b) => (b.length < a.length ? b : a));
    if (rarest.length === parts.length)
      return (hasWitness ? split(bound, parts) : undefined) ?? quantified(bound, body);
    const others = parts.filter((part) => !rarest.includes(part));
    const outer = bound.filter((v) => others.some(({ free }) => free.has(v)));
    const inner = bound.filter((v) => !outer.includes(v));
    return narrowed(outer, and(...others, narrowed(inner, and(...rarest), hasWitness)), hasWitness);
  };

  const visit = (e: Expr, isPositive: boolean): Expr => {
    const args = e.args.map((arg) => visit(arg, isPositive !== (e.op === 'not')));
    return e.op === 'exists' ? narrowed(e.bound, args[0] as Expr, isPositive) : rebuilt(e, args);
  };
  checkSize(root);
  return visit(root, true);
};
