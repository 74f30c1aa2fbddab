/**
 * Checks how the nodes negotiate protocol versions, in runs where they go through a real node's full startup. In half
 * of these runs, each node stays at version 1 until its first restart, as in a rolling upgrade.
 *
 * Before a version is agreed, each member must pin it: record on its disk that the data directory needs that version.
 */

import type { StoredVersions } from '../../../node/storage/identity.js';
import type { Random } from '../../../platform/random.js';
import { baseVersion } from '../../../refinement/versions.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Progress } from './progress.js';

/** Members that all run and support a version agree on it within this simulated time. */
const agreementMsMax = 3_000;

/** The check's view of a node. */
export interface UpgradingNode {
  readonly begun: boolean;
  readonly gate: { readonly crashed: boolean };
  readonly members: readonly EndPoint[];
  readonly store: { readonly versions: StoredVersions | undefined } | undefined;
}

/** The versions of one run. */
export class Upgrades {
  readonly #target: number;
  readonly #hosts: readonly EndPoint[];
  readonly #nodes: ReadonlyMap<EndPoint, UpgradingNode>;
  readonly #isRolling: boolean;
  /** The highest version that each host's latest process proposes. */
  readonly #proposed = new Map<EndPoint, number>();
  /**
   * Hosts that lost their disk. They may have pinned a version before the loss, so a missing pin is not a violation.
   */
  readonly #wiped = new Set<EndPoint>();
  #agreed = baseVersion;
  /** Whether the members may still agree on a version in the bootstrap, which needs no pins. */
  #isFounding: boolean;
  /** The highest version that all members proposed until then. */
  #foundingVersion = baseVersion;

  constructor(
    target: number,
    hosts: readonly EndPoint[],
    nodes: ReadonlyMap<EndPoint, UpgradingNode>,
    random: Random,
    rollingShare = 0.5,
    foundsAtLatestVersion = false,
  ) {
    this.#isFounding = foundsAtLatestVersion;
    this.#target = target;
    this.#hosts = hosts;
    this.#nodes = nodes;
    this.#isRolling = random.chance(rollingShare);
  }

  /** A process of `host` starts. Returns its `--hold-version`. */
  starts(host: EndPoint): number {
    const version = this.#isRolling && !this.#proposed.has(host) ? baseVersion : this.#target;
    this.#proposed.set(host, version);
    if (this.#isFounding)
      this.#foundingVersion = Math.min(...this.#hosts.map((one) => this.#proposed.get(one) ?? baseVersion));
    return version;
  }

  /** A fault is about to replace or damage the disk of `host`. */
  losesDisk(host: EndPoint): void {
    this.#wiped.add(host);
  }

  /**
   * Checks that `host` may consider `version` agreed. When the first host does, every member must have proposed that
   * version and pinned it on disk.
   */
  agrees(host: EndPoint, version: number): Check {
    if (version <= this.#agreed) return holds;
    this.#agreed = version;
    if (version <= this.#foundingVersion) return holds;
    const isReady = (member: EndPoint): boolean =>
      (this.#proposed.get(member) ?? baseVersion) >= version &&
      (this.#wiped.has(member) || this.#stored(member).pinned >= version);
    const unready = this.#nodes.get(host)?.members.filter((member) => !isReady(member)) ?? [];
    const rule =
      'a protocol version is agreed only after all members support it and have pinned their data directories';
    return unready.length === 0 ? holds : violated('INVARIANT', rule, { host, version, unready });
  }

  /** Checks that the protocol version `active`, under which `host` took a step, has been agreed. */
  uses(host: EndPoint, active: number): Check {
    this.#isFounding = false;
    // A failed sync can leave the agreement on a disk although the process never reported it.
    const agreed =
      active <= this.#agreed ? active : Math.max(...this.#hosts.map((other) => this.#stored(other).agreed));
    const rule = 'a node uses a protocol version only after all members support it';
    return active <= agreed ? holds : violated('INVARIANT', rule, { host, active, agreed });
  }

  /**
   * The liveness goal that each node agrees on the target version, provided that all of its members are running,
   * propose that version and have the same member list.
   */
  settled(): Progress {
    const listOf = (host: EndPoint): string | undefined => {
      const node = this.#nodes.get(host);
      const isUp = node?.begun === true && !node.gate.crashed && this.#proposed.get(host) === this.#target;
      return isUp && node.members.includes(host) ? node.members.toSorted().join() : undefined;
    };
    const mustAgree = (host: EndPoint): boolean => {
      const list = listOf(host);
      return list !== undefined && this.#nodes.get(host)?.members.every((member) => listOf(member) === list) === true;
    };
    const waiting = (): readonly EndPoint[] =>
      this.#hosts.filter((host) => mustAgree(host) && this.#stored(host).agreed < this.#target);
    return {
      withinSteps: Infinity,
      withinMs: agreementMsMax,
      reached: () => waiting().length === 0,
      waitingFor: () => waiting().map((host) => `${host} to agree on protocol version ${this.#target}`),
    };
  }

  #stored(host: EndPoint): StoredVersions {
    return this.#nodes.get(host)?.store?.versions ?? { pinned: baseVersion, agreed: baseVersion };
  }
}
