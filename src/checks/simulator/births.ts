/**
 * Births in a simulation: which nodes belong to the one that is served, whether another may be started without its
 * memory, and whether a cluster is ever served in two (src/birth/README.md).
 */
import type { Birth } from '../../birth/messages.js';
import { type Check, holds, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Progress } from './progress.js';

/** Once nothing stands in the way of its members, a cluster is born within this simulated time. */
const birthMsMax = 2_000;

/** What is to be known of a node. */
export interface LivingNode {
  readonly life: number;
  /** Whether it stopped for good. */
  readonly crashed: boolean;
  /** Whether its system's host may run. */
  readonly begun: boolean;
}

/** Watches the births of one run. */
export class Births {
  readonly #hosts: readonly EndPoint[];
  readonly #letsIn: boolean;
  readonly #nodeAt: (host: EndPoint) => LivingNode | undefined;
  #served: Birth | undefined;
  readonly #entered = new Set<EndPoint>();
  readonly #lives = new Map<EndPoint, number>();
  /** Those that take part in a later life than that of the birth; `true`: the others count on them. */
  readonly #returned = new Map<EndPoint, boolean>();
  /** Those whose present life cannot take part. */
  readonly #excluded = new Set<EndPoint>();

  /** `letsIn`: whether the system lets nodes in again that forgot. */
  constructor(hosts: readonly EndPoint[], nodeAt: (host: EndPoint) => LivingNode | undefined, letsIn = false) {
    this.#letsIn = letsIn;
    this.#hosts = hosts;
    this.#nodeAt = nodeAt;
  }

  /** `host` begins in `birth`, in the life that `LivingNode` tells. */
  begins(host: EndPoint, birth: Birth): Check {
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

  /** `host` cannot take part: it has forgotten. */
  excludes(host: EndPoint): void {
    this.#excluded.add(host);
  }

  /** `host` was started again, without its memory. */
  forgets(host: EndPoint): void {
    this.#excluded.delete(host);
    this.#returned.delete(host);
    if (this.#letsIn) this.#lives.delete(host);
  }

  /** Whether `host` takes part in another life than that of the birth. */
  returned(host: EndPoint): boolean {
    return this.#returned.has(host);
  }

  /** The others count on `host` again. */
  letsIn(host: EndPoint): void {
    this.#returned.set(host, true);
  }

  /** `host` was started again in its life, and is to take part once more. */
  restarts(host: EndPoint): void {
    this.#lives.delete(host);
  }

  /**
   * Whether so many forgot between their last answer and the founder's decision that no quorum is left, and nobody ever
   * will be served: no message can close this gap.
   */
  get isHopeless(): boolean {
    const isServed = this.#served !== undefined;
    const isOutnumbered =
      isServed && 2 * this.#hosts.filter((host) => this.#belongs(host)).length <= this.#hosts.length;
    return 2 * this.#excluded.size >= this.#hosts.length || (this.#letsIn && isOutnumbered);
  }

  /** Whether the cluster is served by all who can take part. */
  settled(): Progress {
    const waiting = (): readonly EndPoint[] =>
      this.#hosts.filter((host) => {
        const node = this.#nodeAt(host);
        return node?.crashed === false && !node.begun && !this.#excluded.has(host);
      });
    return {
      withinSteps: Infinity,
      withinMs: birthMsMax,
      reached: () => waiting().length === 0 || this.isHopeless,
      waitingFor: () => waiting().map((host) => `${host} to take part`),
    };
  }

  /**
   * Whether the cluster can do without what `host` remembers, and without `host`: a quorum that belongs to it is left.
   */
  canSpare(host: EndPoint): boolean {
    if (this.#served === undefined || !this.#belongs(host)) return true;
    return 2 * (this.#hosts.filter((other) => this.#belongs(other)).length - 1) > this.#hosts.length;
  }

  /** Whether every host has entered the cluster at some time. */
  get isComplete(): boolean {
    return this.#entered.size === this.#hosts.length;
  }

  /** Whether anybody is served. */
  get served(): boolean {
    return this.#served !== undefined;
  }

  #belongs(host: EndPoint): boolean {
    const node = this.#nodeAt(host);
    const isIn = this.#returned.get(host) ?? this.#served?.lives[this.#hosts.indexOf(host)] === node?.life;
    return node?.crashed === false && isIn;
  }
}
