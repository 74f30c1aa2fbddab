/** The model checker's violations in the terms of the spec. */

import type { FoundViolation, ShownStep } from '../../checks/explorer/exploration.js';
import type { Violation } from '../../spec/check.js';
import { EvaluationError } from '../compiler/compiler.js';
import type { State } from '../compiler/emitter.js';
import { levels } from '../modules/facts.js';
import { silently } from '../runtime/runtime.js';
import { placeOf } from '../syntax/source.js';
import { toFunction } from '../values/expect.js';
import { entriesOf } from '../values/functions.js';
import { isFieldName, show } from '../values/show.js';
import type { Atom, Value } from '../values/value.js';
import { marks } from './failures.js';
import { falseConjunct } from './false-conjunct.js';
import { type Spec, termNamed } from './spec.js';
import type { Steps } from './steps.js';

export interface TraceAction {
  /** The name of the action with its arguments, such as `Send(p1, 3)`. */
  readonly name: string;
  /** Where it is defined, as `path:line:column`. */
  readonly at: string;
}

export interface TraceState {
  /** There is none for the initial state. */
  readonly action: TraceAction | undefined;
  readonly variables: ReadonlyMap<string, Value>;
  /** What to print: the variables, or the fields of the configuration's ALIAS. */
  readonly shown: ReadonlyMap<string, Value>;
}

export interface SpecViolation extends Violation {
  readonly trace: readonly TraceState[];
  /**
   * The index from which the behavior repeats. The last state equals that one. If it is the last, it stutters forever.
   */
  readonly loopFrom: number | undefined;
  /** The action from the last state that could not be evaluated, or in which an assertion failed. */
  readonly failedAction: TraceAction | undefined;
}

/** The values of the spec's own variables, by name. */
export const variablesIn = ({ modules }: Spec, state: State): ReadonlyMap<string, Value> =>
  new Map(modules.variables.flatMap(({ name, slot, isHidden }) => (isHidden ? [] : [[name, state[slot] as Value]])));

/** The fields of the ALIAS in a step. As in TLC, the variables are shown where it is no record or has no value. */
const aliasOf = (spec: Spec): ((state: State, next: State) => ReadonlyMap<string, Value> | undefined) => {
  const [name] = spec.config.sections.ALIAS;
  if (name === undefined) return () => undefined;
  const evaluate = spec.compiler.value(termNamed(spec, name, levels.action), [], true);
  return (state, next) => {
    try {
      const record = toFunction(evaluate(state, next));
      const fields = record === undefined ? [] : entriesOf(record);
      if (fields.length === 0 || !fields.every(([key]) => isFieldName(key))) return undefined;
      return new Map(fields.map(([key, value]) => [(key as Atom).text, value]));
    } catch (error) {
      if (error instanceof EvaluationError) return undefined;
      throw error;
    }
  };
};

/** Converts the violations of a model. Throws a `TlaError` at once if the ALIAS is not valid. */
export const violationReader = (
  spec: Spec,
  steps: Steps,
): ((found: FoundViolation<State, number>) => SpecViolation) => {
  const { variables } = spec.modules;
  const alias = aliasOf(spec);
  const actionOf = (
    before: ShownStep<State, number> | undefined,
    taken: number | undefined,
  ): TraceAction | undefined =>
    before === undefined || taken === undefined
      ? undefined
      : { name: steps.describe(before.value, taken), at: placeOf(steps.definitionOf(taken).span) };
  return ({ code, rule, evidence, trace: whole, loopFrom }) => {
    const last = whole.at(-1);
    const hasFailed = last?.value[variables.length] === marks.failed;
    const trace = (hasFailed ? whole.slice(0, -1) : whole).map(({ taken, value: state }, i, all): TraceState => {
      const values = variablesIn(spec, state);
      return {
        action: actionOf(all[i - 1], taken),
        variables: values,
        shown: alias(state, all[i + 1]?.value ?? state) ?? values,
      };
    });
    const detail = silently(spec.compiler.shared.runtime, () =>
      falseConjunct(
        spec,
        { code, rule, evidence },
        whole.map(({ value }) => value),
      ),
    );
    return {
      code,
      rule,
      evidence: { ...evidence, ...detail },
      trace,
      loopFrom,
      failedAction: hasFailed ? actionOf(whole.at(-2), last?.taken) : undefined,
    };
  };
};

/** A state as a conjunction on one line. */
export const showState = ({ shown }: TraceState): string =>
  [...shown].map(([name, value]) => `${name} = ${show(value)}`).join(' /\\ ');
