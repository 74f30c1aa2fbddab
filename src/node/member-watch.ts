/** Follows what a node's own state says about the members, and passes changes on to its transport and its listener. */
import type { NodeHealth } from '../refinement/health.js';
import type { HostTypes } from '../refinement/system-types.js';
import type { Environment } from './environment.js';
import type { NodeListener, TakenPart } from './node-events.js';
import type { NodeJudge } from './node-judge.js';

/** Tracks the membership for one node process. */
export class MemberWatch<T extends HostTypes> {
  readonly #judge: NodeJudge<T>;
  readonly #environment: Environment<T>;
  readonly #listener: NodeListener;
  readonly #health: () => NodeHealth | undefined;
  /** Set until this node is a voting member. */
  #awaited: TakenPart | undefined;
  #newcomers: NodeJudge<T>['standing']['newcomers'] | undefined;
  #parameters: NodeJudge<T>['standing']['parameters'];
  #isRejoining = false;
  #hasLeft = false;

  constructor(
    judge: NodeJudge<T>,
    environment: Environment<T>,
    listener: NodeListener,
    health: () => NodeHealth | undefined,
  ) {
    this.#health = health;
    this.#judge = judge;
    this.#environment = environment;
    this.#listener = listener;
  }

  /** The node has entered the cluster `birth`. A founder in its first incarnation is a voting member at once. */
  start(birth: number, { life, returns }: { readonly life: number; readonly returns: boolean }): void {
    if (!returns) {
      this.#listener.onBirth({ birth, life });
      return;
    }
    this.#awaited = { birth, life };
    this.look();
    if (this.#awaited !== undefined) this.rejoins();
  }

  /** The node has to wait until the members admit it. */
  rejoins(): void {
    if (!this.#isRejoining) this.#listener.onReturning();
    this.#isRejoining = true;
  }

  /** Call it after each step, which may have added or removed a member, or changed a parameter. */
  look(): void {
    const { isIn, hasLeft, newcomers, parameters } = this.#judge.standing;
    const { transport, timers } = this.#environment;
    const awaited = this.#awaited;
    if (awaited !== undefined && isIn) {
      this.#awaited = undefined;
      this.#listener.onBirth(awaited);
    }
    if (newcomers !== this.#newcomers) {
      this.#newcomers = newcomers;
      for (const { address, key } of newcomers) transport.know(address, key);
    }
    if (parameters !== this.#parameters) {
      this.#parameters = parameters;
      if (parameters !== undefined) this.#listener.onParameters?.(parameters);
    }
    if (hasLeft && !this.#hasLeft && !this.#mayBeSuccessor()) {
      this.#hasLeft = true;
      // The listener stops the node, so the step must end and send its packets first.
      timers.at(timers.nowMs(), () => this.#listener.onLeft?.());
    }
  }

  /**
   * A group remembers removed members by address, not by incarnation. A new node at such an address finds the removal
   * of its predecessor in the log, and must keep waiting to be added.
   */
  #mayBeSuccessor(): boolean {
    if (this.#awaited === undefined) return false;
    const { clusterNodes, removed = [] } = this.#health() ?? {};
    return clusterNodes !== undefined && removed.includes(this.#environment.transport.me);
  }
}
