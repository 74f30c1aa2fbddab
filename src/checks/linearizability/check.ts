/** Checks a history one partition at a time. The verdict is `linearizable`, `not` or `unknown`. */
import { Budget, type CheckLimits, type Limit } from './budget.js';
import { type Explanation, explain } from './explain.js';
import { hasGivenUp, withEither } from './given-up.js';
import type { Model, Operation } from './model.js';
import { search } from './search.js';
import { timelineOf } from './timeline.js';
import { isLinearization } from './witness.js';

/** The work that a check did. */
export interface CheckCost {
  readonly operations: number;
  /** The number of partitions in the history. Those after a failed partition are not searched. */
  readonly parts: number;
  /** Steps of the model. */
  readonly steps: number;
}

/** The order of one part's operations, by their index in the history. */
export interface Linearization {
  readonly part: string | undefined;
  readonly order: readonly number[];
}

/** The verdict: every partition is linearizable, some partition is not, or the search reached a limit first. */
export type Linearizability = CheckCost &
  (
    | { readonly answer: 'linearizable'; readonly linearizations: readonly Linearization[] }
    | { readonly answer: 'not'; readonly explanation: Explanation }
    | { readonly answer: 'unknown'; readonly limit: Limit; readonly unknownParts: readonly (string | undefined)[] }
  );

interface Part {
  readonly name: string | undefined;
  readonly indices: readonly number[];
}

/** Small parts first: they are the cheapest to refute. */
const partsOf = <S, Op, Out>(model: Model<S, Op, Out>, history: readonly Operation<Op, Out>[]): readonly Part[] => {
  if (model.partition === undefined) return [{ name: undefined, indices: [...history.keys()] }];
  const parts = new Map<string | undefined, number[]>();
  for (const [i, { op }] of history.entries()) {
    const name = model.partition(op);
    const part = parts.get(name);
    if (part === undefined) parts.set(name, [i]);
    else part.push(i);
  }
  return [...parts].map(([name, indices]) => ({ name, indices })).sort((a, b) => a.indices.length - b.indices.length);
};

/** Splits the partitions into those that `witness` linearizes, with their orders, and those that need a search. */
const explainedBy = <S, Op, Out>(
  model: Model<S, Op, Out>,
  history: readonly Operation<Op, Out>[],
  parts: readonly Part[],
  witness: readonly number[],
): { readonly linearizations: readonly Linearization[]; readonly open: readonly Part[] } => {
  const orders = new Map(parts.map(({ name }): [string | undefined, number[]] => [name, []]));
  for (const index of witness) {
    const operation = history[index];
    if (operation !== undefined) orders.get(model.partition?.(operation.op))?.push(index);
  }
  const linearizations: Linearization[] = [];
  const open: Part[] = [];
  for (const part of parts) {
    const order = orders.get(part.name) ?? [];
    const places = new Map(part.indices.map((index, place) => [index, place]));
    const operations = part.indices.map((i) => history[i] as Operation<Op, Out>);
    const local = order.map((index) => places.get(index) as number);
    if (isLinearization(model, operations, local)) linearizations.push({ part: part.name, order });
    else open.push(part);
  }
  return { linearizations, open };
};

/** Throws if an operation returned before it was called, or if a time is not finite. */
const assertTimes = <Op, Out>(history: readonly Operation<Op, Out>[]): void => {
  for (const [i, { call, answer, givenUp }] of history.entries()) {
    const end = answer?.time ?? givenUp;
    if (!Number.isFinite(call) || (end !== undefined && !(end >= call && Number.isFinite(end))))
      throw new RangeError(`operation ${i} is called at ${call} but ends at ${end}`);
  }
};

/** A model accepts any reply for the output `undefined`, so a read that returned it would pass in every state. */
const withKnownOutput = <Op, Out>(operation: Operation<Op, Out>): Operation<Op, Out> =>
  operation.answer === undefined || operation.answer.output !== undefined
    ? operation
    : { ...operation, answer: { time: operation.answer.time, output: null as Out } };

/**
 * Checks whether the history `given`, which need not be sorted, is linearizable with respect to `model`. Set limits:
 * the worst case is exponential in the number of concurrent operations. `witness` proposes an order, as indices into
 * the history. Partitions for which it is valid are not searched.
 */
export const checkLinearizability = <S, Op, Out>(
  model: Model<S, Op, Out>,
  given: readonly Operation<Op, Out>[],
  limits: CheckLimits = {},
  witness?: readonly number[],
): Linearizability => {
  const history = given.map(withKnownOutput);
  assertTimes(history);
  const parts = partsOf(model, history);
  const seen = witness && explainedBy(model, history, parts, witness);
  const { linearizations, open } = seen ?? { linearizations: [], open: parts };
  const rest = hasGivenUp(history) ? withEither({ model, history }) : undefined;
  const result = rest ? checked(rest.model, rest.history, limits, open) : checked(model, history, limits, open);
  const spared = linearizations.reduce((sum, { order }) => sum + order.length, 0);
  const cost = { parts: parts.length, steps: result.steps + spared };
  if (result.answer !== 'linearizable') return { ...result, ...cost };
  return { ...result, ...cost, linearizations: [...linearizations, ...result.linearizations] };
};

/** Tries the model's `guess`. Returns a verified order, or a suspect subset to search first. */
const seenAtOnce = <S, Op, Out>(
  model: Model<S, Op, Out>,
  history: readonly Operation<Op, Out>[],
  { name, indices }: Part,
): { readonly order: readonly number[] } | { readonly core: Part } | undefined => {
  const operations = indices.map((i) => history[i] as Operation<Op, Out>);
  const guess = model.guess?.(operations);
  if (guess === undefined) return undefined;
  const originsOf = (places: readonly number[]): readonly number[] => places.map((place) => indices[place] as number);
  if ('core' in guess) return { core: { name, indices: originsOf(guess.core) } };
  return isLinearization(model, operations, guess.order) ? { order: originsOf(guess.order) } : undefined;
};

const checked = <S, Op, Out>(
  model: Model<S, Op, Out>,
  history: readonly Operation<Op, Out>[],
  limits: CheckLimits,
  parts: readonly Part[],
): Linearizability => {
  const budget = new Budget(limits);
  const cost = (): CheckCost => ({ operations: history.length, parts: parts.length, steps: budget.steps });
  const linearizations: Linearization[] = [];
  const unknownParts: (string | undefined)[] = [];
  let limit: Limit | undefined;
  const searched = (part: Part) => {
    const timeline = timelineOf(model, history, part.indices);
    budget.look();
    const found = search(model, timeline, budget);
    if (found.answer !== 'not') return { answer: found.answer, order: found.linearization?.order, timeline };
    return { answer: found.answer, explanation: explain(model, history, part, timeline, found, budget) };
  };
  for (const part of parts) {
    const seen = seenAtOnce(model, history, part);
    if (seen !== undefined && 'order' in seen) {
      linearizations.push({ part: part.name, order: seen.order });
      continue;
    }
    const core = seen && searched(seen.core);
    const result = core?.answer === 'not' ? core : searched(part);
    if (result.answer === 'not') return { answer: 'not', explanation: result.explanation, ...cost() };
    if (result.answer === 'linearizable') {
      const order = (result.order ?? []).map((n) => result.timeline.origin[n] as number);
      linearizations.push({ part: part.name, order });
    } else {
      limit ??= result.answer;
      unknownParts.push(part.name);
    }
  }
  if (limit !== undefined) return { answer: 'unknown', limit, unknownParts, ...cost() };
  return { answer: 'linearizable', linearizations, ...cost() };
};
