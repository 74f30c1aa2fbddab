/** The episode search as a case of the suite. Its size is a number of steps, so every machine makes the same search. */
import { checkName } from '../../refinement/check-kind.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { showValue } from '../../refinement/values/index.js';
import { searchEpisodes, whyNoEpisodes } from '../episodes/search.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { type SuiteBudget, type SuiteCase, SuiteFailure } from './suite-case.js';

const applies = <T extends SystemTypes>(system: SimulatedSystem<T>): boolean => {
  try {
    return whyNoEpisodes(system) === undefined;
  } catch {
    // The system cannot generate a cluster. The case reports that, so that the rest of the test file still runs.
    return true;
  }
};

/** No case, if the search does not apply to `system`. */
export const episodeCase = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  { seed, stepMsMax }: SuiteBudget,
  stepsMax: number,
): readonly SuiteCase[] => {
  const run = (): void => {
    const { finding } = searchEpisodes(system, { seed, stepMsMax, goesOn: ({ steps }) => steps < stepsMax });
    if (finding === undefined) return;
    const { code, check, rule, evidence } = finding.found;
    throw new SuiteFailure(
      [
        `${code} (${checkName(check)}) in the episodes of seed ${finding.seed}: ${rule}`,
        showValue(evidence, 2000),
        `again: IRONKEEL_SEED=${finding.seed} npx vitest run -t "${system.definition.name} refines"`,
        `for a short trace: npx ironkeel check ${system.definition.name} --seed ${finding.seed}`,
      ].join('\n'),
    );
  };
  return stepsMax > 0 && applies(system) ? [{ name: 'the protocol passes a search in episodes', run }] : [];
};
