/**
 * Host obligations beyond refinement: a host must wake in time, and report the truth to its node and operators. A
 * simulation checks these; the judge on a real node does not.
 */

import type { StepRecord } from '../../../host/step/step-io.js';
import type { KnownMembers, SystemDefinition } from '../../../refinement/definition.js';
import type { Transition } from '../../../refinement/host/transition.js';
import { ProtocolRunner } from '../../../refinement/run/protocol-runner.js';
import type { HostOf, HostTypes } from '../../../refinement/system-types.js';
import { equalValues } from '../../../refinement/values/index.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import { E } from '../../../spec/prelude.js';

/** A step of host code that its judge has passed. */
export interface PassedStep<T extends HostTypes> {
  readonly transitions: readonly Transition<T>[];
  /** The protocol's state after it. */
  readonly state: T['state'];
  /** The host's last reading of its clock, and when it wants its next step. */
  readonly nowMs: number;
  readonly wakeAtMs: number;
  /** Whether the host was asked to prepare for shutdown since its previous step. */
  readonly isToStop: boolean;
  /** Whether the node's transport had bulk data in transit to or from another node. */
  readonly isInTransit?: boolean;
  /** Whether the host has asked for a step after a sync that is still to end. */
  readonly awaitsSync?: boolean;
}

/** Creates the obligation check for one host process. The check is called with each step, in order. */
export type Conduct<T extends HostTypes> = () => (step: PassedStep<T>) => Check;

const membershipStatusBy = <S>({ isIn, hasLeft, newcomers, parameters }: KnownMembers<S>, at: S) => ({
  isIn: isIn(at),
  hasLeft: hasLeft(at),
  newcomers: newcomers(at),
  parameters: parameters?.(at) ?? null,
});

/** Checks the obligations of one host. A protocol that runs without host code is exempt. */
export class ObligationChecker<T extends HostTypes> {
  /** Set when the host is asked to prepare for shutdown. */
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

  /** Checks the host after a step that refines `transitions` and led to `state`. */
  judge(
    { events }: StepRecord<T['action']>,
    transitions: readonly Transition<T>[],
    state: T['state'],
    isInTransit = false,
    awaitsSync = false,
  ): Check {
    if ((this.#host as object) instanceof ProtocolRunner) return holds;
    const standing = this.#standing(state);
    if (E.isLeft(standing) || (this.#ofSystem ?? this.#onPassed) === undefined) return standing;
    const { isToStop } = this;
    this.isToStop = false;
    for (const event of events) if (event.tag === 'clock') this.#nowMs = event.timeMs;
    const wakeAtMs = this.#host.wakeAtMs();
    const step = { transitions, state, nowMs: this.#nowMs, wakeAtMs, isToStop, isInTransit, awaitsSync };
    this.#onPassed?.(step);
    return this.#ofSystem?.(step) ?? holds;
  }

  // Membership reports must be right, because a node exits when its host reports that it was removed.
  #standing(state: T['state']): Check {
    const { members, returning } = this.#definition;
    if (members === undefined || returning === undefined) return holds;
    const [host, protocol] = [membershipStatusBy(members, this.#host), membershipStatusBy(returning, state)];
    if (equalValues(host, protocol)) return holds;
    return violated('TOLD_WRONG', 'host and protocol agree on the current and the removed members', { host, protocol });
  }
}
