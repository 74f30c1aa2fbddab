/**
 * Ends a behavior on a fair network with punctual timers. It runs until every request is answered and `eventually` has
 * held, or until the simulator's bound passes.
 */

import { Random } from '../../platform/random.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { HealedEnd } from '../counterexamples/healed-run.js';
import type { Progress } from '../simulator/checkers/progress.js';
import { waitMsMax } from './clocks.js';
import { type HealingPlan, shuffled } from './plan.js';
import type { Stage } from './stage.js';

/** `held`: `eventually` was never seen to be false. `undecided`: a limit of the search came before the goal's bound. */
export type Convergence = 'held' | 'converged' | 'undecided' | HealedEnd;

const idleMsMax = 500;
const retryMs = 100;

/** Real clients always retry. If the system does not claim to tolerate duplicates, they do so only after this time. */
const patienceMs = 2000;
const delayMsMax = 4;

/** A timeout that has backed off beyond the bound still gets this many attempts on each node. */
const timersMin = 5;

export class Healing<T extends SystemTypes> {
  readonly #stage: Stage<T>;
  readonly #plan: HealingPlan;
  readonly #retriesFromMs: number;
  readonly #goal: Progress;
  readonly #random: Random;
  #isReached = false;
  #isProbed = false;
  #timers = 0;

  constructor(stage: Stage<T>, plan: HealingPlan, goal: Progress, retriesAtOnce: boolean) {
    this.#stage = stage;
    this.#plan = plan;
    this.#retriesFromMs = retriesAtOnce ? 0 : patienceMs;
    this.#goal = goal;
    this.#random = new Random(plan.seed);
  }

  run(goesOn: () => boolean): Convergence {
    const { network, cluster, clocks } = this.#stage;
    const { running, lossChance } = this.#plan;
    const heldAtOnce = this.#goal.reached();
    const healedAfter = cluster.stepCount;
    network.heal(running, lossChance, this.#random);
    cluster.allow(this.#goal.withinSteps);
    // The goal may hold only because the nodes have not noticed the faults yet.
    const rounds = this.#random.pick(this.#stage.system.eventually ? [5, 20, 60] : [0, 5, 20]);
    for (let left = heldAtOnce ? rounds : 0; left > 0 && this.#goal.reached(); left--) this.#round(idleMsMax);
    const held = this.#goal.reached();
    const after = held ? healedAfter : cluster.stepCount;
    const fromMs = clocks.realMs;
    this.#isReached = held;
    if (!this.#await(goesOn)) return 'undecided';
    // In a replay on code with a new timer, these steps fire it. That shows that the recorded stall no longer applies.
    for (const node of running) if (this.#isWaiting) this.#step(node);
    if (this.#isWaiting) return { after, running: [...running], forMs: Math.round(clocks.realMs - fromMs) };
    return held ? 'held' : 'converged';
  }

  get #owed(): number {
    return this.#stage.clients?.owedBy(this.#plan.running) ?? 0;
  }

  get #isWaiting(): boolean {
    return !this.#isReached || this.#owed > 0;
  }

  /** Runs until nothing is left to wait for, or until the bound has passed since the last reply. False at a limit. */
  #await(goesOn: () => boolean): boolean {
    const { cluster, clocks } = this.#stage;
    const { withinMs, withinSteps } = this.#goal;
    const stepsMax = cluster.stepCount + withinSteps;
    let rounds = 0;
    for (this.#probe(); this.#isWaiting; this.#probe()) {
      const owed = this.#owed;
      const fromMs = clocks.realMs;
      const boundMs = withinMs + Math.max(0, ...this.#waitsMs);
      this.#timers = 0;
      for (let forMs = 0, retryAtMs = retryMs; this.#isWaiting && this.#owed >= owed;) {
        if (forMs > boundMs && !this.#hasAttempts) return true;
        // Each packet takes a step here, so nodes that send many have not had their time yet.
        if (cluster.stepCount > stepsMax || (++rounds % 32 === 0 && !goesOn())) return false;
        this.#round(retryAtMs - forMs);
        forMs = clocks.realMs - fromMs;
        if (forMs < retryAtMs) continue;
        retryAtMs = forMs + Math.max(retryMs, forMs / 48);
        this.#persist(forMs);
      }
    }
    return true;
  }

  get #hasAttempts(): boolean {
    return this.#timers < timersMin * this.#plan.running.length && this.#waitsMs.length > 0;
  }

  /** A cluster that ignores all requests owes no reply, so one more client asks at the end. */
  #probe(): void {
    if (this.#isProbed || this.#isWaiting) return;
    this.#isProbed = true;
    this.#stage.clients?.probe(this.#plan.running, this.#random);
  }

  /** No new request is sent while another waits, because it often repairs the stall. */
  #persist(forMs: number): void {
    const { clients } = this.#stage;
    const { running } = this.#plan;
    if (forMs >= this.#retriesFromMs) clients?.retrySome(running, this.#random);
    if (!this.#isReached && this.#owed === 0) clients?.writeMissing(running, this.#random);
    this.#isReached ||= this.#goal.reached();
  }

  get #waitsMs(): readonly number[] {
    return this.#plan.running.map((node) => this.#stage.cluster.msUntilTimer(node)).filter((ms) => ms < waitMsMax);
  }

  /** Delays vary, because nodes in lockstep could collide for ever. */
  #round(waitMs: number): void {
    const { cluster, clocks, network } = this.#stage;
    const random = this.#random;
    const { inFlight } = network;
    clocks.advance((inFlight > 0 ? 0 : Math.min(waitMs, ...this.#waitsMs)) + random.between(0, delayMsMax));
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
