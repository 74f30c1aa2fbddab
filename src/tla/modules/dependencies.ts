/** Finds out what a spec depends on, besides its constants and variables. */

import type { Dependency } from '../library/native.js';
import { dependencyOfKey, registerOperators } from '../library/tlc-get.js';
import type { Span } from '../syntax/source.js';
import type { Term, TermOf } from './terms.js';

/** The dependency of a call of a built-in operator. That of `TLCGet` follows from its key, if the key is a literal. */
export const dependencyOf = ({ operator: { native }, args: [key] }: TermOf<'call'>): Dependency | undefined =>
  native === registerOperators.TLCGet && key?.kind === 'value' ? dependencyOfKey(key.value) : native?.dependsOn;

/** The terms that evaluating `roots` may reach, without literal arguments. */
export const termsUsedBy = (roots: readonly Term[]): ReadonlySet<Term> => {
  const terms = new Set(roots);
  for (const term of terms) {
    for (const arg of term.args) if (arg.kind !== 'value') terms.add(arg);
    if (term.kind === 'call' && term.operator.body !== undefined) terms.add(term.operator.body);
  }
  return terms;
};

/** The dependencies of `roots` and of all definitions that they use, each with the place of one use. */
export const dependenciesOf = (roots: readonly Term[]): ReadonlyMap<Dependency, Span> => {
  const found = new Map<Dependency, Span>();
  for (const term of termsUsedBy(roots)) {
    const dependency = term.kind === 'call' ? dependencyOf(term) : undefined;
    if (dependency !== undefined) found.set(dependency, term.span);
  }
  return found;
};
