/**
 * The interface between the main loop and host code. Hosts mutate their own state, and never import the protocol that
 * they are checked against.
 */
import type { StepIo } from './step/step-io.js';

export { StopNode } from '../spec/stop-node.js';

/**
 * A `wakeAtMs` result that is always in the past. A host returns it after deferring work to send its packets sooner.
 * The node then yields the CPU, so that receivers on the same core run first.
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
