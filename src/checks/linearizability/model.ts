/**
 * Sequential specifications and the histories that are judged by them (Herlihy and Wing, Linearizability, TOPLAS 1990).
 */
import type { O } from '../../spec/prelude.js';

/**
 * A proposed linearization (`order`), or a subset suspected of having none (`core`), as indices. A core must be
 * linearizable whenever the whole partition is, or the check would report a false violation.
 */
export type Guess = { readonly order: readonly number[] } | { readonly core: readonly number[] };

/**
 * The sequential specification of an object. `Op` is a request, and `Out` is a reply, which is never `undefined`:
 * the model gets such a reply as `null`. States are immutable.
 */
export interface Model<S, Op, Out> {
  readonly name: string;
  readonly init: S;
  /**
   * The state after `op`, or `none` if `op` cannot return `output` in `state`. An `undefined` output is an unknown
   * outcome, which matches any reply.
   */
  step(state: S, op: Op, output: Out | undefined): O.Option<S>;
  /** The same for equal states, and different for others. */
  stateKey(state: S): string | number;
  /**
   * The partition that `op` belongs to. Partitions are checked separately, which is sound because linearizability is
   * local (P-compositionality: Horn and Kroening, FORTE 2015). `init` and `step` then describe one partition.
   * `undefined` is an ordinary partition name.
   */
  partition?(op: Op): string | undefined;
  /** Equal for equivalent operations. Lets the search skip permutations of those with unknown outcomes. */
  operationKey?(op: Op): string;
  /** Whether `op` with this output never changes the state. Lets the search skip permutations of reads. */
  readOnly?(op: Op, output: Out): boolean;
  /**
   * Whether `op` could return `output` in `state`, or after some of `others`, each applied at most once. Lets the
   * search prune dead ends. Return true when in doubt.
   */
  stillPossible?(state: S, op: Op, output: Out, others: () => Iterable<Op>): boolean;
  /** A fast heuristic for one partition, tried before the search. An order is verified, and a core is searched. */
  guess?(operations: readonly Operation<Op, Out>[]): Guess | undefined;
  /** An operation in words, with its answer; `undefined` is an unknown one. */
  describe(op: Op, output: Out | undefined): string;
  describeState(state: S): string;
}

/**
 * One operation of a history. Times are of one clock, in any unit. One operation precedes another if it returned before
 * the other was called; equal times do not order them.
 */
export interface Operation<Op, Out> {
  /** The caller. Each client has one operation in flight at a time. */
  readonly client: string;
  readonly op: Op;
  readonly call: number;
  /**
   * The reply and its time. Without a reply or `givenUp`, the operation may take effect at any time after its call, or
   * never.
   */
  readonly answer: { readonly time: number; readonly output: Out } | undefined;
  /** Without an answer: it took effect by this time, or never. */
  readonly givenUp?: number;
}
