/** Finds the guards in which stopping at the first true branch could skip an `Assert` or a `TLCSet`. */
import { termsUsedBy } from '../modules/dependencies.js';
import type { Term } from '../modules/terms.js';

const isEffect = (term: Term): boolean =>
  term.kind === 'call' && term.operator.native !== undefined && ['Assert', 'TLCSet'].includes(term.operator.name);

/** Whether the term is a disjunction or `\E`. */
export const isChoice = (term: Term): boolean =>
  term.kind === 'or' || (term.kind === 'binder' && term.form === 'exists');

/** Whether evaluating the term may fail an assertion or write a register. */
export const hasEffect = (term: Term): boolean => [...termsUsedBy([term])].some(isEffect);

/** Whether the term has both a choice and an effect. */
export const maySkipEffect = (term: Term): boolean => {
  const terms = [...termsUsedBy([term])];
  return terms.some(isEffect) && terms.some(isChoice);
};
