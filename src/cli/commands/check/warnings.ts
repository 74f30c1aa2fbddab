/** Warns if a check never exercised something that the system declares, because its pass would suggest otherwise. */
import { type EpisodeCounts, hasTimedInvariant } from '../../../checks/episodes/search.js';
import { declaredLiveness, livenessDoubt } from '../../../checks/simulator/checkers/declared-liveness.js';
import { claimsLiveness } from '../../../checks/simulator/faults/faults-of-network.js';
import type { SimulatedSystem } from '../../../checks/simulator/simulated-system.js';
import type { SystemTypes } from '../../../refinement/system-types.js';

/** `counts` is absent if the episode search does not apply. */
export const unexercised = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  counts?: EpisodeCounts,
): readonly string[] => {
  const { claims, eventually } = system;
  const warnings: string[] = [];
  const why = (reason: string): string => (counts === undefined ? 'the episode search did not run' : reason);
  if (claims.clocks !== undefined && !counts?.deadlines)
    warnings.push(
      `"clocks" was not tested at any deadline: ${why("no state held one; store each lease's end as a clock reading")}`,
    );
  else if (claims.clocks !== undefined && counts?.replies === 0 && !hasTimedInvariant(system))
    warnings.push(`"clocks" is declared, but no property reads the clocks: state a lease's rule in "timedInvariants"`);
  if (eventually === undefined || counts?.converged || claims.liveUnder.length === 0) return warnings;
  const reason = counts?.unsettled
    ? 'the search met a limit first; raise --seconds, or let the nodes send less'
    : 'it was never false; check that it can be, or raise --seconds';
  return [...warnings, `"eventually" was not tested in any episode: ${why(reason)}`];
};

/** The simulator lists `crash` among its faults, but by default requires no progress after one. */
export const livenessGaps = <T extends SystemTypes>({ claims, eventually }: SimulatedSystem<T>): readonly string[] =>
  eventually === undefined || claimsLiveness(claims, ['crash'])
    ? []
    : [`"eventually" while a node stays down: liveUnder does not include 'crash'`];

/** The reasons why no phase examines a property that the system declares. */
export const neverChecked = <T extends SystemTypes>(system: SimulatedSystem<T>): readonly string[] => {
  const doubt = livenessDoubt(declaredLiveness(system), 'pass --safety-only');
  return doubt === undefined ? [] : [doubt];
};
