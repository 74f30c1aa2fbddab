/** How much of a node's past its monitor has seen (docs/monitor.md, "Adoption"). */
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { HostTypes } from '../system-types.js';
import { continues, Monitor, type MonitorLink, type SavedMonitor } from './monitor.js';

/** Why a monitor had to take the protocol's word for the node's past, by the name in reports. */
export const adoptionCauses = {
  unmonitored: 'its data was written without a monitor',
  restored: 'its cluster was restored from a snapshot',
  changed: 'its data was written under another module or protocol',
  refused: 'the monitor refused an earlier step',
} as const;

/** A key of `adoptionCauses`. */
export type AdoptionCause = keyof typeof adoptionCauses;

/** A step of a node. Each start of its process numbers the steps from 1. */
export interface StepPosition {
  readonly start: number;
  readonly step: number;
}

/** A step in the WAL that the monitor refused during recovery. The node had taken it before the restart. */
export interface ReplayRefusal extends StepPosition {
  readonly violation: Violation;
}

/** A monitor's state and history, as a checkpoint's header holds them. Releases up to 0.5.0 ignore the field. */
export interface StoredMonitor extends SavedMonitor {
  /** The first step that the monitor checked. Absent if that step is still to come. */
  readonly since?: StepPosition;
  /** Absent if the monitor has seen every step of the incarnation. With it and no `digest`, adoption is still due. */
  readonly adopted?: AdoptionCause;
}

/** The monitor of an incarnation that has taken no step. */
export const unstarted = ({ module }: Pick<MonitorLink<HostTypes>, 'module'>, life: number): StoredMonitor => ({
  life,
  digest: module.digest,
});

/** A monitor that must adopt a state. It keeps the incarnation ID that the runtime supplied, if there is one. */
export const toAdopt = (adopted: AdoptionCause, life?: number): StoredMonitor => ({
  ...(life !== undefined && { life }),
  adopted,
});

/** `stored` if this module can continue it, and otherwise a monitor that must adopt. */
export const usable = (
  link: Pick<MonitorLink<HostTypes>, 'module' | 'earlierDigests'>,
  stored: StoredMonitor | undefined,
): StoredMonitor => {
  if (stored?.digest === undefined) return toAdopt(stored?.adopted ?? 'unmonitored', stored?.life);
  return continues(link, stored.digest) ? stored : toAdopt('changed', stored.life);
};

/** A running monitor, and its history. */
export interface Resumed<T extends HostTypes> {
  readonly monitor: Monitor<T>;
  readonly since: StepPosition;
  readonly adopted: AdoptionCause | undefined;
}

/** Continues `stored` in `state`, or adopts `state`. `next` is the position of the node's next step. */
export const resumed = <T extends HostTypes>(
  link: MonitorLink<T>,
  node: { readonly constants: T['constants']; readonly me: EndPoint; readonly state: T['state'] },
  stored: StoredMonitor | undefined,
  next: StepPosition,
): Resumed<T> => {
  const from = usable(link, stored);
  const monitor = new Monitor(link, node.constants, node.me, node.state, from);
  return { monitor, since: from.since ?? next, adopted: from.adopted };
};

/** The stored form of a running monitor. */
export const storedOf = <T extends HostTypes>({ monitor, since, adopted }: Resumed<T>): StoredMonitor => ({
  since,
  ...(adopted !== undefined && { adopted }),
  ...monitor.save(),
});
