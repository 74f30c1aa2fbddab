/** The lines of a model checker's report that say what it checked, and what never happened. */
import type { SearchScope } from '../../../checks/explorer/scope.js';

const listed = (title: string, items: readonly string[] = []): readonly string[] =>
  items.length === 0 ? [] : [`${title}: ${items.join('; ')}`];

/** For a search that found no violation. `bounds` names what limits its states. */
export const scopeLines = (scope: SearchScope, bounds = "the model's bounds"): readonly string[] => [
  `checked: ${scope.checked?.join('; ') || 'nothing, because the model has no properties'}`,
  ...listed('not checked', scope.notChecked),
  ...listed(`not checked on behaviors that leave ${bounds}`, scope.withinBounds),
  ...(scope.unreachedActions?.length ? [`actions never taken: ${scope.unreachedActions.join(', ')}`] : []),
  ...listed('requests never answered', scope.unansweredRequests),
  ...(scope.inconclusive === undefined ? [] : [`inconclusive: ${scope.inconclusive}`]),
];
