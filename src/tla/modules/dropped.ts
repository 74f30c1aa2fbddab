/** Finds the definitions that are lost when a module is imported twice, with substitutions that may differ. */
import { placeOf } from '../syntax/source.js';
import type { Name } from '../syntax/tree.js';
import { termsUsedBy } from './dependencies.js';
import type { Meaning, Names, Scope } from './scope.js';

const dependsOnSubstitution = (meaning: Meaning): boolean => {
  if (meaning.kind === 'instance') return [...meaning.names.values()].some(dependsOnSubstitution);
  if (meaning.kind !== 'operator' || meaning.operator.body === undefined) return false;
  const terms = [...termsUsedBy([meaning.operator.body])];
  return terms.some((term) => term.kind === 'call' && term.operator.declares !== undefined);
};

/** A warning if `scope`, which has just imported `names`, kept earlier copies of some of them. */
export const droppedDefinitions = (from: Name, names: Names, scope: Scope): string[] => {
  const dropped = [...names].filter(([name, own]) => scope.names.get(name) !== own && dependsOnSubstitution(own));
  if (dropped.length === 0) return [];
  return [
    `${placeOf(from.span)}: these definitions of ${from.text} are ignored, because an earlier import has the same names: ${dropped.map(([name]) => name).join(', ')}; name each instance, as in I == INSTANCE M`,
  ];
};
