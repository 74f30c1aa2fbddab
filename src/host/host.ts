/**
 * What the main loop asks of host code. Hosts mutate their own state; they never import the protocol that judges them.
 */
import type { StepIo } from './step/step-io.js';

/**
 * Thrown by a host that nobody may replace, or the cause of what it throws: what is wrong is not its code, but its
 * state or its application, which an understudy shares.
 */
export class StopNode extends Error {}

/**
 * A time to wake at which has always passed: the host has put work off so that its packets leave sooner. Where their
 * receivers share a core with it, these run first.
 */
export const afterOthers = -1;

/** Imperative host code. `M` messages, `W` the ghost records of its actions. */
export interface Host<M, W> {
  /**
   * One step: receive*; clock?; send*. Runs without `await`. Throwing stops the node, and nothing of the step leaves.
   */
  next(io: StepIo<M, W>): void;
  /**
   * The clock time in milliseconds at which the host wants a step even without packets; `Infinity` for never, or
   * `afterOthers`. Asked at the end of each step, and throwing is as in `next`.
   */
  wakeAtMs(): number;
}
