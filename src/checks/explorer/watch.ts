/** Interrupts model code that hangs, and reports where. */
import { reportingWrites } from '../../protocol/purity/in-place.js';
import { endsWithin, stepMsMaxDefault } from '../../refinement/ends-within.js';
import { ModelFault } from './fault.js';
import type { ActionValue, StateModel } from './model.js';
import { shownAction, shownState } from './shown.js';

/** Which code of a model runs. */
interface Running {
  /** The state whose steps are taken; none while the initial states are made. */
  from: unknown;
  /** The action that is taken from it, where the model names it beforehand. */
  action: ActionValue | undefined;
  /** Describes the predicate that is being evaluated on `judged`, if any. */
  question: string | undefined;
  judged: unknown;
}

/** Callers update this per-thread record before running model code, because interrupted code leaves no stack trace. */
export const running: Running = { from: undefined, action: undefined, question: undefined, judged: undefined };

/** States between two clock readings. Keep it small: these states share one step's time limit. */
export const statesPerLook = 8;

/** How long a slice of work runs before it yields to the event loop. */
export const sliceMs = 40;

/**
 * The same on several threads. The watchdog of each slice is a new thread, and a slice cannot end before that has had
 * its turn on a core, of which none is free.
 */
export const sharedSliceMs = 200;

/** The maximum length of a printed state in an error message. */
const stateMax = 200;

/** The step that is being taken, in words. */
export const runningStep = <S, A extends ActionValue>(model: StateModel<S, A>): string => {
  const { from, action } = running;
  const step = action === undefined ? 'a step' : `the action ${shownAction(model, action as A)}`;
  return `${step} from the state ${shownState(model, from as S, stateMax)}`;
};

/** Runs a slice of work. Throws `ModelFault` if it hangs, and on every later call. */
export type Watch = <T>(slice: () => T) => T;

const placeIn = <S, A extends ActionValue>(model: StateModel<S, A>): string => {
  const { from, question, judged } = running;
  if (question !== undefined) return `${question} in the state ${shownState(model, judged as S, stateMax)}`;
  return from === undefined ? `the initial states of ${model.name}` : runningStep(model);
};

/** Creates the watchdog for one search of `model` on one thread. */
export const watchOver = <S, A extends ActionValue>(
  model: StateModel<S, A>,
  stepMsMax = stepMsMaxDefault,
  sliceMsMax = sliceMs,
): Watch => {
  const begunMs = performance.now();
  let fault: ModelFault | undefined;
  return <T>(slice: () => T): T => {
    if (fault !== undefined) throw fault;
    // The limit grows with the search, because resizing the table takes longer as it fills.
    const msMax = Math.max(stepMsMax, performance.now() - begunMs);
    let result: T | undefined;
    running.question = undefined;
    const work = (): void => {
      result = slice();
    };
    const ended = reportingWrites(() => endsWithin(sliceMsMax + msMax, work));
    if (ended) return result as T;
    fault = new ModelFault('endless', `${placeIn(model)} had not returned after ${Math.round(msMax / 100) / 10} s`);
    throw fault;
  };
};
