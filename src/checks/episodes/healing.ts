/** Ends a behavior on a fair network with punctual timers, until `eventually` holds or the simulator's bound passes. */

import { Random } from '../../platform/random.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { HealedEnd } from '../counterexamples/healed-run.js';
import { withClients } from '../counterexamples/healed-run.js';
import type { Progress } from '../simulator/checkers/progress.js';
import { waitMsMax } from './clocks.js';
import { type HealingPlan, shuffled } from './plan.js';
import type { Stage } from './stage.js';

/** `held`: the goal was never seen to be false. `undecided`: a limit of the search came before the goal's bound. */
export type Convergence = 'held' | 'converged' | 'undecided' | HealedEnd;

const retryMs = 500;
const delayMsMax = 4;

/** A timeout that has backed off beyond the bound still gets this many attempts on each node. */
const timersMin = 5;

export class Healing<T extends SystemTypes> {
  readonly #stage: Stage<T>;
  readonly #plan: HealingPlan;
  readonly #goal: Progress;
  readonly #random: Random;
  #isReached = false;
  #timers = 0;

  constructor(stage: Stage<T>, plan: HealingPlan, goal: Progress) {
    this.#stage = stage;
    this.#plan = plan;
    this.#goal = stage.clients ? withClients(goal) : goal;
    this.#random = new Random(plan.seed);
  }

  run(goesOn: () => boolean): Convergence {
    const { network, cluster } = this.#stage;
    const heldAtOnce = this.#goal.reached();
    network.heal(this.#plan.running, this.#plan.lossChance, this.#random);
    cluster.allow(this.#goal.withinSteps);
    // The goal may hold only because the nodes have not noticed the faults yet.
    for (let left = heldAtOnce ? this.#random.pick([5, 20, 60]) : 0; left > 0 && this.#goal.reached(); left--)
      this.#round(retryMs);
    this.#isReached = this.#goal.reached();
    return this.#isReached ? 'held' : this.#await(goesOn);
  }

  #await(goesOn: () => boolean): Convergence {
    const { cluster, clocks, clients } = this.#stage;
    const { running } = this.#plan;
    const { withinMs, withinSteps } = this.#goal;
    const [after, fromMs] = [cluster.stepCount, clocks.realMs];
    const graceMs = Math.max(0, ...this.#waitsMs);
    let [forMs, retryAtMs] = [0, retryMs];
    this.#timers = 0;
    const hasAttempts = (): boolean => this.#timers < timersMin * running.length && this.#waitsMs.length > 0;
    for (let rounds = 1; !this.#isReached && (forMs <= graceMs + withinMs || hasAttempts()); rounds++) {
      if (rounds % 32 === 0 && !goesOn()) return 'undecided';
      // Each packet takes a step here, so nodes that send many have not had their time yet.
      if (cluster.stepCount - after > withinSteps) return 'undecided';
      this.#round(retryAtMs - forMs);
      forMs = clocks.realMs - fromMs;
      if (forMs < retryAtMs || this.#isReached) continue;
      retryAtMs = forMs + Math.max(retryMs, forMs / 16);
      clients?.persist(running, this.#random);
      this.#isReached = this.#goal.reached();
    }
    // In a replay on code with a new timer, these steps fire it. That shows that the recorded stall no longer applies.
    for (const node of running) if (!this.#isReached) this.#step(node);
    return this.#isReached ? 'converged' : { after, running: [...running], forMs: Math.round(forMs) };
  }

  get #waitsMs(): readonly number[] {
    return this.#plan.running.map((node) => this.#stage.cluster.msUntilTimer(node)).filter((ms) => ms < waitMsMax);
  }

  /** Delays vary, because nodes in lockstep could collide for ever. */
  #round(idleMsMax: number): void {
    const { cluster, clocks, network } = this.#stage;
    const random = this.#random;
    const { inFlight } = network;
    clocks.advance((inFlight > 0 ? 0 : Math.min(idleMsMax, ...this.#waitsMs)) + random.between(0, delayMsMax));
    for (let left = random.int(inFlight >> 1, inFlight); left > 0; left--) {
      const packet = network.oldest();
      if (packet) this.#step(packet.target, packet);
    }
    for (const node of shuffled(random, this.#plan.running)) {
      if (!cluster.isDue(node) || random.chance(0.3)) continue;
      this.#timers++;
      this.#step(node);
    }
  }

  #step(node: EndPoint, packet?: Packet<T['message']>): void {
    this.#stage.step(node, packet);
    this.#isReached ||= this.#goal.reached();
  }
}
