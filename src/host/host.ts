/**
 * What the main loop asks of host code. Hosts mutate their own state; they never import the protocol that judges them.
 */
import type { StepIo } from './step/step-io.js';

export { StopNode } from '../spec/stop-node.js';

/**
 * A time to wake at which has always passed: the host has put work off so that its packets leave sooner. Where their
 * receivers share a core with it, these run first.
 */
export const afterOthers = -1;

/** The imperative code of a node. `M` is its message type, and `W` the type of its action records. */
export interface Host<M, W> {
  /**
   * Takes one step: receive packets, read the clock at most once, then send. It must not `await`. If it throws, the
   * step is refused and none of its packets are sent.
   */
  next(io: StepIo<M, W>): void;
  /**
   * The clock time in milliseconds at which the host needs a step even if no packet arrives: `Infinity` for never, or
   * `afterOthers`. Called at the end of each step. An exception has the same effect as in `next`.
   */
  wakeAtMs(): number;
}
