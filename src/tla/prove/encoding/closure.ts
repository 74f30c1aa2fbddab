/** Terms with the meanings of their local names. Arguments are passed by name, because an operator may prime them. */
import { argOf, type Local, type Operator, type Term } from '../../modules/terms.js';
import { Refusal } from '../refusal.js';
import type { Symbolic } from '../symbolic/value.js';

/** A term in its scope. */
export interface Closure {
  readonly term: Term;
  readonly scope: Bindings;
}

/** A chain of bindings, innermost first. A LET definition is bound to its body. */
export type Bindings =
  { readonly name: Local | Operator; readonly meaning: Closure | Symbolic; readonly outer: Bindings } | undefined;

/** A term without free locals. */
export const closed = (term: Term): Closure => ({ term, scope: undefined });

/** An argument of the term, in the same scope. */
export const partOf = ({ term, scope }: Closure, index: number): Closure => ({ term: argOf(term, index), scope });

/** All arguments of the term. */
export const partsOf = ({ term, scope }: Closure): Closure[] => term.args.map((arg) => ({ term: arg, scope }));

/** Binds each name to the meaning at its index. */
export const bind = (
  scope: Bindings,
  names: readonly (Local | Operator)[],
  meanings: readonly (Closure | Symbolic)[],
): Bindings =>
  names.reduce((outer: Bindings, name, i) => ({ name, meaning: meanings[i] as Closure | Symbolic, outer }), scope);

/** The innermost meaning of a name. */
export const lookUp = (scope: Bindings, name: Local | Operator): Closure | Symbolic | undefined => {
  for (let at = scope; at !== undefined; at = at.outer) if (at.name === name) return at.meaning;
  return undefined;
};

/** The body of an operator argument, applied to `args`. */
export const invoked = ({ term, scope }: Closure, args: readonly (Closure | Symbolic)[]): Closure => {
  if (term.kind === 'local') return invoked(lookUp(scope, term.local) as Closure, args);
  if (term.kind !== 'binder') throw new Error('an operator argument is neither a LAMBDA nor a parameter');
  return { term: argOf(term, 0), scope: bind(scope, term.patterns[0]?.locals ?? [], args) };
};

/** One step into a definition, a LET or an argument; `undefined` for other terms. */
export const unfold = (closure: Closure): Closure | undefined => {
  const { term, scope } = closure;
  if (term.kind === 'let') {
    const bodies = term.operators.map(({ body }) => ({ term: body as Term, scope }));
    const inner = bind(scope, term.operators, bodies);
    for (const body of bodies) body.scope = inner;
    return { term: argOf(term, 0), scope: inner };
  }
  if (term.kind === 'call' && term.operator.body !== undefined) {
    const { operator } = term;
    const body = (lookUp(scope, operator) as Closure | undefined) ?? closed(term.operator.body);
    if (term.args.length === 0) return body;
    return { term: body.term, scope: bind(body.scope, operator.parameters, partsOf(closure)) };
  }
  if (term.kind !== 'local') return undefined;
  const meaning = lookUp(scope, term.local);
  if (meaning === undefined)
    throw new Refusal(
      `the prover cannot use ${term.local.name} here; give the enclosing quantifier a domain`,
      term.span,
    );
  if ('kind' in meaning) return undefined;
  return term.args.length === 0 ? meaning : invoked(meaning, partsOf(closure));
};

/** Unfolds until the term is no definition, LET or argument. */
export const headOf = (closure: Closure): Closure => {
  const inner = unfold(closure);
  return inner === undefined ? closure : headOf(inner);
};

/** The name of the built-in operator that the term applies, if any. */
export const builtinOf = (term: Term): string | undefined =>
  term.kind === 'call' && term.operator.native !== undefined ? term.operator.name : undefined;
