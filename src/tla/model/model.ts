/** A spec as a model for the model checker. */

import { noDeadlock, type SuccessorModel } from '../../checks/explorer/model.js';
import type { State } from '../compiler/emitter.js';
import { levels } from '../modules/facts.js';
import { TlaError } from '../syntax/source.js';
import { settled } from '../values/hash.js';
import { type Packed, pack, unpack } from '../values/plain.js';
import { show } from '../values/show.js';
import type { Behavior } from './behavior.js';
import { Failures } from './failures.js';
import { keysOf } from './key.js';
import { Monitor } from './monitor.js';
import { Properties } from './properties.js';
import { type Spec, termNamed } from './spec.js';
import { StateCodec } from './state-codec.js';
import { Steps } from './steps.js';
import { variablesIn } from './traces.js';

export interface CompiledModel {
  readonly model: SuccessorModel<State, number>;
  readonly steps: Steps;
  readonly monitor: Monitor | undefined;
  /** The error that a temporal formula threw, if the model checker reports a fault. */
  readonly temporalError: () => unknown;
}

const boundsOf = (spec: Spec, failures: Failures): ((state: State) => boolean) => {
  const constraints = spec.config.sections.CONSTRAINT.map((name) =>
    spec.compiler.predicate(termNamed(spec, name, levels.state)),
  );
  const { length } = spec.modules.variables;
  return (state) => {
    try {
      return state.length === length && constraints.every((holds) => holds(state));
    } catch (error) {
      failures.add(state, error);
      return false;
    }
  };
};

interface Transitions extends Pick<Steps, 'successors' | 'hasStep'> {
  readonly monitor: Monitor | undefined;
  readonly within: (state: State) => boolean;
}

const monitored = (spec: Spec, steps: Steps, within: Transitions['within']): Transitions => {
  if (!spec.isSequential) return { monitor: undefined, successors: steps.successors, hasStep: steps.hasStep, within };
  const monitor = new Monitor(spec);
  const successors = monitor.steps(steps.successors);
  const hasStep = (state: State): boolean => {
    let count = 0;
    successors(state, () => count++);
    return count > 0;
  };
  return { monitor, successors, hasStep, within: monitor.bounds(within) };
};

/** Compiles the spec and computes its initial states. Throws a `TlaError`. `filter` selects properties by name. */
export const compileModel = (spec: Spec, behavior: Behavior, filter = ''): CompiledModel => {
  const { compiler, config, modules } = spec;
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
  const steps = new Steps(spec, behavior.next, failures);
  const { safety, temporal } = new Properties({ spec, failures, isInitial, filter, onTemporalError }, behavior);
  const [symmetry] = config.sections.SYMMETRY;
  if (symmetry !== undefined && temporal.properties.length > 0)
    throw new TlaError(
      symmetry.span,
      `SYMMETRY can hide violations of the liveness property ${temporal.properties[0]?.name}; remove one of the two`,
    );
  const { monitor, successors, hasStep, within } = monitored(spec, steps, boundsOf(spec, failures));
  const model: SuccessorModel<State, number> = {
    name: spec.name,
    init: () => initial,
    successors,
    ...(monitor && { monitor }),
    properties: config.checksDeadlock ? [...safety, noDeadlock(hasStep)] : safety,
    temporal,
    within,
    checksBeyondBounds: true,
    ...keysOf(spec, failures),
    codec: new StateCodec(),
    groupsOf: () => [compiler.shared.probe.disjunct, compiler.shared.probe.instance],
    transfer: {
      pack: (state) => state.map(pack),
      unpack: (packed) => (packed as Packed[]).map((value) => settled(unpack(value, modules.atoms))),
    },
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
  return { model, steps, monitor, temporalError: () => temporalError };
};
