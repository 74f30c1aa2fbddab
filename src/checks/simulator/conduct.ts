/**
 * What a host owes beyond the steps of its protocol: that it wakes in time, and that what it tells its node and its
 * operators is true. The judge of a node allows all of that to be otherwise; a simulation does not.
 */

import type { StepRecord } from '../../host/step/step-io.js';
import type { KnownMembers, SystemDefinition } from '../../refinement/definition.js';
import type { Transition } from '../../refinement/host/transition.js';
import { ProtocolRunner } from '../../refinement/run/protocol-runner.js';
import type { HostOf, HostTypes } from '../../refinement/system-types.js';
import { equalValues } from '../../refinement/values/index.js';
import { type Check, holds, violated } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';

/** A step of host code that its judge has passed. */
export interface PassedStep<T extends HostTypes> {
  readonly transitions: readonly Transition<T>[];
  /** The protocol's state after it. */
  readonly state: T['state'];
  /** The host's last reading of its clock, and when it wants its next step. */
  readonly nowMs: number;
  readonly wakeAtMs: number;
  /** Whether the host was told, since its step before, that it is about to stop. */
  readonly isToStop: boolean;
}

/** Makes the check of one host's steps, which is asked of each in order, from the start of its process. */
export type Conduct<T extends HostTypes> = () => (step: PassedStep<T>) => Check;

const standingBy = <S>({ isIn, hasLeft, newcomers, parameters }: KnownMembers<S>, at: S) => ({
  isIn: isIn(at),
  hasLeft: hasLeft(at),
  newcomers: newcomers(at),
  parameters: parameters?.(at) ?? null,
});

/** Judges the conduct of one host. A protocol that runs by itself owes nothing. */
export class ConductJudge<T extends HostTypes> {
  /** Set where the host is told that it is about to stop. */
  isToStop = false;
  readonly #definition: SystemDefinition<T>;
  readonly #host: HostOf<T>;
  readonly #ofSystem: ReturnType<Conduct<T>> | undefined;
  readonly #onPassed: ((step: PassedStep<T>) => void) | undefined;
  #nowMs = 0;

  constructor(
    definition: SystemDefinition<T>,
    host: HostOf<T>,
    conduct: Conduct<T> | undefined,
    onPassed?: (step: PassedStep<T>) => void,
  ) {
    this.#onPassed = onPassed;
    this.#definition = definition;
    this.#host = host;
    this.#ofSystem = conduct?.();
  }

  /** The verdict on the host as a step left it, which refines `transitions` and led to `state`. */
  judge({ events }: StepRecord<T['action']>, transitions: readonly Transition<T>[], state: T['state']): Check {
    if ((this.#host as object) instanceof ProtocolRunner) return holds;
    const standing = this.#standing(state);
    if (E.isLeft(standing) || (this.#ofSystem ?? this.#onPassed) === undefined) return standing;
    const { isToStop } = this;
    this.isToStop = false;
    for (const event of events) if (event.tag === 'clock') this.#nowMs = event.timeMs;
    const step = { transitions, state, nowMs: this.#nowMs, wakeAtMs: this.#host.wakeAtMs(), isToStop };
    this.#onPassed?.(step);
    return this.#ofSystem?.(step) ?? holds;
  }

  // A node ends its process once it is told that it has left.
  #standing(state: T['state']): Check {
    const { members, returning } = this.#definition;
    if (members === undefined || returning === undefined) return holds;
    const [host, protocol] = [standingBy(members, this.#host), standingBy(returning, state)];
    if (equalValues(host, protocol)) return holds;
    return violated('TOLD_WRONG', 'host and protocol agree on the current and the removed members', { host, protocol });
  }
}
