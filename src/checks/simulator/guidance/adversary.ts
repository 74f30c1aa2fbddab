/**
 * Injects faults into a mutated run, just after a node reaches a milestone. A milestone is a step that changes a
 * boolean or an enum value, or raises a number above its value on every other node, such as a new term. Randomly timed
 * faults rarely hit that moment, and almost never several times in a row.
 */

import type { Random } from '../../../platform/random.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { HostControl } from '../faults/fault.js';
import type { FaultName } from '../faults/faults.js';
import type { SimulatedDatagram } from '../machine/simulated-network.js';
import type { VirtualTime } from '../machine/virtual-time.js';
import { mix } from './abstraction.js';

/** The faults that an adversary can use. Isolation counts as `partition`; listing it several times favors it. */
const weapons = ['partition', 'partition', 'partition', 'partition', 'restart', 'power', 'pause'] as const;

type Weapon = (typeof weapons)[number];

export interface AdversaryParts {
  readonly time: VirtualTime;
  readonly hosts: readonly EndPoint[];
  /** Whether the run may inject this fault. */
  readonly allows: (fault: FaultName) => boolean;
  readonly control: Pick<HostControl, 'pause' | 'resume' | 'restart'>;
  readonly onStrike: (fault: FaultName) => void;
}

/** A node's milestone is a target again after this many of the node's protocol steps without it. */
const staleSteps = 40;

const shares = { min: 0.2, max: 0.6 } as const;
const chances = { min: 0.3, max: 0.9 } as const;

/** The longest duration of each fault. */
const lastsMs = { partition: 2_000, pause: 1_000, restart: 150, power: 150 } as const;

/** The adversary of one mutation. */
export class Adversary {
  readonly #parts: AdversaryParts;
  readonly #random: Random;
  readonly #weapon: Weapon | undefined;
  readonly #salt: number;
  /** The share of all milestones that this adversary aims at, and the probability that it strikes at one of them. */
  readonly #share: number;
  readonly #chance: number;
  /** Oldest first, each with the function that ends its fault. */
  readonly #victims = new Map<EndPoint, () => void>();
  readonly #histories = new Map<EndPoint, { steps: number; readonly lastAt: Map<number, number> }>();
  #isOver = false;

  constructor(parts: AdversaryParts, random: Random) {
    const allowed = weapons.filter(parts.allows);
    this.#parts = parts;
    this.#random = random;
    this.#weapon = allowed.length === 0 ? undefined : random.pick(allowed);
    this.#salt = random.int(0, 2 ** 30);
    this.#share = random.between(shares.min, shares.max);
    this.#chance = random.between(chances.min, chances.max);
  }

  /** Whether some node is isolated now. */
  get cuts(): boolean {
    return this.#weapon === 'partition' && this.#victims.size > 0;
  }

  /** `host` took a protocol step with these milestones. Its packets have not left yet. */
  observe(host: EndPoint, milestones: readonly number[]): void {
    const history = this.#histories.get(host) ?? { steps: 0, lastAt: new Map<number, number>() };
    this.#histories.set(host, history);
    history.steps++;
    let isTarget = false;
    for (const milestone of milestones) {
      const isFresh = history.steps - (history.lastAt.get(milestone) ?? -Infinity) > staleSteps;
      history.lastAt.set(milestone, history.steps);
      isTarget ||= isFresh && (mix(milestone, this.#salt) >>> 0) / 2 ** 32 < this.#share;
    }
    if (isTarget && this.#random.chance(this.#chance)) this.strike(host);
  }

  /** Strikes `host`, which is in the middle of a step. */
  strike(host: EndPoint): void {
    const weapon = this.#weapon;
    // A link can fail in the middle of a step, but a process can be killed or paused only after it.
    if (weapon === 'partition') this.#begin(host, weapon);
    else if (weapon !== undefined) this.#parts.time.after(0, () => this.#begin(host, weapon));
  }

  /** Whether a datagram is lost. Clients still reach an isolated node, as in a partition. */
  takes({ source, target }: SimulatedDatagram): boolean {
    if (!this.cuts || source === target || this.#victims.has(source) === this.#victims.has(target)) return false;
    return this.#parts.hosts.includes(source) && this.#parts.hosts.includes(target);
  }

  /** Ends every fault, and begins no more. */
  stop(): void {
    this.#isOver = true;
    for (const host of [...this.#victims.keys()]) this.#release(host);
  }

  #begin(host: EndPoint, weapon: Weapon): void {
    const { hosts, time, onStrike } = this.#parts;
    if (this.#isOver || this.#victims.has(host)) return;
    const end = this.#inject(host, weapon);
    if (end === undefined) return;
    // End the oldest fault if the victims would no longer be a minority, so that the other nodes can make progress.
    const [oldest] = this.#victims.keys();
    if (oldest !== undefined && 2 * (this.#victims.size + 1) >= hosts.length) this.#release(oldest);
    this.#victims.set(host, end);
    // Forget the node's recent milestones, so that its first ones after this fault can trigger another.
    this.#histories.delete(host);
    onStrike(weapon);
    time.after(this.#random.between(1, lastsMs[weapon]), () => {
      if (this.#victims.get(host) === end) this.#release(host);
    });
  }

  /** Injects the fault, and returns a function that ends it. Returns `undefined` if it cannot be injected now. */
  #inject(host: EndPoint, weapon: Weapon): (() => void) | undefined {
    const { control } = this.#parts;
    if (weapon === 'partition') return () => undefined;
    if (weapon !== 'pause') return control.restart(host, weapon === 'power');
    control.pause(host);
    return () => control.resume(host);
  }

  #release(host: EndPoint): void {
    const end = this.#victims.get(host);
    this.#victims.delete(host);
    end?.();
  }
}
