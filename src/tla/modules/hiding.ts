/**
 * Finds bound names that hide another name. TLA+ forbids them: `\A n \in S : n < 5` says nothing about a variable `n`.
 */
import { spelled } from '../pluscal/syntax/rewrite.js';
import { placeOf, TlaError } from '../syntax/source.js';
import type { Module, Name } from '../syntax/tree.js';
import type { Scope } from './scope.js';
import { variableDeclaredBy } from './terms.js';

export interface Hiding {
  readonly error: TlaError;
  readonly isOfVariable: boolean;
}

/** What binding `name` in `scope` hides, if that is a mistake. `module` is the one that is being linked. */
export const hidingBy = (
  { text: unique, span }: Name,
  scope: Scope,
  module: Module | undefined,
): Hiding | undefined => {
  const { source, start, end } = span;
  const text = spelled(unique);
  const meaning = scope.lookUp(text);
  // A translation binds names of its own, which are not in the text.
  if (meaning === undefined || source.isBuiltIn || source.text.slice(start, end) !== text) return undefined;
  const operator = meaning.kind === 'operator' ? meaning.operator : undefined;
  // The names in the library depend on its version.
  if (operator?.span.source.isBuiltIn || (meaning.kind === 'operator' && meaning.isReplaceable)) return undefined;
  // Theorems and nested modules are resolved on use, when their scope also holds the names that follow them.
  if (operator?.span.source === source && operator.span.start > start) return undefined;
  const isOfVariable = operator !== undefined && variableDeclaredBy(operator) !== undefined;
  const { algorithm } = module ?? {};
  const isInAlgorithm = algorithm?.span.source === source && start >= algorithm.span.start && end <= algorithm.span.end;
  if (isInAlgorithm && !(isOfVariable && algorithm.variables.includes(text))) return undefined;
  const kind = isOfVariable ? 'variable' : operator?.declares === 'constant' ? 'constant' : 'definition';
  const hidden =
    operator === undefined ? 'a name that is already in scope' : `the ${kind} at ${placeOf(operator.span)}`;
  return { error: new TlaError(span, `${text} hides ${hidden}; rename one of the two`), isOfVariable };
};
