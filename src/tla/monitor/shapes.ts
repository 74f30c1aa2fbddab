/** Recognizes the shapes of terms, through definitions, LET and instances. */
import { substituted } from '../modules/substitute.js';
import { argOf, type BinderForm, type Local, type Term, type TermOf, variableDeclaredBy } from '../modules/terms.js';
import { termsBehind } from '../prove/claim.js';
import { Atom, itemsOf, type SetValue } from '../values/value.js';
import { propertyName, unsupported } from './refusals.js';

/** `term` without the LET and the single bullets around it. */
export const bare = (term: Term): Term =>
  term.kind === 'let' || ((term.kind === 'and' || term.kind === 'or') && term.args.length === 1)
    ? bare(argOf(term, 0))
    : term;

/** Expands the definitions at the top of `written`. Each call returns new copies of the bound names. */
export const opened = (written: Term): Term => {
  const term = bare(written);
  if (term.kind !== 'call') return term;
  const { operator } = term;
  if (operator.body === undefined || operator.span.source.isBuiltIn) return term;
  for (const inner of termsBehind([operator.body]))
    if (inner.kind === 'call' && inner.operator === operator) unsupported(term, `the recursion of ${operator.name}`);
  return opened(substituted(operator.body, operator.parameters, term.args));
};

/** The opened parts of a nested conjunction, disjunction or tuple. */
export const partsOf = (kind: 'and' | 'or' | 'tuple', written: Term): readonly Term[] => {
  const term = opened(written);
  return term.kind === kind ? term.args.flatMap((arg) => partsOf(kind, arg)) : [term];
};

export const isBinder = (term: Term, form: BinderForm): term is TermOf<'binder'> =>
  term.kind === 'binder' && term.form === form;

/** The name of the built-in operator that an opened term applies. */
export const nativeOf = (term: Term): string | undefined =>
  term.kind === 'call' && term.operator.native !== undefined ? term.operator.name : undefined;

/** The name of the variable that `written` stands for. */
export const variableOf = (written: Term): string | undefined => {
  const term = opened(written);
  return term.kind === 'call' ? variableDeclaredBy(term.operator)?.name : undefined;
};

/** The name `C`, if `written` is the constant `C` or an application such as `C[x][y]`. */
export const constantOf = (written: Term): string | undefined => {
  const term = opened(written);
  if (term.kind === 'index') return constantOf(argOf(term, 0));
  return term.kind === 'call' && term.operator.declares === 'constant' ? term.operator.name : undefined;
};

/** Whether `written` is `Nat`, `Int`, `STRING`, `Seq(S)` or their product, perhaps with elements added or removed. */
export const isInfinite = (written: Term): boolean => {
  const term = opened(written);
  const native = nativeOf(term) ?? '';
  if (native === '\\cup' || term.kind === 'product') return term.args.some(isInfinite);
  return native === '\\' ? isInfinite(argOf(term, 0)) : ['Nat', 'Int', 'STRING', 'Seq'].includes(native);
};

export const isLocal = (written: Term, local: Local | undefined): boolean => {
  const term = opened(written);
  return term.kind === 'local' && term.local === local;
};

/** The text of a string literal, or of the field in `r.f`. */
export const textOf = (term: Term): string | undefined =>
  term.kind === 'value' && term.value instanceof Atom ? term.value.text : undefined;

/** The fields of `[f |-> e]` or `[f : S]`, each with its term. */
export const fieldsOf = (term: Term): readonly (readonly [name: string, term: Term])[] =>
  itemsOf((argOf(term, 0) as TermOf<'value'>).value as SetValue).map((name, i) => [
    propertyName(term, (name as Atom).text),
    argOf(term, i + 1),
  ]);

/** A bound name, and the set that it ranges over. */
export interface Bound {
  readonly local: Local;
  readonly domain: Term;
}

export const boundsOf = (binder: TermOf<'binder'>): readonly Bound[] =>
  binder.patterns.map(({ isTuple, locals }, i) =>
    isTuple ? unsupported(binder, 'a tuple of bound names') : { local: locals[0] as Local, domain: argOf(binder, i) },
  );

const actionKinds: ReadonlySet<Term['kind']> = new Set(['prime', 'unchanged', 'square', 'angle', 'compose']);

/** The first part of `term`, or of a definition that it uses, that refers to the next state. */
export const primeIn = (term: Term): Term | undefined =>
  [...termsBehind([term])].find(({ kind }) => actionKinds.has(kind));

/** Whether `term`, or a definition that it uses, mentions the bound name. */
export const mentions = (term: Term, local: Local): boolean =>
  [...termsBehind([term])].some((inner) => inner.kind === 'local' && inner.local === local);
