/** Recognizes the expressions whose results may depend on a deployment's `semantics`. */
import type { Local, Term } from '../../modules/terms.js';
import { firstSemantics } from '../values/first-semantics.js';

/** The operators that visit the elements of a set in order. */
const ordered: readonly string[] = [
  'SetToSeq',
  'FoldSet',
  'ReduceSet',
  'FoldFunction',
  'FoldFunctionOnSet',
  'Inverse',
  'AntiFunction',
];

const arithmetic: readonly string[] = ['<', '<=', '>', '>=', '+', '-', '*', '%'];

const usesAsInteger = (term: Term, local: Local | undefined): boolean =>
  term.args.some((arg) =>
    arg.kind === 'local' && arg.local === local
      ? term.kind === 'call' && arithmetic.includes(term.operator.name)
      : usesAsInteger(arg, local),
  );

/** A sentence on how `term` may differ from the model checker under `semantics: 1`, if it may. */
export const changedResultOf = (term: Term): string | undefined => {
  if (term.span.source.isBuiltIn) return undefined;
  const isChoice =
    term.kind === 'binder' && term.form === 'choose' && !usesAsInteger(term, term.patterns[0]?.locals[0]);
  const name = isChoice
    ? 'CHOOSE'
    : term.kind === 'call' && term.operator.span.source.isBuiltIn
      ? term.operator.name
      : '';
  if (firstSemantics.has(name))
    return `${name} has its results of 0.2.0, which can differ from those of the model checker`;
  return isChoice || ordered.includes(name)
    ? `${name} orders strings and records as 0.2.0 did, which can differ from the model checker`
    : undefined;
};
