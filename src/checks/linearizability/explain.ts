/**
 * Why a part of a history is not linearizable: the smallest prefix that fails, and how far partial linearizations get.
 */
import type { Budget } from './budget.js';
import type { Model, Operation } from './model.js';
import { type Searched, search } from './search.js';
import { type Timeline, timelineOf } from './timeline.js';

/** Operations placed in an order that the model allows. All are named by their index in the history. */
export interface PartialLinearization {
  readonly order: readonly number[];
  /** The state after them, in words. */
  readonly state: string;
  /** Answered operations of the prefix that are not among them. */
  readonly missing: readonly number[];
}

/** Evidence that a partition is not linearizable. Operations are identified by their index in the history. */
export interface Explanation {
  /** The partition's name, as given by the model. */
  readonly part: string | undefined;
  /** The operations considered: the whole partition, or a subset that is not linearizable by itself. */
  readonly among: readonly number[];
  /**
   * A prefix in time that is not linearizable: operations called up to `culprit`'s return, in the order of their calls.
   */
  readonly prefix: readonly number[];
  /** Whether every shorter prefix is known to be linearizable. False if the search reached a limit first. */
  readonly smallest: boolean;
  /** The operation whose reply ends the prefix. Operations that return later count as pending. */
  readonly culprit: number;
  /**
   * Up to three longest partial linearizations of the prefix, with different final states. Empty if a limit was reached
   * first.
   */
  readonly partials: readonly PartialLinearization[];
  /** Answered operations of the prefix that none of `partials` places; `culprit` if each is placed by some. */
  readonly unplaced: readonly number[];
}

/** Explains why a partition of `history` is not linearizable. `failed` is the result of searching its `timeline`. */
export const explain = <S, Op, Out>(
  model: Model<S, Op, Out>,
  history: readonly Operation<Op, Out>[],
  part: { readonly name: string | undefined; readonly indices: readonly number[] },
  timeline: Timeline<Op, Out>,
  failed: Searched<S>,
  budget: Budget,
): Explanation => {
  const prefixes = new Prefixes(model, history, part.indices, timeline, budget);
  const { length, smallest } = prefixes.smallestFailing(failed.deepest);
  const line = prefixes.timeline(length);
  const again = search(model, line, budget);
  // If a limit interrupted the search, it may have missed the longest partial linearizations, so none are reported.
  const partials = again.answer === 'not' ? search(model, line, budget, again.placedMax).partials : [];
  const originOf = (n: number): number => line.origin[n] as number;
  const answered = Array.from({ length: line.answered }, (_, n) => n);
  const described = partials.map(({ order, state }) => {
    const placed = new Set(order);
    return {
      order: order.map(originOf),
      state: model.describeState(state),
      missing: answered.filter((n) => !placed.has(n)).map(originOf),
    };
  });
  const culprit = timeline.origin[timeline.byReturn[length] as number] as number;
  const inAll = (described[0]?.missing ?? []).filter((i) => described.every((p) => p.missing.includes(i)));
  return {
    part: part.name,
    among: part.indices,
    prefix: Array.from({ length: line.total }, (_, n) => n)
      .sort((a, b) => (line.call[a] as number) - (line.call[b] as number))
      .map(originOf),
    smallest,
    culprit,
    partials: described,
    unplaced: inAll.length === 0 ? [culprit] : inAll,
  };
};

/** The prefixes of a partition that end with a return. Prefix r ends with the r-th return, counted from 0. */
class Prefixes<S, Op, Out> {
  readonly #model: Model<S, Op, Out>;
  readonly #history: readonly Operation<Op, Out>[];
  readonly #indices: readonly number[];
  readonly #line: Timeline<Op, Out>;
  readonly #budget: Budget;

  constructor(
    model: Model<S, Op, Out>,
    history: readonly Operation<Op, Out>[],
    indices: readonly number[],
    line: Timeline<Op, Out>,
    budget: Budget,
  ) {
    this.#model = model;
    this.#history = history;
    this.#indices = indices;
    this.#line = line;
    this.#budget = budget;
  }

  timeline(rank: number): Timeline<Op, Out> {
    const last = this.#history[this.#line.origin[this.#line.byReturn[rank] as number] as number];
    const until = last?.answer?.time ?? Number.POSITIVE_INFINITY;
    const indices = this.#indices.filter((i) => (this.#history[i] as Operation<Op, Out>).call <= until);
    return timelineOf(this.#model, this.#history, indices, until);
  }

  /**
   * Finds the smallest failing prefix by bisection, which works because linearizability is prefix-closed. The prefixes
   * below `from` are known to be linearizable.
   */
  smallestFailing(from: number): { readonly length: number; readonly smallest: boolean } {
    let low = from;
    let high = this.#line.answered - 1;
    // The first candidate usually fails, so gallop upwards from it.
    for (let reach = 0; low < high; reach = reach * 2 + 1) {
      const at = Math.min(low + reach, high - 1, Math.floor((low + high) / 2));
      const { answer } = search(this.#model, this.timeline(at), this.#budget);
      if (answer === 'not') high = at;
      else if (answer === 'linearizable') low = at + 1;
      else return { length: high, smallest: false };
    }
    return { length: high, smallest: true };
  }
}
