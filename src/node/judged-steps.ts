/** Lets code in a node's process read its state without revealing steps that are unchecked or not yet durable. */

/** The steps of a running node. */
export interface JudgedSteps {
  /** Calls back within each step that has passed the judge and entered the WAL. The listener must be quick. */
  onStep(listener: () => void): void;
  /** Calls back once the steps so far are durable, in the order of the calls; never if the node stops first. */
  afterSync(callback: () => void): void;
}
