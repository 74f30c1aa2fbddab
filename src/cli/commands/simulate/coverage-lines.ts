/** The lines of a campaign's report that say what it checked and covered. */
import type { CampaignResult } from '../../../checks/simulator/campaign/campaign.js';
import { type ExpensiveCheck, expensiveChecks } from '../../../checks/simulator/drawn-checks.js';

const names: Readonly<Record<ExpensiveCheck, string>> = {
  fullComparison: 'full comparison',
  crashPoints: 'crash points',
  differentialTests: 'differential tests',
};

/** No line if no run has ended. */
export const checksLine = ({ checkedRuns = {}, runs }: CampaignResult): readonly string[] => {
  const counts = expensiveChecks.flatMap((check) =>
    checkedRuns[check] === undefined ? [] : [`${names[check]} in ${checkedRuns[check]}`],
  );
  return counts.length === 0 ? [] : [`expensive checks: ${counts.join(', ')} of ${runs} runs`];
};

/** What guidance did, and which actions no run took. */
export const coverageLines = ({ guidance, unreachedActions = [] }: CampaignResult): readonly string[] => [
  ...(guidance === undefined
    ? []
    : [
        `coverage: ${guidance.outcomes} outcomes of actions, ${guidance.states} abstract states; ${guidance.keptRuns} runs reached something new, ${guidance.mutatedRuns} were mutated`,
      ]),
  ...(unreachedActions.length === 0 ? [] : [`actions never taken: ${unreachedActions.join(', ')}`]),
];
