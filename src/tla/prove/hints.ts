/** Recognizes the operators of the built-in module LivenessProofs. */
import type { Term } from '../modules/terms.js';

const hints = ['By', 'Stage', 'Decreases', 'Shrinks'] as const;

/** The hint that the term applies. A user's operator with the same name may mean anything, so it is no hint. */
export const hintOf = (term: Term): (typeof hints)[number] | undefined =>
  term.kind === 'call' && term.operator.span.source.isBuiltIn
    ? hints.find((name) => name === term.operator.name)
    : undefined;
