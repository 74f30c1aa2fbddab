/** The search and a checker that tries every order agree, and what the search says beside its answer is true. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Call,
  type CallModel,
  casRegisterModel,
  checkLinearizability,
  counterModel,
  type Explanation,
  kvModel,
  type Linearization,
  lockModel,
  type Operation,
  queueModel,
  type Result,
  registerModel,
} from '../../../src/checks/linearizability/index.js';
import { E, O } from '../../../src/spec/prelude.js';
import { historiesOf, linearizableByTryingAll, type ReferenceObject, referenceObjects } from './reference-objects.js';

/** `history` in the words of `model`. An answer that the operation cannot have makes it no history of the model. */
const read = <S, Op extends Call, Out extends Result>(
  model: CallModel<S, Op, Out>,
  history: readonly Operation<Call, Result>[],
): readonly Operation<Op, Out>[] | undefined => {
  const operations: Operation<Op, Out>[] = [];
  for (const { op, answer, ...rest } of history) {
    const known = model.read(op, answer?.output);
    if (E.isLeft(known)) return undefined;
    const { output } = known.right;
    const told = answer === undefined || output === undefined ? undefined : { time: answer.time, output };
    operations.push({ ...rest, op: known.right.op, answer: told });
  }
  return operations;
};

/** The state after `order`, none where the model or the times do not allow it. */
const after = <S, Op, Out>(
  model: CallModel<S, Op & Call, Out & Result>,
  history: readonly Operation<Op & Call, Out & Result>[],
  order: readonly number[],
  answeredUntil: number,
): O.Option<S> => {
  let state: O.Option<S> = O.some(model.init);
  let lastCall = Number.NEGATIVE_INFINITY;
  for (const i of order) {
    const { op, call, answer } = history[i] as Operation<Op & Call, Out & Result>;
    const told = answer !== undefined && answer.time <= answeredUntil ? answer : undefined;
    if (told !== undefined && told.time < lastCall) return O.none;
    lastCall = Math.max(lastCall, call);
    if (O.isSome(state)) state = model.step(state.value, op, told?.output);
  }
  return state;
};

const sorted = (numbers: readonly number[]): readonly number[] => [...numbers].sort((a, b) => a - b);

class Comparison<S, Op extends Call, Out extends Result> {
  readonly model: CallModel<S, Op, Out>;
  readonly object: ReferenceObject;
  good = 0;
  bad = 0;
  open = 0;

  constructor(model: CallModel<S, Op, Out>, object: ReferenceObject) {
    this.model = model;
    this.object = object;
  }

  readonly compare = (given: readonly Operation<Call, Result>[]): void => {
    const history = read(this.model, given);
    if (history === undefined) return;
    const result = checkLinearizability(this.model, history);
    const expected = linearizableByTryingAll(this.object, given);
    expect(result.answer).toBe(expected ? 'linearizable' : 'not');
    if (expected) this.good++;
    else this.bad++;
    if (given.some((o) => o.answer === undefined)) this.open++;
    if (result.answer === 'linearizable') this.#isOrder(history, result.linearizations);
    if (result.answer === 'not') this.#isExplained(given, history, result.explanation);
  };

  #isOrder(history: readonly Operation<Op, Out>[], linearizations: readonly Linearization[]): void {
    const placed = linearizations.flatMap(({ order }) => order);
    expect(new Set(placed).size).toBe(placed.length);
    for (const [i, { answer }] of history.entries()) if (answer !== undefined) expect(placed).toContain(i);
    for (const { order } of linearizations)
      expect(O.isSome(after(this.model, history, order, Number.POSITIVE_INFINITY))).toBe(true);
  }

  #isExplained(
    given: readonly Operation<Call, Result>[],
    history: readonly Operation<Op, Out>[],
    { prefix, smallest, culprit, partials, unplaced, among }: Explanation,
  ): void {
    const until = given[culprit]?.answer?.time as number;
    const inPart = (i: number): boolean => among.includes(i);
    const prefixUntil = (time: number): readonly Operation<Call, Result>[] =>
      given
        .filter((o, i) => inPart(i) && o.call <= time)
        .map((o) => (o.answer !== undefined && o.answer.time > time ? { ...o, answer: undefined } : o));
    expect(smallest).toBe(true);
    expect(sorted(prefix)).toEqual([...given.keys()].filter((i) => inPart(i) && (given[i]?.call ?? 0) <= until));
    expect(linearizableByTryingAll(this.object, prefixUntil(until))).toBe(false);
    const earlier = given.flatMap(({ answer }, i) =>
      inPart(i) && answer !== undefined && answer.time < until ? [answer.time] : [],
    );
    if (earlier.length > 0) expect(linearizableByTryingAll(this.object, prefixUntil(Math.max(...earlier)))).toBe(true);
    expect(partials.length).toBeGreaterThan(0);
    const answered = prefix.filter((i) => (given[i]?.answer?.time ?? Number.POSITIVE_INFINITY) <= until);
    for (const { order, missing, state } of partials) {
      expect(sorted([...order.filter((i) => answered.includes(i)), ...missing])).toEqual(sorted(answered));
      expect(missing.length).toBe(partials[0]?.missing.length);
      expect(missing.length).toBeGreaterThan(0);
      const reached = after(this.model, history, order, until);
      expect(O.isSome(reached) && this.model.describeState(reached.value)).toBe(state);
    }
    expect(unplaced.length).toBeGreaterThan(0);
  }
}

const compareAll = async <S, Op extends Call, Out extends Result>(model: CallModel<S, Op, Out>, runs: number) => {
  const object = referenceObjects[model.name] as ReferenceObject;
  const comparison = new Comparison(model, object);
  await fc.assert(fc.property(historiesOf(object), comparison.compare), { numRuns: runs });
  const { good, bad, open } = comparison;
  expect(good, 'good histories').toBeGreaterThan(runs / 10);
  expect(bad, 'bad histories').toBeGreaterThan(runs / 20);
  expect(open, 'histories with unknown outcomes').toBeGreaterThan(runs / 10);
};

/** Some operations without an answer ended when their clients gave them up, `lengths` after their calls. */
const compareGivenUp = async <S, Op extends Call, Out extends Result>(model: CallModel<S, Op, Out>, runs: number) => {
  const object = referenceObjects[model.name] as ReferenceObject;
  const lengths = fc.array(fc.option(fc.integer({ min: 0, max: 8 })), { minLength: 7, maxLength: 7 });
  const answers = { linearizable: 0, not: 0, unknown: 0 };
  const agrees = (drawn: readonly Operation<Call, Result>[], ends: readonly (number | null)[]): void => {
    const given = drawn.map((o, i) => {
      const length = ends[i] ?? null;
      return o.answer !== undefined || length === null ? o : { ...o, givenUp: o.call + length };
    });
    const history = read(model, given);
    if (history === undefined || given.every(({ givenUp }) => givenUp === undefined)) return;
    const { answer } = checkLinearizability(model, history);
    expect(answer).toBe(linearizableByTryingAll(object, given) ? 'linearizable' : 'not');
    answers[answer]++;
  };
  await fc.assert(fc.property(historiesOf(object), lengths, agrees), { numRuns: runs });
  expect(answers.linearizable).toBeGreaterThan(runs / 20);
  expect(answers.not).toBeGreaterThan(runs / 50);
};

/** Compares them for each kind of object, on so many histories. */
export const describeComparison = (histories: number): void => {
  describe('the search agrees with a checker that tries every order', () => {
    it('on a register whose abandoned operations took effect before their timeout, or never', () =>
      compareGivenUp(registerModel, histories));
    it('on a key-value store with abandoned operations', () => compareGivenUp(kvModel, histories));
    it('on a queue with abandoned operations', () => compareGivenUp(queueModel, histories));
    it('on a register', () => compareAll(registerModel, histories));
    it('on a register with compare-and-set', () => compareAll(casRegisterModel, histories));
    it('on a key-value store', () => compareAll(kvModel, histories));
    it('on a queue', () => compareAll(queueModel, histories));
    it('on a lock', () => compareAll(lockModel, histories));
    it('on a counter', () => compareAll(counterModel, histories));
  });
};
