/** Decides whether simulated runs have examined the liveness properties that a system declares. */
import type { Claims } from '../simulated-system.js';

/** The predicates of a system's `eventually`, and whether it claims them on any network. */
export interface DeclaredLiveness {
  readonly names: readonly string[];
  readonly hasNetwork: boolean;
}

/** `undefined` if the system declares no such predicate. */
export const declaredLiveness = (system: {
  readonly claims: Claims;
  readonly eventuallyNames?: readonly string[] | undefined;
}): DeclaredLiveness | undefined => {
  const { claims, eventuallyNames: names = [] } = system;
  return names.length === 0 ? undefined : { names, hasNetwork: claims.liveUnder.length > 0 };
};

/** How many runs were made, and how many of them required progress. */
interface RunCounts {
  readonly runs: number;
  readonly livenessRuns: number;
}

/** Why a pass would say nothing about `declared`, if so. `waiver` is the setting that accepts this. */
export const livenessDoubt = (
  declared: DeclaredLiveness | undefined,
  waiver: string,
  counts?: RunCounts,
): string | undefined => {
  if (declared === undefined) return undefined;
  const subject = `"eventually" (${declared.names.join('; ')})`;
  if (!declared.hasNetwork) return `${subject} was checked on no network; add one to liveUnder, or ${waiver}`;
  // A single run is a replay, whose faults the user cannot choose.
  if (counts === undefined || counts.runs <= 1 || counts.livenessRuns > 0) return undefined;
  return `${subject} was checked in none of ${counts.runs} runs; add runs whose faults liveUnder allows, or ${waiver}`;
};
