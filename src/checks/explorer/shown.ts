/** Formats a model's states and actions. Exceptions are caught, so that a formatter cannot abort the search. */
import { isPlainObject } from '../../protocol/values/kind.js';
import { showValue } from '../../refinement/values/index.js';
import { errorWords } from './fault.js';
import type { ActionValue, StateModel } from './model.js';

const shown = (show: () => string): string => {
  try {
    return show();
  } catch (error) {
    return `that cannot be shown (${errorWords(error)})`;
  }
};

/** `state` as text, truncated with `...` after `budget` characters. */
export const shownState = <S, A extends ActionValue>({ show }: StateModel<S, A>, state: S, budget: number): string =>
  shown(() => showValue(show === undefined ? state : show(state), budget));

/** `state` with a line for each field. Strings are not quoted, because `show` may have formatted them. */
export const shownFields = <S, A extends ActionValue>({ show }: StateModel<S, A>, state: S, budget: number): string[] =>
  shown(() => {
    const value = show === undefined ? state : show(state);
    if (typeof value !== 'object' || value === null || !isPlainObject(value)) return showValue(value, budget);
    return Object.entries(value)
      .map(([name, field]) => `${name} = ${typeof field === 'string' ? field : showValue(field, budget)}`)
      .join('\n');
  }).split('\n');

/** `action` with its fields. */
export const shownAction = <S, A extends ActionValue>({ showAction }: StateModel<S, A>, action: A): string =>
  shown(() => {
    if (showAction !== undefined) return showAction(action);
    return typeof action === 'object' ? showValue(action) : String(action);
  });

/** The name of an action without its fields. */
export const nameOfAction = <S, A extends ActionValue>({ actionName }: StateModel<S, A>, action: A): string =>
  shown(() => {
    if (actionName !== undefined) return actionName(action);
    return typeof action === 'object' ? action.tag : (String(action).split('(')[0] as string);
  });
