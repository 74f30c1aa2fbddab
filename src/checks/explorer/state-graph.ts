/** The graph of the states within the bounds: every step that changes the state, by its action instance. */

import type { Graph } from './components.js';
import { elsewhere, errorWords, ModelFault, thrownWords } from './fault.js';
import { IntList } from './int-list.js';
import type { ActionValue, Fairness, Property, StateModel } from './model.js';
import { PartPool } from './part-pool.js';
import { shownAction, shownState } from './shown.js';
import { StateKey } from './state-key.js';
import type { StateTable } from './state-table.js';
import type { Emission } from './steps.js';
import { walking } from './walk.js';
import { running } from './watch.js';

/** The label of steps without fairness. */
export const unfair = -1;

/** The maximum length of a printed state in an error message. */
const stateMax = 200;

type LeadsTo<S, A> = Extract<Property<S, A>, { kind: 'leadsTo' }>;

/** A graph whose edges are labelled with action instances. */
export interface FairGraph extends Graph {
  /** The labels of instances with strong fairness. All other labels except `unfair` have weak fairness. */
  readonly strong: ReadonlySet<number>;
}

/** The graph of all states within the bounds, and where each property's premise and goal hold. */
export interface StateGraph<A> extends FairGraph {
  /** The edge label of an action instance. */
  readonly labelOf: (action: A) => number;
  /**
   * For each leads-to property and state, a bit set of the predicates that hold: 1 for `premise`, 2 for `goal` and 4
   * for `recurring`.
   */
  readonly marks: readonly Uint8Array[];
}

/** Labels action instances by value, because different instances may be displayed alike. */
const labelling = <S, A extends ActionValue>(model: StateModel<S, A>): Pick<StateGraph<A>, 'labelOf' | 'strong'> => {
  const objects = new PartPool<A & object>();
  const labels = new Map<A, number>();
  const strong = new Set<number>();

  const fairnessOf = (action: A): Fairness => {
    try {
      return model.fair?.(action) ?? true;
    } catch (error) {
      throw new ModelFault('threw', `the fairness of ${shownAction(model, action)} threw ${thrownWords(error)}`);
    }
  };

  const partOf = (action: A): A => {
    if (typeof action !== 'object') return action;
    try {
      return objects.of(action).value;
    } catch (error) {
      throw new ModelFault('not-serializable', `an action cannot be fingerprinted: ${errorWords(error)}`);
    }
  };

  const labelOf = (action: A): number => {
    const fairness = fairnessOf(action);
    if (fairness === false) return unfair;
    const value = partOf(action);
    const label = labels.get(value) ?? labels.size;
    if (label === labels.size) labels.set(value, label);
    if (fairness === 'strong') strong.add(label);
    return label;
  };
  return { labelOf, strong };
};

/** Expands all states again, and records every step that changes the state. Yields after each state. */
export function* stateGraph<S, A extends ActionValue>(
  model: StateModel<S, A>,
  table: StateTable,
): Generator<void, StateGraph<A>> {
  const properties = model.properties.filter((p): p is LeadsTo<S, A> => p.kind === 'leadsTo');
  const marks = properties.map(() => new Uint8Array(table.size));
  const starts = new Int32Array(table.size + 1);
  const targets = new IntList();
  const labels = new IntList();
  const key = new StateKey(model, false);
  const { labelOf, strong } = labelling(model);

  const markOf = ({ name, premise, goal, recurring = () => true }: LeadsTo<S, A>, state: S): number => {
    try {
      running.question = `the property "${name}"`;
      running.judged = state;
      const mark = (isSo(premise(state)) ? 1 : 0) + (isSo(goal(state)) ? 2 : 0) + (isSo(recurring(state)) ? 4 : 0);
      running.question = undefined;
      return mark;
    } catch (error) {
      const where = shownState(model, state, stateMax);
      throw new ModelFault('threw', `the property "${name}" threw ${thrownWords(error)} in the state ${where}`);
    }
  };

  let filled = 0;
  const visit = (id: number, state: S, emissions: readonly Emission<S, A>[]): void => {
    while (filled <= id) starts[filled++] = targets.length;
    properties.forEach((property, i) => {
      (marks[i] as Uint8Array)[id] = markOf(property, state);
    });
    for (const { action, next } of emissions) {
      key.of(next);
      const target = table.find(key.hi, key.lo);
      if (target < 0) throw new ModelFault('not-deterministic', elsewhere);
      if (target === id) continue;
      targets.push(target);
      labels.push(labelOf(action));
    }
  };
  yield* walking(model, table, false, { visit });
  while (filled <= table.size) starts[filled++] = targets.length;
  return { starts, targets: targets.view(), labels: labels.view(), labelOf, strong, marks };
}

/** The labels of fair instances that are enabled in a state; a step to a state beyond the bounds is enabled too. */
export const enabledIn = ({ starts, labels }: Graph, node: number): ReadonlySet<number> => {
  const enabled = new Set<number>();
  for (let e = starts[node] as number; e < (starts[node + 1] as number); e++) {
    const label = labels[e] as number;
    if (label !== unfair) enabled.add(label);
  }
  return enabled;
};

/** Converts a predicate's result to a boolean. Rejects a promise, which would otherwise always count as true. */
const isSo = (answer: unknown): boolean => {
  if (answer instanceof Promise) throw new Error('it returned a promise; remove async');
  return Boolean(answer);
};
