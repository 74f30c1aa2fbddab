/** What a reader of a node's state in the same process needs, so that it reveals no more than a packet could. */

/** The steps of a running node. */
export interface JudgedSteps {
  /** Calls back within each step that has passed the judge and entered the WAL. The listener must be quick. */
  onStep(listener: () => void): void;
  /** Calls back once the steps so far are durable, in the order of the calls; never if the node stops first. */
  afterSync(callback: () => void): void;
}
