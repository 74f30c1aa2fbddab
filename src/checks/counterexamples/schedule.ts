/**
 * A schedule lists a run's host steps, each with its received packets and its clock reading. These determine the run,
 * so a replay needs no randomness, clients or network. The network is the set of all packets ever sent (IronFleet, SOSP
 * 2015, section 3.2). Loss, delay, reordering and duplication are choices of which packets a step receives. A crashed
 * or paused host simply takes no steps.
 */

import type { ClusterTime } from '../../refinement/cluster/cluster.js';
import type { EndPoint } from '../../spec/endpoint.js';

/** Identifies a send by the ID of its step, and its index among that step's packets to the same target. */
export interface Origin {
  readonly step: number;
  readonly index: number;
}

/**
 * A packet that a step receives. A packet from outside the cluster counts as sent on receipt, while a host must really
 * have sent its packet. `origin` locates the packet if shrinking has changed its content.
 */
export interface Received {
  readonly source: EndPoint;
  readonly bytes: Uint8Array;
  readonly origin?: Origin;
}

/** The real time, and the reading of each node's clock. */
export interface Instant {
  readonly realMs: number;
  readonly clocksMs: Readonly<Record<string, number>>;
}

/** An instant as invariants read it. */
export const timeAt = ({ realMs, clocksMs }: Instant): ClusterTime => ({
  realMs,
  clockOf: (node) => clocksMs[node] ?? 0,
});

/** One step of one host. */
export interface ScheduledStep {
  /** Identifies the step within its schedule. It is stable when other steps are removed. */
  readonly id: number;
  readonly node: EndPoint;
  /** The host's clock reading, in milliseconds. A value below the previous reading is raised to it. */
  readonly timeMs: number;
  readonly receives: readonly Received[];
  /** The new incarnation ID, if this is the host's first step after it lost its state. */
  readonly life?: number;
  /** Recorded by the episode search, for a system with timed invariants. */
  readonly instant?: Instant;
}

/** Steps in the order in which they happen. */
export type Schedule = readonly ScheduledStep[];

/** The total number of packets that a schedule's steps receive. */
export const receivesIn = (schedule: Schedule): number => schedule.reduce((sum, step) => sum + step.receives.length, 0);

/** A key that identifies a packet by its source, target and bytes. */
export const packetKey = (source: EndPoint, target: EndPoint, bytes: Uint8Array): string =>
  `${source} ${target} ${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')}`;
