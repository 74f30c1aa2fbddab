/**
 * Combines the faults of a simulation. Each seed chooses its own subset and strengths (swarm testing, Groce et al.,
 * ISSTA 2012). Every fault has its own random stream, so disabling one does not change the others' choices.
 */

import type { Random } from '../../../platform/random.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { SimulatedDatagram } from '../machine/simulated-network.js';
import type { VirtualTime } from '../machine/virtual-time.js';
import { corrupt, delay, duplicate, loss, reorder } from './datagrams.js';
import { date } from './dates.js';
import { rollback, truncate } from './disk-losses.js';
import type { ActiveFault, Fault, FaultWorld, Flight, HostControl } from './fault.js';
import { crash, disk, forget, jump, jumpMsMax, pause, power, restart, skew } from './hosts.js';
import { clog, oneWay, partition } from './links.js';
import { reboot } from './reboots.js';

/** The values of `RunOptions.faults`. Users' code may rely on this exact list, so add new faults to `allFaultNames`. */
export const faultNames = [
  'loss',
  'duplicate',
  'delay',
  'reorder',
  'corrupt',
  'partition',
  'one-way',
  'clog',
  'pause',
  'crash',
  'skew',
  'jump',
  'stranger',
  'forget',
  'restart',
  'power',
  'disk',
  'date',
  'rollback',
  'truncate',
] as const;

/** One of `faultNames`. */
export type FaultName = (typeof faultNames)[number];

/** `faultNames` and the faults that were added later. This list grows at its end, so do not enumerate it in types. */
export const allFaultNames = [...faultNames, 'reboot'] as const;

/** One of `allFaultNames`. */
export type AnyFaultName = (typeof allFaultNames)[number];

/** A number for every fault. */
export type PerFault = Record<AnyFaultName, number>;

/** The faults that a run may draw. */
export interface FaultSelection {
  readonly faults: readonly FaultName[];
  /** Whether it may also draw the `reboot` fault. */
  readonly reboots?: boolean | undefined;
}

/** The run options that select these faults. */
export const selectFaults = (names: readonly AnyFaultName[]): FaultSelection => ({
  faults: names.filter((name) => name !== 'reboot'),
  ...(names.includes('reboot') && { reboots: true }),
});

/** The inverse of `selectFaults`. */
export const selectedFaults = ({ faults, reboots }: FaultSelection): readonly AnyFaultName[] =>
  reboots === true ? [...faults, 'reboot'] : faults;

/**
 * Faults that damage a disk or recover from it. In a full run, enabling any of them makes the hosts durable, provided
 * that the system has `restore` or an understudy.
 */
export const storageFaults: readonly AnyFaultName[] = [
  'restart',
  'power',
  'disk',
  'date',
  'rollback',
  'truncate',
  'reboot',
];

/** How many times each fault really happened. */
export type FaultsFired = Record<FaultName, number>;

/** The strength that a seed chose for each fault, up to 1. A disabled fault has 0. */
export type FaultStrengths = Readonly<Record<FaultName, number>>;

/** The fraction of seeds with an unauthorized sender. `Environment` runs it; only its strength is chosen here. */
const strangerShare = 2 / 3;

/** The faults of datagrams, links, hosts and clocks. They are applied to a datagram in this order. */
const faults: Readonly<Record<Exclude<AnyFaultName, 'stranger'>, Fault>> = {
  partition,
  'one-way': oneWay,
  clog,
  loss,
  duplicate,
  delay,
  reorder,
  corrupt,
  pause,
  crash,
  skew,
  jump,
  forget,
  restart,
  power,
  disk,
  date,
  rollback,
  truncate,
  reboot,
};

/** Zero for every fault. */
export const noFaults = (): PerFault =>
  Object.fromEntries(allFaultNames.map((name) => [name, 0])) as Record<AnyFaultName, number>;

/** Draws strengths for `allowed` faults, each of them off in some of the seeds. */
export const drawStrengths = (random: Random, allowed: readonly AnyFaultName[]): PerFault => {
  const strengths = noFaults();
  for (const name of allFaultNames) {
    // Drawn for every fault, so that switching one off does not shift the others.
    const on = random.chance(name === 'stranger' ? strangerShare : faults[name].share);
    const strength = random.between(0.1, 1);
    if (on && allowed.includes(name)) strengths[name] = strength;
  }
  return strengths;
};

/** How a plant steers the faults of its runs. */
export interface FaultSteering {
  /**
   * Fault strengths for every run: one number for all faults, or one per fault. Seeds draw 0 (off) or 0.1 to 1; more
   * than 1 is allowed. A fault that the run does not allow stays off.
   */
  readonly strengths?: number | Readonly<Partial<PerFault>>;
  /** Factors for the strengths that the seed draws. A fault that the seed turned off stays off. */
  readonly strengthFactors?: Readonly<Partial<PerFault>>;
  /** Every `disk` fault corrupts stored data. By default one in ten does, and the others fail or stall calls. */
  readonly alwaysCorruptsDisks?: boolean;
}

/** The drawn strengths as the steering changes them. Faults that are not `allowed` stay off. */
export const steerStrengths = (
  drawn: PerFault,
  allowed: readonly AnyFaultName[],
  { strengths, strengthFactors }: FaultSteering,
): PerFault => {
  const steered = { ...drawn };
  for (const name of allowed) {
    const fixed = typeof strengths === 'number' ? strengths : strengths?.[name];
    steered[name] = fixed ?? drawn[name] * (strengthFactors?.[name] ?? 1);
  }
  return steered;
};

export interface FaultParts {
  /** The delay of a datagram that no fault hits; 1 by default. */
  readonly baseDelayMs?: number;
  readonly alwaysCorruptsDisks?: boolean | undefined;
  readonly strengths: PerFault;
  readonly random: Random;
  readonly time: VirtualTime;
  readonly hosts: readonly EndPoint[];
  readonly control: HostControl;
  readonly deliver: (datagram: SimulatedDatagram) => void;
}

/** The faults of a run of either tier. */
export type RunFaults = Pick<
  Faults,
  'fired' | 'strengths' | 'healed' | 'clockGainMs' | 'isPartitioned' | 'send' | 'heal'
>;

/** The faults that `calm` ends: those that keep a connected majority from making progress. */
const disruptive: readonly AnyFaultName[] = [
  'partition',
  'one-way',
  'clog',
  'loss',
  'delay',
  'pause',
  'jump',
  'restart',
  'power',
  'reboot',
];

const present = <T>(value: T | undefined): value is T => value !== undefined;

/** Injects a run's faults into its network and hosts, and decides what happens to each datagram. */
export class Faults {
  readonly fired: PerFault = noFaults();
  readonly strengths: PerFault;
  readonly #time: VirtualTime;
  readonly #baseDelayMs: number;
  readonly #deliver: (datagram: SimulatedDatagram) => void;
  #active: readonly ActiveFault[] = [];
  readonly #disruptive = new Set<ActiveFault>();
  #takes: readonly NonNullable<ActiveFault['takes']>[] = [];
  #copies: readonly NonNullable<ActiveFault['copies']>[] = [];
  #alters: readonly NonNullable<ActiveFault['alters']>[] = [];
  #healed = false;

  constructor({ strengths, random, time, hosts, control, deliver, alwaysCorruptsDisks, baseDelayMs = 1 }: FaultParts) {
    this.#baseDelayMs = baseDelayMs;
    this.strengths = strengths;
    this.#time = time;
    this.#deliver = deliver;
    const active: ActiveFault[] = [];
    for (const [name, fault] of Object.entries(faults) as [keyof typeof faults, Fault][]) {
      const own = random.fork();
      const world: FaultWorld = {
        hosts,
        control,
        time,
        random: own,
        strength: strengths[name],
        alwaysCorruptsDisks,
        release: (datagram) => this.#schedule(datagram),
        fired: () => {
          this.fired[name]++;
        },
      };
      const begun = world.strength > 0 ? fault.begin(world) : undefined;
      if (begun === undefined) continue;
      active.push(begun);
      if (disruptive.includes(name)) this.#disruptive.add(begun);
    }
    this.#use(active);
  }

  /** Whether the faults have healed. */
  get healed(): boolean {
    return this.#healed;
  }

  /** An upper bound of the time that clocks have gained through `skew` and `jump`. */
  get clockGainMs(): number {
    const { fired, strengths } = this;
    return (fired.skew > 0 ? strengths.skew * this.#time.nowMs : 0) + fired.jump * strengths.jump * jumpMsMax;
  }

  /** Whether some link between hosts is cut just now. */
  get isPartitioned(): boolean {
    return this.#active.some((fault) => fault.cuts?.() === true);
  }

  /** Takes a datagram from its sender. */
  send(datagram: SimulatedDatagram): void {
    for (const takes of this.#takes) if (takes(datagram)) return;
    let copies = 1;
    for (const more of this.#copies) copies += more();
    for (let i = 0; i < copies; i++) this.#schedule(datagram);
  }

  /** Ends every temporary fault. Later datagrams arrive once, promptly and intact. Those in flight still arrive. */
  heal(): void {
    const active = this.#active;
    this.#healed = true;
    this.#use([]);
    for (const fault of active) fault.heal?.();
  }

  /** Ends the disruptive faults, and leaves the others active. */
  calm(): void {
    const ended = this.#active.filter((fault) => this.#disruptive.has(fault));
    this.#use(this.#active.filter((fault) => !this.#disruptive.has(fault)));
    for (const fault of ended) fault.heal?.();
  }

  #use(active: readonly ActiveFault[]): void {
    this.#active = active;
    this.#takes = active.map((fault) => fault.takes).filter(present);
    this.#copies = active.map((fault) => fault.copies).filter(present);
    this.#alters = active.map((fault) => fault.alters).filter(present);
  }

  #schedule(datagram: SimulatedDatagram): void {
    const flight: Flight = { datagram, delayMs: this.#baseDelayMs };
    for (const alters of this.#alters) alters(flight);
    this.#time.after(flight.delayMs, () => this.#deliver(flight.datagram));
  }
}
