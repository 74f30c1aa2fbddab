/** The interface between a fault and the hosts, links and clocks that it acts on. */

import type { Random } from '../../../platform/random.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { SimulatedDatagram } from '../machine/simulated-network.js';
import type { VirtualTime } from '../machine/virtual-time.js';
import type { DiskFault } from '../storage/simulated-disk.js';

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
  /** Stops a host permanently. Returns false if the cluster cannot tolerate the loss. */
  crash(host: EndPoint): boolean;
  /**
   * Kills a host and erases its state. Returns a function that restarts it, or `undefined` if the cluster cannot
   * tolerate the loss.
   */
  forget(host: EndPoint): (() => void) | undefined;
  /**
   * Kills a durable host, with a power failure if `losesPower`. With `isClean`, the node shuts down first. Returns a
   * function that restarts it from its disk, or `undefined` if the host cannot be restarted.
   */
  restart(host: EndPoint, losesPower: boolean, isClean?: boolean): (() => void) | undefined;
  /**
   * Injects a disk fault. Returns a function that clears the fault and restarts the host if it has exited, or
   * `undefined` if the fault cannot be injected.
   */
  spoil(host: EndPoint, fault: DiskFault): (() => void) | undefined;
  /** Corrupts a host's disk. Returns false if there is nothing to corrupt, or the cluster cannot lose the host. */
  damage(host: EndPoint): boolean;
  /**
   * Copies the disk of a running host. Returns a function that kills the host and restores the copy, and in turn
   * returns a function that restarts the host. Either is `undefined` if its step is not possible, or if no peer could
   * detect the rollback.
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

/** The parts of a run that a fault acts on. */
export interface FaultWorld {
  readonly hosts: readonly EndPoint[];
  readonly control: HostControl;
  readonly time: VirtualTime;
  /** The fault's own random stream. */
  readonly random: Random;
  /** The fault's strength, above 0. Seeds choose at most 1, but steering may exceed that. */
  readonly strength: number;
  /** Whether every disk fault corrupts stored data. */
  readonly alwaysCorruptsDisks?: boolean | undefined;
  /** Forwards a datagram that the fault had held back. */
  readonly release: (datagram: SimulatedDatagram) => void;
  /** Records that the fault had an effect. */
  readonly fired: () => void;
}

/** The hooks of an enabled fault. */
export interface ActiveFault {
  /** Returns true to intercept a datagram, which is lost unless the fault releases it later. */
  readonly takes?: (datagram: SimulatedDatagram) => boolean;
  /** Whether the fault currently cuts any link. */
  readonly cuts?: () => boolean;
  /** The number of extra copies of a datagram to deliver. */
  readonly copies?: () => number;
  /** Modifies one copy of a datagram before its delivery is scheduled. */
  readonly alters?: (flight: Flight) => void;
  /** Ends the fault and its lasting effects. Crashed hosts stay down. */
  readonly heal?: () => void;
}

/** The definition of a fault. */
export interface Fault {
  /** The fraction of seeds that enable the fault, if the run allows it (swarm testing). */
  readonly share: number;
  readonly begin: (world: FaultWorld) => ActiveFault;
}

/** Bounds of a time in milliseconds. */
export interface Span {
  readonly minMs: number;
  readonly maxMs: number;
}

/** The wait before each episode of a fault at full strength, and the episode's duration. */
export interface Schedule {
  readonly wait: Span;
  readonly spell: Span;
}

/**
 * Runs episodes of a fault, one at a time. `begin` starts an episode, and returns a function that ends it. The returned
 * function ends the current episode and cancels the schedule.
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
