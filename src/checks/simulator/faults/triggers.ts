/**
 * Faults that strike a node just after an event, such as winning an election. Timed faults rarely hit the few
 * milliseconds in which such a step has not yet reached the other nodes.
 */

import { Random } from '../../../platform/random.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { SimulatedDatagram } from '../machine/simulated-network.js';
import type { VirtualTime } from '../machine/virtual-time.js';
import type { HostControl } from './fault.js';
import type { FaultName } from './faults.js';

/** Maps each effect of a trigger to the fault that it counts as in claims and reports. */
export const triggeredFaults = {
  isolate: 'partition',
  restart: 'restart',
  power: 'power',
  crash: 'crash',
} as const satisfies Readonly<Record<string, FaultName>>;

/** The event of every step that a node has synced to its disk. */
export const syncEvent = 'sync';

/** A fault that follows an event. */
export interface Trigger {
  /** The name of an action or a goal, or `sync`. */
  readonly after: string;
  /** `isolate` cuts the node's links to its peers for a while. The others are the faults of the same names. */
  readonly fault: keyof typeof triggeredFaults;
  /** The probability that an event triggers it. Default 0.5. */
  readonly chance?: number;
}

/** The goal that counts how often a trigger struck. */
export const goalOf = ({ fault, after }: Trigger): string => `${fault} after ${after}`;

/** A run's own triggers, plus the system's triggers whose fault the run allows. */
export const triggersOf = (
  system: { readonly triggers?: readonly Trigger[] | undefined },
  run: { readonly triggers?: readonly Trigger[] | undefined; readonly faults: readonly FaultName[] },
): readonly Trigger[] => [
  ...(system.triggers ?? []).filter(({ fault }) => run.faults.includes(triggeredFaults[fault])),
  ...(run.triggers ?? []),
];

/** Whether nodes need disks for these triggers. */
export const needDisks = (triggers: readonly Trigger[]): boolean =>
  triggers.some(({ fault, after }) => after === syncEvent || fault === 'restart' || fault === 'power');

/** What triggers act on. */
export interface TriggerParts {
  readonly triggers: readonly Trigger[];
  readonly seed: number;
  readonly time: VirtualTime;
  readonly hosts: readonly EndPoint[];
  readonly control: Pick<HostControl, 'crash' | 'restart'>;
  readonly onStrike: (trigger: Trigger) => void;
}

/** Half of the triggered faults are delayed by up to this long, so that some of the step's packets get through. */
const delayMsMax = 5;
const isolatedMs = { min: 10, max: 1_000 } as const;
const downMs = { min: 1, max: 150 } as const;

/** Separates these choices from all others of the seed, so that runs without triggers stay as they are. */
const seedOffset = 0x7219_6e55;

/** The triggers of one run. A node suffers one triggered fault at a time. */
export class Triggers {
  readonly #parts: TriggerParts;
  readonly #random: Random;
  readonly #isolated = new Set<EndPoint>();
  /** The nodes that a trigger has chosen, each with the function that ends its fault. */
  readonly #victims = new Map<EndPoint, () => void>();
  #crashed = 0;
  #healed = false;

  constructor(parts: TriggerParts) {
    this.#parts = parts;
    this.#random = new Random(parts.seed + seedOffset);
  }

  /** Whether some node is isolated now. */
  get cuts(): boolean {
    return this.#isolated.size > 0;
  }

  /** `host` took a step in which these events happened. Its packets have not left yet. */
  observe(host: EndPoint, events: readonly string[]): void {
    if (this.#healed || this.#victims.has(host)) return;
    const random = this.#random;
    const trigger = this.#parts.triggers.find(
      ({ after, chance }) => events.includes(after) && random.chance(chance ?? 0.5),
    );
    if (trigger === undefined) return;
    this.#victims.set(host, () => undefined);
    const delayMs = random.chance(0.5) ? 0 : random.between(0, delayMsMax);
    // A link can fail in the middle of a step, but a process can be killed only after it.
    if (delayMs === 0 && trigger.fault === 'isolate') this.#strike(host, trigger);
    else this.#parts.time.after(delayMs, () => this.#strike(host, trigger));
  }

  /** Whether a datagram is lost. Clients still reach an isolated node, as in a partition. */
  takes({ source, target }: SimulatedDatagram): boolean {
    if (source === target || (!this.#isolated.has(source) && !this.#isolated.has(target))) return false;
    return this.#parts.hosts.includes(source) && this.#parts.hosts.includes(target);
  }

  /** Ends every fault but a crash, and begins no more. */
  heal(): void {
    this.#healed = true;
    for (const host of [...this.#victims.keys()]) this.#release(host);
  }

  #strike(host: EndPoint, trigger: Trigger): void {
    const end = this.#healed ? undefined : this.#begin(host, trigger.fault);
    if (end === undefined) {
      this.#victims.delete(host);
      return;
    }
    this.#victims.set(host, end);
    this.#parts.onStrike(trigger);
    const { min, max } = trigger.fault === 'isolate' ? isolatedMs : downMs;
    if (trigger.fault !== 'crash') this.#parts.time.after(this.#random.between(min, max), () => this.#release(host));
  }

  /** Injects the fault, and returns a function that ends it. Returns `undefined` if it cannot be injected now. */
  #begin(host: EndPoint, fault: Trigger['fault']): (() => void) | undefined {
    const { control, hosts } = this.#parts;
    if (fault === 'isolate') {
      this.#isolated.add(host);
      return () => this.#isolated.delete(host);
    }
    if (fault !== 'crash') return control.restart(host, fault === 'power');
    if (2 * (this.#crashed + 1) >= hosts.length || !control.crash(host)) return undefined;
    this.#crashed++;
    return () => undefined;
  }

  #release(host: EndPoint): void {
    const end = this.#victims.get(host);
    this.#victims.delete(host);
    end?.();
  }
}
