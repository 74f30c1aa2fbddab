/** Reports which properties a search checked, and which actions and replies it never reached. */
import { outOfBudget } from '../../refinement/check-kind.js';
import type { Violation } from '../../spec/check.js';
import type { ActionValue, StateModel } from './model.js';

/** The limits of a search's result. */
export interface SearchScope {
  /** The names of the properties. */
  readonly checked?: readonly string[];
  readonly notChecked?: readonly string[];
  /** The properties that only a complete search decides, if this search was not one. */
  readonly unexamined?: readonly string[];
  /** The liveness properties that met no behavior, because every fair one leaves the bounds. */
  readonly cutOff?: readonly string[];
  /** The liveness properties that hold within the bounds. A behavior that leaves the bounds may still violate them. */
  readonly withinBounds?: readonly string[];
  readonly unreachedActions?: readonly string[];
  /** Client requests that got a reply in no state. */
  readonly unansweredRequests?: readonly string[];
  /** Why the search proves nothing, although it found no violation. */
  readonly inconclusive?: string | undefined;
}

const vacuous = "no client request completed; check the model's requests and bounds, and set its timer periods to 0";

const outside = 'no initial state was within the bounds, so no step was checked; loosen the constraints';

/** The verdict on a search that found no violation, but could not leave any initial state. */
export const withoutStates = ({ distinct, cut }: { readonly distinct: number; readonly cut: number }): SearchScope =>
  distinct === 0 && cut > 0 ? { inconclusive: outside } : {};

/** The report's entry for a property that `--safety-only` leaves out. */
export const skippedProperty = (name: string): string => `${name} (--safety-only)`;

/** The class of the states in which these requests have replies. */
export const answeredClass = (isAnswered: readonly boolean[]): string =>
  ['answered:', ...isAnswered.flatMap((is, i) => (is ? [i + 1] : []))].join(' ');

/** The scope of a search that took the `actions` and saw states of the `classes`, and its violations. */
export const scopeOf = <S, A extends ActionValue, F extends Violation>(
  { properties, temporal, scope = {} }: StateModel<S, A>,
  actions: readonly string[],
  classes: readonly string[],
  reports: readonly F[],
): SearchScope & { readonly found: readonly F[] } => {
  const found = reports.filter(({ code }) => code !== outOfBudget);
  const undecided = reports.find(({ code }) => code === outOfBudget);
  const { requests = [], unlisted = [], notChecked = [] } = scope;
  const answered = new Set(classes.flatMap((name) => name.split(' ')));
  const unansweredRequests = requests.filter((_, i) => !answered.has(String(i + 1)));
  const isVacuous = found.length === 0 && requests.length > 0 && unansweredRequests.length === requests.length;
  return {
    checked: [...properties.filter(({ kind }) => kind !== 'sometimes'), ...(temporal?.properties ?? [])]
      .map(({ name }) => name)
      .filter((name) => !unlisted.includes(name)),
    notChecked,
    unreachedActions: (scope.actions ?? []).filter((action) => !actions.includes(action)),
    unansweredRequests,
    ...(isVacuous && { inconclusive: vacuous }),
    ...(undecided && { inconclusive: `a check ran out of its budget: ${undecided.rule}` }),
    found,
  };
};

/** The scope of random walks, or of a search that stopped early. Liveness needs all states. */
export const withoutLiveness = <S, A extends ActionValue>(
  { properties, temporal }: StateModel<S, A>,
  { checked = [], notChecked = [] }: SearchScope,
): SearchScope => {
  const skipped = [...properties.filter(({ kind }) => kind === 'leadsTo'), ...(temporal?.properties ?? [])];
  return {
    checked: checked.filter((name) => !skipped.some((property) => property.name === name)),
    notChecked: [...notChecked, ...skipped.map(({ name }) => `${name} (liveness needs a complete search)`)],
    ...(skipped.length > 0 && { unexamined: skipped.map(({ name }) => name) }),
  };
};

/** The scope of two searches of one model together. */
export const jointScope = (one: SearchScope, other: SearchScope): SearchScope => {
  const inBoth = (list: 'unreachedActions' | 'unansweredRequests'): readonly string[] =>
    (one[list] ?? []).filter((item) => other[list]?.includes(item));
  const { checked = [], notChecked = [] } = one;
  const reasons = [one.inconclusive, other.inconclusive];
  const needsBoth = (why: string): boolean => why === vacuous || why === outside;
  const inconclusive = reasons.find((why) => why !== undefined && (!needsBoth(why) || reasons[0] === reasons[1]));
  return {
    checked,
    notChecked,
    ...(one.withinBounds && { withinBounds: one.withinBounds }),
    ...(one.unexamined && { unexamined: one.unexamined }),
    unreachedActions: inBoth('unreachedActions'),
    unansweredRequests: inBoth('unansweredRequests'),
    ...(inconclusive !== undefined && { inconclusive }),
  };
};
