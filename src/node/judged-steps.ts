/** Lets code in a node's process read its state without revealing steps that are unchecked or not yet durable. */
import type { GroupCommit } from './storage/group-commit.js';

/** The steps of a running node. */
export interface JudgedSteps {
  /** Calls back within each step that has passed the judge and entered the WAL. The listener must be quick. */
  onStep(listener: () => void): void;
  /** Calls back once the steps so far are durable, in the order of the calls; never if the node stops first. */
  afterSync(callback: () => void): void;
  /** Like `afterSync`, but waits only until no power loss can undo the batches that the node has executed. */
  afterCommit?(callback: () => void): void;
}

/** Implements `afterCommit`, without a sync of its own where the system's `sendsEveryVote` allows that. */
export class CommitWait {
  readonly #afterStep: (callback: () => void) => void;
  #sendsEveryVote = false;
  /** Whether a step since the last wait may have counted a vote that no packet holds. */
  #needsSync = true;

  constructor(afterStep: (callback: () => void) => void) {
    this.#afterStep = afterStep;
  }

  /** The state before the step counts too: a lone replica decides by itself on the batch that adds a second one. */
  stepped(sendsEveryVote: boolean): void {
    this.#needsSync ||= !sendsEveryVote || !this.#sendsEveryVote;
    this.#sendsEveryVote = sendsEveryVote;
  }

  wait(gate: GroupCommit, callback: () => void): void {
    const needsSync = this.#needsSync;
    this.#needsSync = false;
    // A step's packets reach the gate only after its listeners have run.
    this.#afterStep(() => (needsSync ? gate.hold(callback) : gate.afterHeld(callback)));
  }
}
