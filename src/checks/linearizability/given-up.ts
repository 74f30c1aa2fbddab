/**
 * Handles abandoned operations that took effect by a deadline or never. Each is treated as returning at its deadline
 * with either outcome. A model's step yields a single state, so the model is lifted to sets of states.
 */
import { O } from '../../spec/prelude.js';
import type { Model, Operation } from './model.js';

/** The placeholder reply of an abandoned operation. */
const either = Symbol('it took effect, or not');

type PossibleReply<Out> = Out | typeof either;

/** A history and the model that checks it. */
export interface Judged<S, Op, Out> {
  readonly model: Model<S, Op, Out>;
  readonly history: readonly Operation<Op, Out>[];
}

/** A state's key as JSON, so that 1 and '1' stay distinct. */
const textOf = <S, Op, Out>(model: Model<S, Op, Out>, state: S): string => JSON.stringify(model.stateKey(state));

/** Removes duplicate states and sorts the rest by key, so that equal sets are equal lists. */
const setOf = <S, Op, Out>(model: Model<S, Op, Out>, states: readonly S[]): readonly S[] => {
  if (states.length < 2) return states;
  const byKey = new Map(states.map((state) => [textOf(model, state), state]));
  return [...byKey].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, state]) => state);
};

const overSets = <S, Op, Out>(model: Model<S, Op, Out>): Model<readonly S[], Op, PossibleReply<Out>> => {
  const { readOnly, stillPossible } = model;
  const after = (states: readonly S[], op: Op, output: Out | undefined): readonly S[] =>
    states.flatMap((state) =>
      O.match<S, readonly S[]>(
        () => [],
        (next) => [next],
      )(model.step(state, op, output)),
    );
  return {
    ...model,
    init: [model.init],
    step: (states, op, output) => {
      const next = output === either ? [...states, ...after(states, op, undefined)] : after(states, op, output);
      return next.length === 0 ? O.none : O.some(setOf(model, next));
    },
    stateKey: (states) => states.map((state) => textOf(model, state)).join(),
    readOnly: (op, output) => output !== either && readOnly?.(op, output) === true,
    stillPossible: (states, op, output, others) =>
      output === either ||
      stillPossible === undefined ||
      states.some((state) => stillPossible(state, op, output, others)),
    describe: (op, output) => model.describe(op, output === either ? undefined : output),
    describeState: (states) => states.map((state) => model.describeState(state)).join(', or '),
  };
};

/** Whether a client abandoned any operation. */
export const hasGivenUp = (history: readonly Operation<unknown, unknown>[]): boolean =>
  history.some(({ givenUp }) => givenUp !== undefined);

/** Converts a model and its history to an equivalent pair without abandoned operations. */
export const withEither = <S, Op, Out>({
  model,
  history,
}: Judged<S, Op, Out>): Judged<readonly S[], Op, PossibleReply<Out>> => ({
  model: overSets(model),
  history: history.map(({ givenUp: time, ...operation }) =>
    time === undefined ? operation : { ...operation, answer: { time, output: either } },
  ),
});
