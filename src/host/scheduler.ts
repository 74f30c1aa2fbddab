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
    const actions = this.#actions;
    // From this index on, the actions have been tried in the present state, so a round need not try them again.
    let triedFrom = actions.length;
    for (let round = 0; round < this.#roundsMax; round++) {
      let lastTaken = -1;
      for (let i = 0; i < (lastTaken < 0 ? triedFrom : actions.length); i++) {
        if (!(actions[i] as NamedAction).run()) continue;
        lastTaken = i;
        this.#afterAction();
      }
      if (lastTaken < 0) return true;
      triedFrom = lastTaken + 1;
    }
    return false;
  }
}
