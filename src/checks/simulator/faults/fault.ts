/** What a fault is: a value that says how it is drawn, and how it begins in a world of hosts, links and clocks. */

import type { EndPoint } from '../../../spec/endpoint.js';
import type { Random } from '../random.js';
import type { SimulatedDatagram } from '../simulated-network.js';
import type { DiskFault } from '../storage/simulated-disk.js';
import type { VirtualTime } from '../virtual-time.js';

/** One copy of a datagram on its way. Faults change it before it is scheduled. */
export interface Flight {
  datagram: SimulatedDatagram;
  delayMs: number;
}

/** What faults may do to hosts. */
export interface HostControl {
  pause(host: EndPoint): void;
  /** Ends a pause; says whether a step had been held back. */
  resume(host: EndPoint): boolean;
  /** Stops a host for good; false where the cluster cannot do without it yet. */
  crash(host: EndPoint): boolean;
  /**
   * Ends a host's process, whose memory is lost; the result starts it again. `undefined` where the cluster cannot do
   * without what it remembers.
   */
  forget(host: EndPoint): (() => void) | undefined;
  /**
   * Ends the process of a durable host, and its power where `losesPower`; the result starts one that goes on from what
   * is on the disk. `undefined` where that is not possible. With `isClean`, the node shuts down first.
   */
  restart(host: EndPoint, losesPower: boolean, isClean?: boolean): (() => void) | undefined;
  /**
   * Something is wrong with a host's disk from now on; the result mends it, and starts the host again if it had ended.
   * `undefined` where that is not possible.
   */
  spoil(host: EndPoint, fault: DiskFault): (() => void) | undefined;
  /** Alters bytes on the disk of a host that ended; whether it had any, and the cluster can do without the host. */
  damage(host: EndPoint): boolean;
  /**
   * Copies the disk of a running host. The result kills the host and puts the copy back, and its result starts the host
   * again. Each is `undefined` if the step is not possible, or if no peer could detect the rollback.
   */
  copyDisk(host: EndPoint): (() => (() => void) | undefined) | undefined;
  /** Kills a host and damages the end of its WAL; the result starts it again. `undefined` if that is not possible. */
  truncateWal(host: EndPoint): (() => void) | undefined;
  setClockRate(host: EndPoint, rate: number): void;
  jumpClock(host: EndPoint, ms: number): void;
  /** From now on the date of the host's machine is ahead by `ms`, which can be negative. */
  setDateError(host: EndPoint, ms: number): void;
  /** Reboots the machine of a host that has ended, so that its next process cannot measure the downtime. */
  reboot(host: EndPoint, random: Random): void;
}

/** What a fault acts on. */
export interface FaultWorld {
  readonly hosts: readonly EndPoint[];
  readonly control: HostControl;
  readonly time: VirtualTime;
  /** The fault's own choices. */
  readonly random: Random;
  /** How strong this seed drew the fault: above 0, at most 1. */
  readonly strength: number;
  /** Whether every disk fault corrupts stored data. */
  readonly alwaysCorruptsDisks?: boolean | undefined;
  /** Sends a datagram on that the fault had taken out. */
  readonly release: (datagram: SimulatedDatagram) => void;
  /** Counts that the fault really did something. */
  readonly fired: () => void;
}

/** A fault at work. What it leaves out it does not touch. */
export interface ActiveFault {
  /** Whether it takes a datagram out, for good or for a while. */
  readonly takes?: (datagram: SimulatedDatagram) => boolean;
  /** Whether it has cut some link just now. */
  readonly cuts?: () => boolean;
  /** Copies that it adds to a datagram. */
  readonly copies?: () => number;
  /** Changes one copy. */
  readonly alters?: (flight: Flight) => void;
  /** Undoes what lasts, and begins nothing more. Only a crash cannot be undone. */
  readonly heal?: () => void;
}

/** A fault as a value. */
export interface Fault {
  /** The share of seeds in which it is on, where it is allowed (swarm testing). */
  readonly share: number;
  readonly begin: (world: FaultWorld) => ActiveFault;
}

/** Bounds of a time in milliseconds. */
export interface Span {
  readonly minMs: number;
  readonly maxMs: number;
}

/** A schedule: the wait before each spell, for a fault at full strength, and how long it lasts. */
export interface Schedule {
  readonly wait: Span;
  readonly spell: Span;
}

/**
 * Begins spells of a fault on a schedule, one at a time; `begin` answers with what ends the spell. The result ends the
 * current one and all.
 */
export const onSchedule = (world: FaultWorld, { wait, spell }: Schedule, begin: () => () => void): (() => void) => {
  const { time, random, strength } = world;
  let end: (() => void) | undefined;
  let healed = false;
  const plan = (): void => {
    time.after(random.between(wait.minMs, wait.maxMs) / strength, () => {
      if (healed) return;
      end = begin();
      time.after(random.between(spell.minMs, spell.maxMs), () => {
        if (healed) return;
        end?.();
        end = undefined;
        plan();
      });
    });
  };
  plan();
  return () => {
    healed = true;
    end?.();
    end = undefined;
  };
};
