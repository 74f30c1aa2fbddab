/**
 * Planted bugs: patches to the built code that a loader applies in memory, so that hosts and protocols carry no hook
 * for them (docs/adr/0004-plants-are-source-patches.md). A check is trusted only if it reports at least one of these
 * bugs.
 */
import type { CheckKind } from '../../spec/check.js';
import type { Steering } from '../simulator/steering.js';
import type { SystemOptions } from '../simulator/system-options.js';

/** A change to one built file. `find` must occur exactly once; all runs of whitespace match each other. */
export interface Patch {
  /** Path of the source below the package's root, with the ending `.js`. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/**
 * How a plant is searched for: the options of `simulate`, and the steering that applies wherever the plant is
 * simulated. `P` are the system's parameters, and `O` its own simulation options.
 */
export interface Hunt<P = Record<string, number>, O = SystemOptions> extends Steering<P, O> {
  /** Seeds tried for one search, at most. */
  readonly runs: number;
  readonly steps: number;
  /** Mixes light and full runs, as `ironkeel simulate` does. `steps` then applies only to the full runs. */
  readonly mixed?: boolean;
  readonly nodes?: number;
  /** The names of the faults to inject. By default, all those under which the system claims to be safe. */
  readonly faults?: readonly string[];
}

/** An injected change: a known bug, a harmless control that must pass, or a sabotaged check. */
export interface Plant<H extends Hunt = Hunt> {
  readonly id: string;
  readonly title: string;
  /** Systems or texts in which the bug was seen. */
  readonly seenIn: string;
  /** Describes the injected change, and how it was adapted if the original bug does not apply directly. */
  readonly planted: string;
  /**
   * At least one of these checks must report the bug. Empty for a control. For a sabotaged check, these must miss it.
   */
  readonly checks: readonly CheckKind[];
  readonly patches: readonly Patch[];
  /**
   * Marks the patches as sabotaging a check, and gives the ID of a bug that this check reports. With both applied,
   * `checks` must miss the bug, or report it only after a packet has left the node.
   */
  readonly breaks?: string;
  /** Set if a real cluster would not trigger the bug quickly, or a node's judge cannot detect it. */
  readonly simulatedOnly?: boolean;
  readonly hunt: H;
}

/** A protocol bug that the model checker must find: `ironkeel explore MODEL --plant ID`. */
export interface ExplorationPlant {
  readonly id: string;
  readonly title: string;
  readonly seenIn: string;
  readonly patches: readonly Patch[];
  /** `size`, `bound` and `operations` are the default flags of `explore` for this plant. */
  readonly size: number;
  readonly bound: number;
  readonly operations?: number;
}

/** The purpose of a plant. */
export type PlantKind = 'bug' | 'control' | 'check fault';

/** Classifies a plant. */
export const kindOf = ({ checks, breaks }: Plant): PlantKind =>
  breaks !== undefined ? 'check fault' : checks.length === 0 ? 'control' : 'bug';

/** The hunt as it steers a simulation. A control must pass with monitors too. */
export const steeredHunt = (plant: Plant): Hunt => ({
  ...plant.hunt,
  monitored: plant.hunt.monitored ?? kindOf(plant) === 'control',
});

/**
 * Whether the bug is confined to host code, so that the protocol can take over. Durability bugs are excluded, since the
 * protocol does not replace storage. Patches to checks are ignored: they only make the bug appear sooner.
 */
export const isOfHostAlone = (plant: Plant): boolean => {
  const files = plant.patches.map(({ file }) => file).filter((file) => !file.includes('/checks/'));
  const isOfHost = files.length > 0 && files.every((file) => /\/host[./]/.test(file));
  return kindOf(plant) === 'bug' && isOfHost && !plant.checks.includes('DUR') && plant.simulatedOnly !== true;
};

/** Thrown if a patch does not match exactly once, which means that the plant is out of date. */
export class PatchMismatch extends Error {
  override readonly name = 'PatchMismatch';
}

const escaped = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

/** The patched source. */
export const applyPatch = (source: string, patch: Patch): string => {
  const pattern = new RegExp(patch.find.trim().split(/\s+/).map(escaped).join('\\s+'), 'g');
  const places = source.match(pattern)?.length ?? 0;
  if (places !== 1)
    throw new PatchMismatch(`"${patch.find}" occurs ${places} times in ${patch.file}, but must occur exactly once`);
  return source.replace(pattern, () => patch.replace);
};
