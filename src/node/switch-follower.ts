/**
 * A node with `--check off` has no protocol state to checkpoint. After a switch of builds, its WAL would then need the
 * old build until the next restart, and a backup over the network could not replay it. While a build is pending, such
 * a node therefore derives the protocol state from its steps, as recovery does.
 */
import type { StepRecord } from '../host/step/step-io.js';
import type { SystemDefinition } from '../refinement/definition.js';
import { refineStep } from '../refinement/host/macro-step.js';
import type { HostTypes } from '../refinement/system-types.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';

export class SwitchFollower<T extends HostTypes> {
  readonly #definition: SystemDefinition<T>;
  readonly #me: EndPoint;
  #state: T['state'] | undefined;

  /** It does nothing unless a build is pending in `recovered`. */
  constructor(definition: SystemDefinition<T>, me: EndPoint, recovered: T['state']) {
    this.#definition = definition;
    this.#me = me;
    this.#state = this.#isPending(recovered) ? recovered : undefined;
  }

  stepped(record: StepRecord<T['action']>): void {
    if (this.#state === undefined) return;
    const taken = refineStep(this.#definition.refinement, this.#me, this.#state, record);
    this.#state = E.isLeft(taken) ? undefined : (taken.right.at(-1)?.after ?? this.#state);
  }

  /** The state for a checkpoint. The first checkpoint after the switch is the last; a transfer may postpone it. */
  takeState(): T['state'] | undefined {
    const state = this.#state;
    if (state === undefined || this.#isPending(state)) return state;
    if ((this.#definition.refinement.trace.transfers?.without(state) ?? state) === state) this.#state = undefined;
    return state;
  }

  #isPending(state: T['state']): boolean {
    const builds = this.#definition.versions?.switchover?.service?.inState(state)?.builds;
    return builds?.active !== builds?.configured;
  }
}
