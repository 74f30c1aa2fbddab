/** The part of guidance that lives inside one run: it records the run's coverage, and applies the run's mutations. */

import { Random } from '../../../platform/random.js';
import type { Transition } from '../../../refinement/host/transition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import type { Packet } from '../../../spec/packet.js';
import type { SimulatedDatagram } from '../machine/simulated-network.js';
import { Abstraction } from './abstraction.js';
import { Adversary, type AdversaryParts } from './adversary.js';
import { type Coverage, CoverageRecorder } from './coverage.js';
import type { Mutation } from './mutation.js';

/** What mutations act on. */
export interface GuidedRunParts extends AdversaryParts {
  /** In the order of their steps. */
  readonly mutations: readonly Mutation[];
  readonly recordsCoverage: boolean;
  /** The run's root random stream. A mutation perturbs it, and with it every stream that was forked from it. */
  readonly random: Random;
  /** Ends the timed faults that would keep the cluster from following the adversary's scenario. */
  readonly calm: () => void;
}

/** Separates a mutation's choices from those of the run that has the same seed. */
const seedOffset = 2 ** 50;

/**
 * The probabilities that a mutation replaces the adversary, that it then also calls `calm`, and that it injects a fault
 * immediately.
 */
const chances = { newAdversary: 0.7, calm: 0.7, strike: 0.5 } as const;

/** Follows the protocol steps of one run. */
export class GuidedRun<T extends HostTypes> {
  readonly #parts: GuidedRunParts;
  readonly #abstraction: Abstraction;
  readonly #coverage: CoverageRecorder | undefined;
  #adversary: Adversary | undefined;
  #steps = 0;
  #applied = 0;
  #healedAt: number | undefined;

  constructor(parts: GuidedRunParts) {
    this.#parts = parts;
    this.#abstraction = new Abstraction(parts.hosts.length);
    this.#coverage = parts.recordsCoverage ? new CoverageRecorder() : undefined;
  }

  /** Whether some node is isolated now. */
  get cuts(): boolean {
    return this.#adversary?.cuts === true;
  }

  /** Whether a datagram is lost. */
  takes(datagram: SimulatedDatagram): boolean {
    return this.#adversary?.takes(datagram) === true;
  }

  /** Takes the next protocol step, whose packets have not left yet. */
  observe({ host, before, step, after, sends }: Transition<T>, consumed: Packet<T['message']> | undefined): void {
    const { hosts, mutations } = this.#parts;
    const node = hosts.indexOf(host);
    if (node < 0) return;
    const at = this.#steps++;
    const abstract = this.#abstraction.step(node, before, after);
    this.#coverage?.add(at, step.tag, consumed, sends, abstract);
    if (this.#healedAt !== undefined) return;
    this.#adversary?.observe(host, abstract.milestones);
    for (let next = mutations[this.#applied]; next !== undefined && next.at <= at; next = mutations[++this.#applied]) {
      const random = new Random(seedOffset + next.seed);
      this.#mutate(random);
      if (random.chance(chances.strike)) this.#adversary?.strike(host);
    }
  }

  /** Ends every fault of the mutations, and applies no further one. */
  heal(): void {
    this.#healedAt = this.#steps;
    this.#adversary?.stop();
  }

  /** `undefined` unless the run records its coverage. */
  coverage(): Coverage | undefined {
    return this.#coverage?.result(this.#healedAt ?? this.#steps);
  }

  #mutate(random: Random): void {
    const parts = this.#parts;
    parts.random.perturb(random.int(1, 2 ** 32 - 1));
    if (!random.chance(chances.newAdversary) && this.#adversary !== undefined) return;
    const [previous, calms] = [this.#adversary, random.chance(chances.calm)];
    this.#adversary = new Adversary(parts, parts.random.fork());
    // Ending a fault can start a node or resume its step, which must not happen inside the step that runs now.
    parts.time.after(0, () => {
      previous?.stop();
      if (calms) parts.calm();
    });
  }
}
