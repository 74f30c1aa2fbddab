/**
 * Simulates protocol version switchovers. All nodes run the same build, and start under version 1. At seeded moments,
 * the simulator picks a higher version, which may skip some, and offers it to each node separately.
 */

import type { Random } from '../../platform/random.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { baseVersion } from '../../refinement/versions.js';
import { type Check, holds, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { effectsVersion, versionSource } from '../../spec/version-source.js';
import type { RunOptions } from './run-result.js';

/** The maximum number of protocol steps between agreements. Time would not do, as systems differ widely in speed. */
const agreementStepsMax = 400;

/** The chance, at each protocol step, that a node below the agreed version is offered it. */
const offerChance = 0.1;

/** The goal that a campaign must reach for each version. */
const versionGoal = (version: number): string => `version ${version} active`;

/** The highest protocol version that a run can reach. */
export const highestVersion = (
  { versions }: { readonly versions?: { readonly current: number } | undefined },
  { holdVersion = Infinity }: Pick<RunOptions, 'holdVersion'>,
): number => Math.min(versions?.current ?? baseVersion, holdVersion);

/** The highest protocol version of a run, and whether the nodes have agreed on it from the start. */
export interface RunVersions {
  readonly holdVersion?: number;
  readonly isAgreed?: boolean;
}

/** The versions of one run. */
export class VersionOffers<T extends HostTypes> {
  readonly #current: number;
  readonly #switchover: NonNullable<NonNullable<SystemDefinition<T>['versions']>['switchover']>;
  readonly #random: Random;
  readonly #offer: (packet: Packet<T['message']>) => void;
  #agreed = baseVersion;
  #stepsLeft: number;

  private constructor(
    { current, switchover }: Required<Pick<NonNullable<SystemDefinition<T>['versions']>, 'current' | 'switchover'>>,
    random: Random,
    offer: (packet: Packet<T['message']>) => void,
  ) {
    this.#current = current;
    this.#switchover = switchover;
    this.#random = random;
    this.#offer = offer;
    this.#stepsLeft = random.int(0, agreementStepsMax);
  }

  /**
   * Returns `undefined` if the run has no version to switch to. `random` is then not used, so that saved runs without a
   * switchover replay unchanged.
   */
  static of<T extends HostTypes>(
    { versions }: SystemDefinition<T>,
    options: RunVersions,
    random: Random,
    offer: (packet: Packet<T['message']>) => void,
  ): VersionOffers<T> | undefined {
    const current = highestVersion({ versions }, options);
    if (versions?.switchover === undefined || current === baseVersion) return undefined;
    const offers = new VersionOffers<T>({ current, switchover: versions.switchover }, random.fork(), offer);
    if (options.isAgreed) offers.#agreed = current;
    return offers;
  }

  readonly agreedVersion = (): number => this.#agreed;

  get goals(): readonly string[] {
    return this.#current > baseVersion ? [versionGoal(this.#current)] : [];
  }

  /** The version messages that the unauthorized sender forges. */
  get inputs(): readonly T['message'][] {
    return [this.#switchover.message(this.#current)];
  }

  /** The goal that a step reaches, if any. */
  reached({ before, after }: Transition<T>): string | undefined {
    const { active } = this.#switchover;
    return active(after) > active(before) ? versionGoal(active(after)) : undefined;
  }

  /** Checks a protocol step, and may offer the agreed version to the node that took it. */
  observe({ host, after }: Transition<T>): Check {
    const active = this.#switchover.active(after);
    if (active > this.#agreed)
      return violated('INVARIANT', 'a node uses a protocol version only after all members support it', {
        host,
        active,
        agreed: this.#agreed,
      });
    if (this.#agreed < this.#current && this.#stepsLeft-- === 0) {
      this.#agreed = this.#nextVersion(after);
      this.#stepsLeft = this.#random.int(0, agreementStepsMax);
    }
    if (active < this.#agreed && this.#random.chance(offerChance)) this.#offerTo(host);
    return holds;
  }

  /** A cluster may skip versions. Without a service, that of effects equals the one before it, and takes its place. */
  #nextVersion(state: T['state']): number {
    const { skipsVersions, service } = this.#switchover;
    const isRepeated = this.#current === effectsVersion && service !== undefined && !service.inState(state);
    const last = this.#current - Number(isRepeated);
    const drawn = this.#random.int(skipsVersions ? last : this.#agreed + 1, last);
    return drawn === last ? this.#current : drawn;
  }

  #offerTo(target: EndPoint): void {
    this.#offer({ source: versionSource, target, message: this.#switchover.message(this.#agreed) });
  }
}
