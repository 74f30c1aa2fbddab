/** Combines the phases of `ironkeel check` into one verdict, which is the first line of the report. */

import { type ExitCode, exitCodes } from '../../../platform/outcome.js';
import { extraRunNotice } from '../../../protocol/purity/user-code.js';
import { goalLabel } from '../../output/labels.js';
import { type Finding, listed, type Notes, type Phase } from './phase.js';

const goalsShownMax = 5;

/** The report, for people and for programs. */
export interface Verdict {
  readonly exitCode: ExitCode;
  readonly lines: readonly string[];
  readonly fields: Readonly<Record<string, unknown>>;
  readonly finding?: Finding;
}

const codes = {
  passed: exitCodes.ok,
  failed: exitCodes.violation,
  error: exitCodes.internal,
  inconclusive: exitCodes.inconclusive,
};

const itemsShownMax = 8;

/** These hold of a system that answers every request wrongly, so they cannot make a pass. */
const weakChecks: readonly string[] = ['host refinement', 'liveness', 'monitor', 'every expression has a value'];

const indented = (line: string): string => `  ${line}`;

const coverageLines = ({ name, extent, details: [first, ...others] = [], checked }: Phase): readonly string[] => [
  `${name}: ${extent}${first === undefined ? '' : ` (${first})`}`,
  ...[...listed('checked', checked, itemsShownMax), ...others].map(indented),
];

/** `skipped` says which phases did not run, and why. */
export const verdictOf = (
  system: string,
  phases: readonly Phase[],
  skipped: readonly string[],
  notes: Notes = { warnings: [], doubts: [] },
): Verdict => {
  const warnings = [...notes.warnings, ...phases.flatMap((phase) => phase.warnings ?? [])];
  const extraRun = extraRunNotice();
  if (extraRun !== undefined) warnings.push(extraRun);
  const fieldsOf = (name: Phase['name']): unknown => phases.find((phase) => phase.name === name)?.fields ?? null;
  const counts = {
    exploration: fieldsOf('model checker'),
    serviceSearch: fieldsOf('service test'),
    episodeSearch: fieldsOf('episode search'),
    randomSearch: fieldsOf('random search'),
    simulation: fieldsOf('simulator'),
  };
  const verdict = (result: keyof typeof codes, [headline, ...lines]: readonly string[], fields: object): Verdict => ({
    exitCode: codes[result],
    lines: [`${result.toUpperCase()} ${system}: ${headline}`, ...lines],
    fields: { system, result, violations: 0, found: [], ...counts, ...fields },
  });
  for (const { name, extent, finding } of phases) {
    if (finding === undefined) continue;
    const { headline, lines, found } = finding;
    const origin = ['', `found by the ${name} after ${extent}`, `reproduce: ${found.replay}`];
    return { ...verdict('failed', [headline, ...lines, ...origin], { violations: 1, found: [found] }), finding };
  }
  const error = phases.findLast((phase) => phase.error !== undefined)?.error;
  if (error !== undefined) return verdict('error', error, { error: error[0] });

  const doubts = [...notes.doubts, ...phases.flatMap((phase) => phase.doubts ?? [])];
  // A phase that gave up has checked nothing, whatever the system declares.
  const hasGivenUp = phases.some((phase) => phase.endsCheck === true);
  if (!hasGivenUp && phases.every(({ checked = [] }) => checked.every((check) => weakChecks.includes(check))))
    doubts.push('no safety property was checked; declare a service, an invariant or a spec');
  const gapsWith = (label: (goal: string) => string): readonly string[] => [
    ...skipped,
    ...phases.flatMap((phase) => [
      ...listed(`actions that the ${phase.name} never took`, phase.unreachedActions, itemsShownMax),
      ...(phase.notCovered ?? []),
      ...listed('goals never reached', phase.unreachedGoals?.map(label), goalsShownMax),
    ]),
  ];
  // JSON has the goals' stable names, and the text has their labels.
  const notCovered = gapsWith((goal) => goal);
  const gaps = notCovered.length === 0 ? [] : ['not covered:', ...gapsWith(goalLabel).map(indented)];
  const coverage = [...warnings.map((line) => `warning: ${line}`), '', ...phases.flatMap(coverageLines), ...gaps];
  const [doubt, ...others] = doubts;
  if (doubt !== undefined)
    return verdict('inconclusive', [doubt, ...others.map(indented), ...coverage], {
      notCovered,
      warnings,
      inconclusive: doubts.join('\n'),
    });
  const extent = new Intl.ListFormat('en-GB').format(phases.map((phase) => phase.extent));
  return verdict('passed', [`no violation in ${extent}`, ...coverage], { notCovered, warnings });
};
