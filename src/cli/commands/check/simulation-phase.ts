/** The simulation of `ironkeel check`: light and full runs with the default faults, for a limited time. */

import { CampaignFailure, type CampaignResult } from '../../../checks/simulator/campaign/campaign.js';
import { earlierFailure, type TimeLimits, timedCampaign } from '../../../checks/simulator/campaign/timed.js';
import { monitorWarnings } from '../../../checks/simulator/checkers/monitor-coverage.js';
import { type AnyFaultName, allFaultNames, selectedFaults } from '../../../checks/simulator/faults/faults.js';
import { E } from '../../../spec/prelude.js';
import { evidenceLines, violationHeadline } from '../../../tools/status/violation-words.js';
import { faultLabel } from '../../output/labels.js';
import { ProgressLine } from '../../output/progress.js';
import { makeCounterexample } from '../counterexamples/save-counterexample.js';
import { abortLines, monitorLines } from '../simulate/coverage-lines.js';
import {
  counterexampleReport,
  isEndless,
  lastStepReport,
  shrinkSecondsForTerminal,
} from '../simulate/violation-report.js';
import { planSimulation, replayCommand } from '../simulate.js';
import { counted, listed, type Phase } from './phase.js';

/** Why a kind of check applied to no run. */
const reasons: Readonly<Record<string, string>> = {
  'host refinement': 'the system has no host code, so its protocol ran alone',
  invariants: 'the system declares none',
  'spec refinement': 'the system has no spec of packets, which is optional',
  linearizability:
    'the clients have no model of the service, or recorded no reply. With time, timers or "upgrade", only the spec checks replies',
  monitor: 'no node runs it',
  liveness: 'no run required progress; see liveUnder',
};

/** The extra time for finding a violation again in a shorter run, as a share of the limit. */
const earlierShare = 0.3;

const namesWhere = (counts: Readonly<Record<string, number>>, happened: boolean): readonly string[] =>
  Object.keys(counts).filter((name) => (counts[name] !== 0) === happened);

const doubtsOf = ({ undecided, differing, untried, inconclusive, completed = {} }: CampaignResult): string[] => [
  ...undecided.map(({ seed, why }) => `seed ${seed}: ${why}`),
  ...differing.map((seed) => `the system is not deterministic: a second run of seed ${seed} differs`),
  ...(inconclusive === undefined ? listed('requests never completed', namesWhere(completed, false)) : [inconclusive]),
  ...untried,
];

const coverageOf = (result: CampaignResult, faults: readonly AnyFaultName[]): Phase => {
  const { runs, lightRuns = 0, steps, checked = {}, completed, faultsFired, unreached, unreachedActions = [] } = result;
  const { aborted, monitor, givenUpIn } = result;
  const requests = Object.entries(completed ?? {}).map(([name, count]) => `${name} ${count}`);
  const goals = unreached.filter((goal) => !unreachedActions.includes(goal));
  const unclaimed = allFaultNames.filter((fault) => !faults.includes(fault));
  // The faults of a run that was cut off are not counted, so they may well have been injected.
  const unfired = runs === 0 ? [] : faults.filter((fault) => (faultsFired[fault] ?? 0) === 0);
  return {
    name: 'simulator',
    extent: counted(runs, 'simulated run'),
    details: [
      `${runs - lightRuns} of them with transport and disk, ${counted(steps, 'step')}`,
      ...monitorLines(result),
      ...listed('requests completed', requests),
      ...abortLines(result),
      ...listed('faults', namesWhere(faultsFired, true)),
    ],
    checked: namesWhere(checked, true),
    notCovered: [
      ...(runs === 0 ? ['the cluster and its faults: no simulated run finished'] : []),
      ...(runs > 0 && runs === lightRuns ? ['transport and disk: the time ended before the first run with them'] : []),
      ...listed('runs that the time limit cut off', givenUpIn),
      ...namesWhere(checked, false).map((check) => `${check}: ${reasons[check] ?? 'it applied to no run'}`),
      ...listed('faults that the system does not claim to tolerate', unclaimed.map(faultLabel)),
      ...listed('faults never injected', unfired.map(faultLabel)),
    ],
    unreachedGoals: goals,
    unreachedActions,
    warnings: monitorWarnings(monitor),
    doubts: doubtsOf(result),
    fields: { runs, lightRuns, steps, checked, completed, aborted, faultsFired, unreached, unreachedActions, monitor },
  };
};

/** Simulates `system` from `seed` on, and shrinks the first violation. */
export const simulationPhase = async (
  system: string,
  { seed, application }: { readonly seed: number; readonly application?: string | undefined },
  limits: TimeLimits,
): Promise<Phase> => {
  const { clock } = limits;
  const timeLimitMs = limits.endMs - clock();
  const flags = { seed, application, nodes: undefined, plant: undefined, out: undefined, json: undefined };
  const { simulation, options } = await planSimulation(system, flags);
  const line = new ProgressLine();
  const onRun = ({ runs }: { readonly runs: number }): void => line.show(() => `simulating: ${counted(runs, 'run')}`);
  const ran = await timedCampaign(simulation, { ...options, onRun }, limits)
    .then(E.right, (error: unknown) => (error instanceof CampaignFailure ? E.left(error) : Promise.reject(error)))
    .finally(() => line.clear());
  if (E.isLeft(ran)) return { name: 'simulator', extent: 'no result', error: ran.left.message.split('\n'), fields: {} };
  const phase = coverageOf(ran.right, selectedFaults(options));
  const { found: violations, foundIn } = ran.right;
  if (violations[0] === undefined || foundIn === undefined) return phase;
  const first = { found: violations[0], run: foundIn };
  const endMs = clock() + timeLimitMs * earlierShare;
  const { found, run } = isEndless(first.found)
    ? first
    : await earlierFailure(simulation, first, () => clock() < endMs);
  const subject = { system, application, plant: undefined, run, shrinkSeconds: shrinkSecondsForTerminal };
  const made = isEndless(found) ? undefined : await makeCounterexample(subject);
  const counterexample = made && E.isRight(made) ? made.right.counterexample : undefined;
  const { violation, trace, shorten } = made ? await counterexampleReport(found, made, subject) : lastStepReport(found);
  const replay = replayCommand(system, flags, run, simulation);
  const headline = shorten(violationHeadline(violation));
  const lines = [...evidenceLines(violation).map(shorten), '', ...trace];
  // The checker itself threw, so the result is neither a pass nor a violation.
  if (found.check === 'JUDGE') return { ...phase, error: [headline, ...lines, `reproduce: ${replay}`] };
  return { ...phase, finding: { found: { ...found, replay }, headline, lines, counterexample } };
};
