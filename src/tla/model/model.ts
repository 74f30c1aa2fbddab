/** A spec as a model for the model checker. */

import { noDeadlock, type SuccessorModel } from '../../checks/explorer/model.js';
import { skippedProperty } from '../../checks/explorer/scope.js';
import type { State } from '../compiler/emitter.js';
import { TlaError } from '../syntax/source.js';
import { show } from '../values/show.js';
import type { Behavior } from './behavior.js';
import { constraintsOf } from './constraints.js';
import { Failures } from './failures.js';
import { keysOf } from './key.js';
import { dependsOnOrder, mergingOf } from './merging.js';
import { Monitor } from './monitor.js';
import { Properties } from './properties.js';
import type { Spec } from './spec.js';
import { StateCodec } from './state-codec.js';
import { Steps } from './steps.js';
import { variablesIn } from './traces.js';

export interface CompiledModel {
  readonly model: SuccessorModel<State, number>;
  readonly steps: Steps;
  readonly monitor: Monitor | undefined;
  /** Whether the order of the search can change its counts or its output. */
  readonly isOrdered: () => boolean;
  /** The error that a temporal formula threw, if the model checker reports a fault. */
  readonly temporalError: () => unknown;
}

const monitored = (steps: Steps, monitor: Monitor | undefined): Pick<Steps, 'successors' | 'hasStep'> => {
  if (monitor === undefined) return steps;
  const successors = monitor.steps(steps.successors);
  const hasStep = (state: State): boolean => {
    let count = 0;
    successors(state, () => count++);
    return count > 0;
  };
  return { successors, hasStep };
};

/** Compiles the spec and computes its initial states. Throws a `TlaError`. `filter` selects properties by name. */
export const compileModel = (spec: Spec, behavior: Behavior, filter = '', safetyOnly = false): CompiledModel => {
  const { compiler, config } = spec;
  const failures = new Failures();
  const initial: State[] = [];
  let initialSet: ReadonlySet<State> | undefined;
  let temporalError: unknown;
  const isInitial = (state: State): boolean => {
    initialSet ??= new Set(initial);
    return initialSet.has(state);
  };
  const onTemporalError = (error: unknown): void => {
    temporalError = error;
  };
  const init = compiler.generator(behavior.init, true, 'Init');
  const monitor = spec.isSequential ? new Monitor(spec) : undefined;
  const { within, allows } = constraintsOf(spec, failures, monitor, isInitial);
  const steps = new Steps(spec, behavior.next, failures, allows);
  const merging = mergingOf(spec);
  const { safety, temporal, skipped, finerThanKey } = new Properties(
    { spec, failures, merging, isInitial, filter, safetyOnly, onTemporalError },
    behavior,
  );
  const [symmetry] = config.sections.SYMMETRY;
  if (symmetry !== undefined && temporal.properties.length > 0)
    throw new TlaError(
      symmetry.span,
      `SYMMETRY can hide violations of the liveness property ${temporal.properties[0]?.name}; remove one of the two`,
    );
  const { successors, hasStep } = monitored(steps, monitor);
  const model: SuccessorModel<State, number> = {
    name: spec.name,
    init: () => initial,
    successors,
    ...(monitor && { monitor }),
    properties: config.checksDeadlock ? [...safety, noDeadlock(hasStep)] : safety,
    temporal,
    ...(skipped.length > 0 && { scope: { notChecked: skipped.map(skippedProperty) } }),
    within,
    checksBeyondBounds: true,
    ...keysOf(spec, merging, failures),
    finerThanKey,
    codec: new StateCodec(),
    groupsOf: () => [compiler.shared.probe.disjunct, compiler.shared.probe.instance],
    actionName: (action) => steps.definitionOf(action).name,
    showAction: (action) => steps.definitionOf(action).name,
    show: (state) => Object.fromEntries(Array.from(variablesIn(spec, state), ([name, value]) => [name, show(value)])),
  };
  init([], (state) => {
    initial.push(state);
    return false;
  });
  if (initial.length === 0)
    throw new TlaError(behavior.init.span, 'no state satisfies the initial predicate, so there is nothing to check');
  const isOrdered = (): boolean => dependsOnOrder(spec, behavior, merging);
  return { model, steps, monitor, isOrdered, temporalError: () => temporalError };
};
