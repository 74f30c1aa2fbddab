/** The input of a hunt. */
import type { Patch, Plant } from '../../../checks/plants/plant.js';

/** A plant with everything that a hunt for it needs. */
export interface LocatedPlant {
  /** The URL of a module that is a `SystemRegistry`. */
  readonly registry: string;
  readonly system: string;
  readonly plant: Plant;
  /** For a check fault, the bug that it must miss; otherwise the plant itself. */
  readonly bug: Plant;
  /** The patches of both. */
  readonly patches: readonly Patch[];
  /** Absolute paths of the files that the patches name. */
  readonly patchedFiles: readonly string[];
  readonly seedsFile: string;
  /** The ids of all plants that share the seeds file. */
  readonly siblingIds: readonly string[];
}
