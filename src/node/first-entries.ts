/**
 * Makes the protocol version and the quota the first things that a new cluster executes, and reports when it has.
 * Both are logged inputs, so that a node which joins later, a recovery and an audit all find them in the log.
 */
import type { NodeHealth } from '../refinement/health.js';
import { baseVersion } from '../refinement/versions.js';
import { type Environment, every } from './environment.js';
import type { MemoryQuota } from './memory-quota.js';
import type { VersionStatus } from './node-versions.js';

/** Ten seconds on a real node. If members are lost meanwhile, the node must still start for its operator. */
const periodsMax = 100;

/** The dependencies of `FirstEntries`. */
export interface FirstEntriesParts extends Pick<Environment<never>, 'timers' | 'askPeriodMs' | 'afterStep'> {
  readonly versions: { readonly status: Pick<VersionStatus, 'agreed' | 'active'>; offer(): void };
  /** Whether the members have settled on the agreed version, even if that is version 1. */
  readonly isVersionDecided: boolean;
  /** The quota's keeper, and the first protocol version that has a quota. */
  readonly quota: { readonly keeper: Pick<MemoryQuota, 'isSettled' | 'tickNow'>; readonly since: number } | undefined;
  readonly health: () => Pick<NodeHealth, 'leader' | 'memory'> | undefined;
  /** Whether requests still wait for a service's first effect, or for the confirmation of results to begin. */
  readonly awaitsService: () => boolean;
}

/** Runs on an initial member, in the process that took part in the bootstrap. */
export class FirstEntries {
  readonly #parts: FirstEntriesParts;
  #stopTicking: (() => void) | undefined;
  #periods = 0;
  /** The leader, version and quota at the last offer. */
  #progress = '';

  constructor(parts: FirstEntriesParts) {
    this.#parts = parts;
    this.#stopTicking = every(parts.timers, parts.askPeriodMs, () => {
      if (++this.#periods >= periodsMax) this.stop();
      else this.#proceed(true);
    });
  }

  get isPending(): boolean {
    return this.#stopTicking !== undefined;
  }

  /** Call it after each step. A leader then orders the next input before it answers a client that is waiting. */
  stepped(): void {
    if (this.isPending) this.#parts.afterStep(() => this.#proceed(false));
  }

  stop(): void {
    this.#stopTicking?.();
    this.#stopTicking = undefined;
  }

  #proceed(repeats: boolean): void {
    if (!this.isPending) return;
    const { versions, isVersionDecided, quota, health, awaitsService } = this.#parts;
    const { agreed, active = baseVersion } = versions.status;
    const { leader, memory } = health() ?? {};
    const progress = [leader?.view, leader?.address, active, memory?.limitBytes].join();
    if (repeats || progress !== this.#progress) {
      this.#progress = progress;
      versions.offer();
      quota?.keeper.tickNow();
    }
    const hasVersion = (agreed > baseVersion || isVersionDecided) && active >= agreed;
    const hasQuota = quota === undefined || active < quota.since || quota.keeper.isSettled;
    if (hasVersion && hasQuota && !awaitsService()) this.stop();
  }
}
