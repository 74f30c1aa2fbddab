/** The lines of a campaign's report that say what it checked and covered. */
import type { CampaignResult } from '../../../checks/simulator/campaign/campaign.js';
import { monitorWarnings } from '../../../checks/simulator/checkers/monitor-coverage.js';
import type { ExpensiveCheck } from '../../../checks/simulator/drawn-checks.js';

const names: Readonly<Record<ExpensiveCheck | 'provedModules', string>> = {
  fullComparison: 'full comparison',
  crashPoints: 'crash points',
  differentialTests: 'differential tests',
  provedModules: 'proved modules',
};

/** No line if no run has ended. */
export const checksLine = ({ checkedRuns = {}, linkedSteps = {}, runs }: CampaignResult): readonly string[] => {
  const counts = Object.entries(names).flatMap(([check, name]) =>
    // A module that the nodes' monitors check has no link for this check.
    checkedRuns[check] === undefined || (check === 'provedModules' && checkedRuns[check] === 0)
      ? []
      : [`${name} in ${checkedRuns[check]}`],
  );
  const links = Object.entries(linkedSteps).map(([module, { linked, total, partialRuns }]) => {
    const gaps = partialRuns === 0 ? '' : ` (steps skipped in ${partialRuns} of ${checkedRuns.provedModules} runs)`;
    return `${module} ${linked} of ${total}${gaps}`;
  });
  return [
    ...(counts.length === 0 ? [] : [`expensive checks: ${counts.join(', ')} of ${runs} runs`]),
    ...(links.length === 0 ? [] : [`steps checked against proved modules: ${links.join(', ')}`]),
  ];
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

/** No line if no request was aborted. */
export const abortLines = ({ aborted }: CampaignResult): readonly string[] => {
  const counts = Object.entries(aborted ?? {}).map(([operation, count]) => `${operation} ${count}`);
  return counts.length === 0 ? [] : [`requests aborted: ${counts.join(', ')}`];
};

/** What the nodes' monitors did. No line if they had none. */
export const monitorLines = ({ monitor }: CampaignResult): readonly string[] => {
  if (monitor === undefined || monitor.modules.length === 0) return [];
  const counts = Object.values(monitor.sent);
  const actions = `${counts.filter((count) => count > 0).length} of ${counts.length} sending actions taken`;
  return [
    `monitor of ${monitor.modules.join(' and ')}: ${actions}, ${monitor.adoptions} starts from existing data tested`,
  ];
};

/** The lines that list the checks and the completed requests of a campaign without a violation. */
export const scopeLines = (result: CampaignResult): readonly string[] => {
  const { checked = {}, completed = {}, runs } = result;
  const line = (title: string, items: readonly string[]): readonly string[] =>
    items.length === 0 ? [] : [`${title}: ${items.join(', ')}`];
  const never = (counts: Readonly<Record<string, number>>): readonly string[] =>
    Object.keys(counts).filter((name) => counts[name] === 0);
  const requests = Object.entries(completed).filter(([, count]) => count > 0);
  const checks = Object.entries(checked).filter(([, count]) => count > 0);
  return [
    ...line(
      'requests completed',
      requests.map(([operation, count]) => `${operation} ${count}`),
    ),
    ...abortLines(result),
    ...line('requests never completed', never(completed)),
    ...line(
      'checked',
      checks.map(([check, count]) => (count === runs ? check : `${check} in ${count} of ${runs} runs`)),
    ),
    ...line('not checked', never(checked)),
    ...monitorLines(result),
    ...monitorWarnings(result.monitor).map((warning) => `warning: ${warning}`),
  ];
};
