/** The line of a campaign's report that says how often the expensive checks ran. */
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
