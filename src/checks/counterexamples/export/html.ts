/** An executed counterexample in the viewer. */

import { checkName } from '../../../refinement/check-kind.js';
import { layOut } from '../../../web/trace/layout.js';
import { stateRows, withDifferences } from '../../../web/trace/state-rows.js';
import { counted, ioOf, type Trace, type TraceStep, violationView } from '../../../web/trace/trace.js';
import type { CauseList, StatePane } from '../../../web/viewer-model.js';
import { exportedViewer, type Viewable } from '../../../web/viewer-page.js';
import type { ShownExecutedStep, ShownExecution } from '../counterexamples.js';
import type { FoundInSchedule } from '../scheduled-run.js';
import { ofClient } from './itf.js';

/** The origin of the execution, shown in the page's heading. */
export interface PageFacts {
  /** The name of the counterexample's file. */
  readonly source: string;
  readonly plant: string | undefined;
  readonly seed: number;
  readonly traceHash: string;
  /** Sentences on what the page cannot show. */
  readonly notes?: readonly string[];
  readonly rename?: Trace['rename'];
}

const nodePanes = ({ sides, before, after }: ShownExecutedStep, lengthMax: number): readonly StatePane[] => {
  if (sides === undefined) return [{ name: 'Protocol', rows: stateRows(before, after, lengthMax) }];
  const { host, protocol } = sides.after;
  return [
    { name: 'Host', rows: withDifferences(stateRows(sides.before.host, host, lengthMax), host, protocol) },
    { name: 'Protocol', rows: withDifferences(stateRows(sides.before.protocol, protocol, lengthMax), host, protocol) },
  ];
};

const verdictOf = ({ check, stoppedBeforeRelease }: FoundInSchedule): string => {
  if (check === 'LIN') return 'This reply makes the client history non-linearizable.';
  if (check === 'LIVE') return 'The liveness bound expires here.';
  return stoppedBeforeRelease === true
    ? 'The runtime check refused this step. None of its packets left the node.'
    : 'The violation shows after this step.';
};

/** The indices of the steps with these numbers, unless they are before the window. */
const indicesOf = (listed: readonly { readonly number: number }[] = [], leftOut = 0): readonly number[] =>
  listed.map(({ number }) => number - 1 - leftOut).filter((at) => at >= 0);

/** The steps that the terminal lists for a stall. */
const causesOf = ({ window }: ShownExecution): readonly CauseList[] =>
  [
    {
      name: `The last steps that concerned the request of ${window?.request?.client}`,
      steps: indicesOf(window?.request?.steps, window?.leftOut),
    },
    { name: 'The last requests and state changes', steps: indicesOf(window?.lastChanges, window?.leftOut) },
  ].filter(({ steps }) => steps.length > 0);

const stepsOf = ({ steps, initialSpec, found, window }: ShownExecution): readonly TraceStep[] => {
  const ofRequest = indicesOf(window?.request?.steps, window?.leftOut);
  const indexOf = new Map(steps.map(({ scheduled }, at) => [scheduled.id, at]));
  return steps.map((step, at): TraceStep => {
    const { node, timeMs, receives } = step.scheduled;
    const received = receives.map(({ source, bytes, origin }) => ({
      peer: source,
      bytes,
      sentIn: origin && (indexOf.get(origin.step) ?? -1),
    }));
    const passive = { node, received, sent: [], actions: [], states: () => [] };
    const note = 'This step was not executed again, so its actions, sends and states are unknown.';
    if (step.recordedOnly === true) return { ...passive, timeMs, label: 'step', note };
    if (ofClient(step)) return { ...passive, label: 'receives a reply' };
    const isWithheld = found?.at === at && found.stoppedBeforeRelease === true;
    const specBefore = at === 0 ? initialSpec : steps[at - 1]?.spec;
    return {
      node,
      timeMs,
      received,
      sent: ioOf(step.watched?.events ?? []).sent,
      actions: isWithheld ? (step.watched?.actions ?? []) : step.transitions.map((transition) => transition.step),
      isWithheld,
      note: ofRequest.includes(at)
        ? `This step concerns the waiting request of ${window?.request?.client}.`
        : undefined,
      states: (lengthMax) => [
        ...nodePanes(step, lengthMax),
        { name: 'Spec', rows: stateRows(specBefore, step.spec, lengthMax) },
      ],
    };
  });
};

/** The diagram of an execution. */
export const viewableOf = (execution: ShownExecution, facts: PageFacts): Viewable => {
  const { system, found, steps, hosts, window, decode } = execution;
  const leftOut = window?.leftOut ?? 0;
  const omission = `The view omits the first ${counted(leftOut, 'step')}. To see more, raise --max-old-space-size in NODE_OPTIONS.`;
  const healedAfter = found?.check === 'LIVE' ? window?.healedAfter : undefined;
  // A check of the whole cluster can fail after the last step.
  const failing = Math.min(found?.at ?? -1, steps.length - 1);
  return layOut({
    heading: {
      kind: 'Counterexample',
      title: system,
      source: facts.source,
      facts: [
        `${counted(leftOut + steps.length, 'step')} of ${counted(hosts.length, 'host')}`,
        ...(healedAfter === undefined ? [] : [`the faults heal after step ${healedAfter}`]),
        `seed ${facts.seed}`,
        ...(facts.plant === undefined ? [] : [`injected bug ${facts.plant}`]),
        `trace ${facts.traceHash.slice(0, 16)}`,
      ],
      notes: [...(facts.notes ?? []), ...(leftOut === 0 ? [] : [omission])],
    },
    hosts: hosts.map((address) => ({ address })),
    steps: stepsOf(execution),
    numbers: leftOut === 0 ? undefined : steps.map((_, at) => leftOut + at + 1),
    causes: causesOf(execution),
    healedFrom: healedAfter === undefined ? undefined : healedAfter - leftOut,
    decode,
    hasAllSends: leftOut === 0 && steps.every(({ recordedOnly }) => recordedOnly !== true),
    rename: facts.rename,
    violation: found && violationView(found, [checkName(found.check), `at ${found.node}`]),
    failing: found === undefined || failing < 0 ? undefined : { step: failing, verdict: verdictOf(found) },
  });
};

/** Renders the execution as a self-contained viewer page. */
export const htmlOf = (execution: ShownExecution, facts: PageFacts): string =>
  exportedViewer(viewableOf(execution, facts));
