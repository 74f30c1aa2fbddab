/**
 * Verifies a proposed linearization. Finding one is NP-complete (Gibbons and Korach, Testing Shared Memories, SIAM J.
 * Comput. 1997), but verifying takes one model step per operation, and needs no trust in the proposer.
 */
import { O } from '../../spec/prelude.js';
import type { Model, Operation } from './model.js';

/**
 * Whether `order`, a list of indices, is a linearization of `history`. It must contain each answered operation once and
 * each other at most once, respect real-time order, and produce every reply in the model.
 */
export const isLinearization = <S, Op, Out>(
  model: Model<S, Op, Out>,
  history: readonly Operation<Op, Out>[],
  order: readonly number[],
): boolean => {
  const placed = new Set<number>();
  const states = new Map<string | undefined, S>();
  let lastCall = Number.NEGATIVE_INFINITY;
  for (const index of order) {
    const operation = history[index];
    if (operation === undefined || placed.has(index)) return false;
    placed.add(index);
    const { op, call, answer, givenUp } = operation;
    if ((answer?.time ?? givenUp ?? Infinity) < lastCall) return false;
    lastCall = Math.max(lastCall, call);
    const part = model.partition?.(op);
    const before = states.has(part) ? (states.get(part) as S) : model.init;
    const after = model.step(before, op, answer?.output);
    if (O.isNone(after)) return false;
    states.set(part, after.value);
  }
  return history.every(({ answer }, index) => answer === undefined || placed.has(index));
};
