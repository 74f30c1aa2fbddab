/** Finds a formula in the spec by its text: a cited fairness condition, or a fair action among those of `Next`. */
import { Analysis } from '../../modules/facts.js';
import { substituted } from '../../modules/substitute.js';
import { argOf, type Local, type Term, valueTerm } from '../../modules/terms.js';
import { show } from '../../values/show.js';
import type { Claim } from '../claim.js';
import { type Bound, boundsOf, expanded, form, head, type Item, quantified, standard } from './formulas.js';

/** The terms that stand for the quantified names of a pattern, as far as they are known. */
type Found = Map<Local, Term | undefined>;

/** What must be equal in two terms of one kind, besides their arguments. */
const labelOf = (term: Term): unknown => {
  if (term.kind === 'call') return term.operator;
  if (term.kind === 'local') return term.local;
  if (term.kind === 'value') return show(term.value);
  if (term.kind === 'enabled') return term.instance;
  if (term.kind === 'binder') return [term.form, ...term.patterns.map((p) => p.isTuple && p.locals.length)].join();
  return term.kind === 'let' || term.kind === 'unsupported' ? Symbol('matches nothing') : undefined;
};

const localsOf = (term: Term): Local[] => (term.kind === 'binder' ? term.patterns.flatMap(({ locals }) => locals) : []);

/** Whether `term` is `pattern`, up to definitions and the names of bound variables. It fills in `found`. */
const matches = (pattern: Term, term: Term, found: Found, renamed: ReadonlyMap<Local, Local> = new Map()): boolean => {
  if (pattern.kind === 'local' && found.has(pattern.local)) {
    const value = found.get(pattern.local) ?? term;
    found.set(pattern.local, value);
    return matches(value, term, new Map());
  }
  const label = (pattern.kind === 'local' && renamed.get(pattern.local)) || labelOf(pattern);
  if (pattern.kind !== term.kind || label !== labelOf(term) || pattern.args.length !== term.args.length) {
    const [left, right] = [head(pattern), head(term)];
    return (left !== pattern || right !== term) && matches(left, right, found, renamed);
  }
  const inner = new Map([...renamed, ...localsOf(pattern).map((l, i) => [l, localsOf(term)[i] as Local] as const)]);
  return pattern.args.every((arg, i) => matches(arg, argOf(term, i), found, inner));
};

/** A term is an item with these values for its quantified names. */
export interface Instance {
  readonly values: ReadonlyMap<Local, Term>;
  /** It says that each value is in its domain, and that the domain of each unused name is not empty. */
  readonly condition: Term;
}

/** How `term` is an instance of `item`, if it is one. */
export const instanceOf = (claim: Claim, item: Item, term: Term): Instance | undefined => {
  const found: Found = new Map(item.bounds.map(({ local }) => [local, undefined]));
  if (!matches(item.term, term, found)) return undefined;
  const values = new Map([...found].flatMap(([local, value]) => (value ? [[local, value] as const] : [])));
  const within = (body: Term, bound: Bound): Term => {
    const value = values.get(bound.local);
    if (value === undefined) return quantified('exists', [bound], body);
    const isInDomain = standard(claim, '\\in', [value, bound.domain], value.span);
    return form('and', isInDomain, substituted(body, [bound.local], [value]));
  };
  return { values, condition: item.bounds.reduceRight(within, valueTerm(true, term.span)) };
};

/** The disjuncts of an action at every depth, each with the existential quantifiers around it. */
const disjunctsOf = (term: Term, bounds: readonly Bound[] = []): Item[] => {
  const more = boundsOf('exists', term);
  const parts = more ? [argOf(term, -1)] : term.kind === 'or' ? term.args : [expanded(term) ?? []].flat();
  return [{ bounds, term }, ...parts.flatMap((part) => disjunctsOf(part, [...bounds, ...(more ?? [])]))];
};

/** A simple condition under which a step of `action` is one of `next`, if their text shows one. */
export const inclusionOf = (claim: Claim, action: Term, next: Term): Term | undefined => {
  const [disjuncts, analysis] = [disjunctsOf(next), new Analysis()];
  const visit = (term: Term): Term | undefined => {
    const conditions = disjuncts.flatMap((item) => {
      const instance = instanceOf(claim, item, term);
      // A witness is one value for the whole step, so it cannot change under a prime or with an inner quantifier.
      const isWitness = ([local, value]: [Local, Term]): boolean =>
        (!analysis.of(item.term).primed.has(local) || claim.variablesIn(value).length === 0) &&
        [...analysis.of(value).free].every((name) => analysis.of(term).free.has(name));
      return instance !== undefined && [...instance.values].every(isWitness) ? [instance.condition] : [];
    });
    if (conditions.length > 0) return form('or', ...conditions);
    if (term.kind === 'and') return term.args.map(visit).find((condition) => condition !== undefined);
    const bounds = boundsOf('exists', term);
    const inner = bounds === undefined ? expanded(term) : argOf(term, -1);
    const parts = (term.kind === 'or' ? term.args : [inner]).map((part) => part && visit(part));
    return parts.every((part) => part !== undefined)
      ? quantified('forall', bounds ?? [], form('and', ...parts))
      : undefined;
  };
  return visit(action);
};
