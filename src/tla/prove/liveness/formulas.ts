/** Builds, unfolds and splits the terms of a liveness proof. They must be free of recursion. */
import { substituted } from '../../modules/substitute.js';
import { argOf, callOf, type Form, formOf, type Local, type Term } from '../../modules/terms.js';
import type { Span } from '../../syntax/source.js';
import { type Claim, termsOf } from '../claim.js';
import { hintOf } from '../hints.js';

/** `local \in domain` in a quantifier. */
export interface Bound {
  readonly local: Local;
  readonly domain: Term;
}

/** A term, with the quantifiers around it from the outermost on. */
export interface Item {
  readonly bounds: readonly Bound[];
  readonly term: Term;
}

/** A form at the place of its first argument. */
export const form = (kind: Form, ...args: Term[]): Term => formOf(kind, args, (args[0] as Term).span);

/** Applies a standard operator, even if the module has not imported it or defines that name itself. */
export const standard = ({ modules }: Claim, name: string, args: readonly Term[], span: Span): Term => {
  const meaning =
    modules.builtIn('Naturals', name) ?? modules.builtIn('FiniteSets', name) ?? modules.scope.lookUp(name);
  if (meaning?.kind !== 'operator' || meaning.operator.native === undefined) throw new Error(`${name} is not built in`);
  return callOf(meaning.operator, args, span);
};

/** `body` under a quantifier for each bound. */
export const quantified = (quantifier: 'forall' | 'exists', bounds: readonly Bound[], body: Term): Term =>
  bounds.reduceRight(
    (inner: Term, { local, domain }): Term => ({
      kind: 'binder',
      form: quantifier,
      patterns: [{ locals: [local], isTuple: false }],
      args: [domain, inner],
      span: body.span,
    }),
    body,
  );

/** The bounds of the term, if it is this quantifier and binds no tuple. */
export const boundsOf = (quantifier: 'forall' | 'exists', term: Term): Bound[] | undefined =>
  term.kind === 'binder' && term.form === quantifier && term.patterns.every(({ isTuple }) => !isTuple)
    ? term.patterns.map(({ locals }, i) => ({ local: locals[0] as Local, domain: argOf(term, i) }))
    : undefined;

/** Whether the term is `WF_v(A)` or `SF_v(A)`. */
export const isFair = ({ kind }: Term): boolean => kind === 'weakFair' || kind === 'strongFair';

/** One step into a definition or a LET; `undefined` for a hint and for other terms. */
export const expanded = (term: Term): Term | undefined => {
  if (term.kind === 'call' && term.operator.body !== undefined && hintOf(term) === undefined)
    return substituted(term.operator.body, term.operator.parameters, term.args);
  if (term.kind !== 'let') return undefined;
  // A later substitution would not reach the definitions once their LET is gone, so every call is written out.
  const visit = (part: Term): Term =>
    part.kind === 'let' || (part.kind === 'call' && term.operators.includes(part.operator))
      ? visit(expanded(part) as Term)
      : { ...part, args: part.args.map(visit) };
  return visit(argOf(term, 0));
};

/** Expands the term as far as possible. A bulleted list with one entry is that entry. */
export const head = (term: Term): Term => {
  const inner = (term.kind === 'and' || term.kind === 'or') && term.args.length === 1 ? term.args[0] : expanded(term);
  return inner === undefined ? term : head(inner);
};

/** The conjuncts of a formula, each with the universal quantifiers around it. */
export const itemsOf = (whole: Term, bounds: readonly Bound[] = []): Item[] => {
  const term = head(whole);
  if (term.kind === 'and') return term.args.flatMap((arg) => itemsOf(arg, bounds));
  const more = boundsOf('forall', term);
  return more === undefined ? [{ bounds, term }] : itemsOf(argOf(term, -1), [...bounds, ...more]);
};

/** The constant domains of the outer quantifiers in a liveness claim and in the spec's fairness. They are sets. */
export const domainsIn = ({ liveness, spec, isConstant }: Claim): Term[] =>
  (liveness === undefined ? [] : [liveness, ...termsOf([...spec.fairness, ...spec.others])])
    .flatMap((term) => itemsOf(term))
    .flatMap(({ bounds }) => bounds.map(({ domain }) => domain))
    .filter(isConstant);

/** F, if the term is `[]F` or `<>[]F`. */
export const stablePartOf = (term: Term): Term | undefined => {
  const always = term.kind === 'eventually' ? head(argOf(term, 0)) : term;
  return always.kind === 'always' ? argOf(always, 0) : undefined;
};

/** The sides of `P ~> Q`. The formula `[]<>Q` has no premise. */
export const sidesOf = (whole: Term): { readonly premise: Term | undefined; readonly outcome: Term } | undefined => {
  const term = head(whole);
  if (hintOf(term) === 'By') return sidesOf(argOf(term, 0));
  if (term.kind !== 'always') return undefined;
  const body = head(argOf(term, 0));
  const [premise, rest] = body.kind === 'implies' ? [argOf(body, 0), head(argOf(body, 1))] : [undefined, body];
  return rest.kind === 'eventually' ? { premise, outcome: argOf(rest, 0) } : undefined;
};

/** The source text of a term under these universal quantifiers, on one line. */
export const written = ({ span }: Term, bounds: readonly Bound[] = [], isNegated = false): string => {
  const text = span.source.text.slice(span.start, span.end).replace(/\s+/g, ' ');
  const prefix = bounds.map(({ local, domain }) => `\\A ${local.name} \\in ${written(domain)} : `).join('');
  return prefix + (isNegated ? `~(${text})` : text);
};
