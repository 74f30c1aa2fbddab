/**
 * Tracks cluster bootstrap in a simulation: which nodes are members, whether another node may lose its state, and
 * whether nodes ever serve under two cluster IDs (src/node/bootstrap/README.md).
 */
import type { BootstrapRecord } from '../../../node/bootstrap/messages.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Progress } from './progress.js';

/** The deadline for bootstrap after the faults heal, in simulated time. */
const bootstrapMsMax = 2_000;

/** A node's status. `life` is its incarnation ID. */
export interface LivingNode {
  readonly life: number;
  /** Whether it stopped for good. */
  readonly crashed: boolean;
  /** Whether its system's host may run. */
  readonly begun: boolean;
}

/** Checks the bootstrap of one run. */
export class BootstrapChecker {
  readonly #hosts: readonly EndPoint[];
  readonly #letsIn: boolean;
  readonly #nodeAt: (host: EndPoint) => LivingNode | undefined;
  #served: BootstrapRecord | undefined;
  readonly #entered = new Set<EndPoint>();
  readonly #lives = new Map<EndPoint, number>();
  /** Nodes that run as a later incarnation than at bootstrap. The value is `true` once the node is readmitted. */
  readonly #returned = new Map<EndPoint, boolean>();
  /** Nodes whose current incarnation cannot join. */
  readonly #excluded = new Set<EndPoint>();

  /** `letsIn`: whether the system readmits nodes that lost their state. */
  constructor(hosts: readonly EndPoint[], nodeAt: (host: EndPoint) => LivingNode | undefined, letsIn = false) {
    this.#letsIn = letsIn;
    this.#hosts = hosts;
    this.#nodeAt = nodeAt;
  }

  /** Checks and records that the current incarnation of `host` starts serving under the bootstrap `birth`. */
  begins(host: EndPoint, birth: BootstrapRecord): Check {
    const life = this.#nodeAt(host)?.life;
    const rule = 'all serving nodes share one bootstrap, and each incarnation of a member joins it once';
    const served = this.#served ?? birth;
    const isMember = birth.lives[this.#hosts.indexOf(host)] === life;
    if (birth.id !== served.id || !(isMember || this.#letsIn) || this.#lives.has(host)) {
      return violated('INVARIANT', rule, { host, life, birth, served, before: this.#lives.get(host) });
    }
    this.#served = served;
    this.#entered.add(host);
    if (!isMember) this.#returned.set(host, false);
    this.#lives.set(host, birth.lives[this.#hosts.indexOf(host)] as number);
    return holds;
  }

  /** Records that `host` cannot join, because it lost its state. */
  excludes(host: EndPoint): void {
    this.#excluded.add(host);
  }

  isExcluded(host: EndPoint): boolean {
    return this.#excluded.has(host);
  }

  /** Records that `host` restarted without its state. */
  forgets(host: EndPoint): void {
    this.#excluded.delete(host);
    this.#returned.delete(host);
    if (this.#letsIn) this.#lives.delete(host);
  }

  /** Whether `host` runs as a different incarnation than at bootstrap. */
  returned(host: EndPoint): boolean {
    return this.#returned.has(host);
  }

  /** Records that `host` is a voting member again. */
  letsIn(host: EndPoint): void {
    this.#returned.set(host, true);
  }

  /** Records that `host` restarted as the same incarnation, which may therefore start serving again. */
  restarts(host: EndPoint): void {
    this.#lives.delete(host);
  }

  /**
   * Whether too many nodes lost their state for a quorum to form. This can happen between a node's last bootstrap reply
   * and the founder's decision, and no message exchange can close that window.
   */
  get isHopeless(): boolean {
    const isServed = this.#served !== undefined;
    const isOutnumbered =
      isServed && 2 * this.#hosts.filter((host) => this.#belongs(host)).length <= this.#hosts.length;
    return 2 * this.#excluded.size >= this.#hosts.length || (this.#letsIn && isOutnumbered);
  }

  /** The liveness goal that every node that can join has started serving. */
  settled(): Progress {
    const waiting = (): readonly EndPoint[] =>
      this.#hosts.filter((host) => {
        const node = this.#nodeAt(host);
        return node?.crashed === false && !node.begun && !this.#excluded.has(host);
      });
    return {
      withinSteps: Infinity,
      withinMs: bootstrapMsMax,
      reached: () => waiting().length === 0 || this.isHopeless,
      waitingFor: () => waiting().map((host) => `${host} to finish bootstrap`),
    };
  }

  /** Whether a quorum of members would remain after losing `host` and its state. */
  canSpare(host: EndPoint): boolean {
    if (this.#served === undefined || !this.#belongs(host)) return true;
    return 2 * (this.#hosts.filter((other) => this.#belongs(other)).length - 1) > this.#hosts.length;
  }

  /** Whether `host` has lost its state since the bootstrap, and has not been readmitted. */
  lacksState(host: EndPoint): boolean {
    return this.served && this.#nodeAt(host)?.crashed === false && !this.#belongs(host);
  }

  /** Whether every host has entered the cluster at some time. */
  get isComplete(): boolean {
    return this.#entered.size === this.#hosts.length;
  }

  /** Whether any node has started serving. */
  get served(): boolean {
    return this.#served !== undefined;
  }

  #belongs(host: EndPoint): boolean {
    const node = this.#nodeAt(host);
    const isIn = this.#returned.get(host) ?? this.#served?.lives[this.#hosts.indexOf(host)] === node?.life;
    return node?.crashed === false && isIn;
  }
}
