/** Ends code of a model that does not return, and says where it was. */
import { reportingWrites } from '../../protocol/purity/in-place.js';
import { endsWithin, stepMsMaxDefault } from '../simulator/ends-within.js';
import { ModelFault } from './fault.js';
import type { ActionValue, StateModel } from './model.js';
import { shownAction, shownState } from './shown.js';

/** Which code of a model runs. */
interface Running {
  /** The state whose steps are taken; none while the initial states are made. */
  from: unknown;
  /** The action that is taken from it, where the model names it beforehand. */
  action: ActionValue | undefined;
  /** What is being asked of the state `judged`, in words, if anything is. */
  question: string | undefined;
  judged: unknown;
}

/** Of this thread; whoever calls a model writes it. Code that was stopped leaves no stack that could tell. */
export const running: Running = { from: undefined, action: undefined, question: undefined, judged: undefined };

/** States between two looks at the clock. Few: together they have the time of one step. */
export const statesPerLook = 8;

/** Time after which watched work returns, and others on its thread have a turn. */
export const sliceMs = 40;

/** Characters of a state in the sentence about a fault. */
const stateMax = 200;

/** The step that is being taken, in words. */
export const runningStep = <S, A extends ActionValue>(model: StateModel<S, A>): string => {
  const { from, action } = running;
  const step = action === undefined ? 'a step' : `the action ${shownAction(model, action as A)}`;
  return `${step} from the state ${shownState(model, from as S, stateMax)}`;
};

/** Does a slice of work. Throws `ModelFault` where it does not end, and from then on. */
export type Watch = <T>(slice: () => T) => T;

const placeIn = <S, A extends ActionValue>(model: StateModel<S, A>): string => {
  const { from, question, judged } = running;
  if (question !== undefined) return `${question} in the state ${shownState(model, judged as S, stateMax)}`;
  return from === undefined ? `the initial states of ${model.name}` : runningStep(model);
};

/** The watch over one exploration of `model`, on one thread. */
export const watchOver = <S, A extends ActionValue>(model: StateModel<S, A>, stepMsMax = stepMsMaxDefault): Watch => {
  const begunMs = performance.now();
  let fault: ModelFault | undefined;
  return <T>(slice: () => T): T => {
    if (fault !== undefined) throw fault;
    // To let the table grow takes the longer the more was explored.
    const msMax = Math.max(stepMsMax, performance.now() - begunMs);
    let result: T | undefined;
    running.question = undefined;
    const work = (): void => {
      result = slice();
    };
    const ended = reportingWrites(() => endsWithin(sliceMs + msMax, work));
    if (ended) return result as T;
    fault = new ModelFault('endless', `${placeIn(model)} had not returned after ${Math.round(msMax / 100) / 10} s`);
    throw fault;
  };
};
