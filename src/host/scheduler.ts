/** Runs a host's spontaneous actions in a fixed order, so that a step depends only on the state, packets and clock. */

/** An action that a host may take without receiving a packet. */
export interface NamedAction {
  readonly name: string;
  /** Takes the action if its guard holds, and returns whether it did. Otherwise it must leave the state unchanged. */
  readonly run: () => boolean;
}

/**
 * Runs actions in rounds until none is enabled. IronFleet takes one action per step, round robin (SOSP 2015, section
 * 4.3). Here, each round tries every action once in a fixed order, and a step consists of all actions taken.
 */
export class Scheduler {
  readonly #actions: readonly NamedAction[];
  readonly #roundsMax: number;
  readonly #afterAction: () => void;

  /**
   * `roundsMax` limits the rounds per call to `run`, so that a step ends even if actions keep enabling each other.
   * `afterAction` is called after each action taken. Throws if two actions have the same name.
   */
  constructor(actions: readonly NamedAction[], roundsMax: number, afterAction: () => void) {
    if (new Set(actions.map((a) => a.name)).size !== actions.length) throw new Error('two actions have the same name');
    this.#actions = actions;
    this.#roundsMax = roundsMax;
    this.#afterAction = afterAction;
  }

  /** Returns `true` once no action is enabled, or `false` if it runs out of rounds first. Exceptions propagate. */
  run(): boolean {
    for (let round = 0; round < this.#roundsMax; round++) {
      if (!this.#runRound()) return true;
    }
    return false;
  }

  #runRound(): boolean {
    let acted = false;
    for (const action of this.#actions) {
      if (!action.run()) continue;
      acted = true;
      this.#afterAction();
    }
    return acted;
  }
}
