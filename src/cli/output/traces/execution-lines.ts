/** An executed counterexample as text: what each step received, changed and sent. */
import type { ShownExecutedStep, ShownExecution } from '../../../checks/counterexamples/counterexamples.js';
import type { TrailStep } from '../../../checks/counterexamples/request-trail.js';
import type { ActionStep } from '../../../protocol/actions.js';
import { listed } from '../../../protocol/sent-packets.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import type { SystemTypes } from '../../../refinement/system-types.js';
import type { Packet } from '../../../spec/packet.js';
import { versionSource } from '../../../spec/version-source.js';
import { brief, stateChanges } from './state-changes.js';

/** A whole run ends in a stall or a failed restart, and most of its steps are unrelated to that. */
const stepsMax = { schedule: 40, wholeRun: 6, stall: 3 };
const linesPerPartMax = 12;
const actionsMax = 24;
const stallChangesMax = 4;
const stallStepLinesMax = { cause: 7, besideRequest: 3 };

const restartLine = 'has restarted without its state';

const clipped = (lines: readonly string[], what: string): readonly string[] =>
  lines.length <= linesPerPartMax + 1
    ? lines
    : [...lines.slice(0, linesPerPartMax), `(${lines.length - linesPerPartMax} more ${what})`];

/** A stall's report has many steps, so each gets few lines. */
const stallStepLines = (
  { number, step }: ListedStep,
  execution: ShownExecution,
  linesMax: number,
): readonly string[] => {
  const lines = stepLines(number, step, execution, stallChangesMax);
  const more = lines.length - linesMax;
  return more > 1 ? [...lines.slice(0, linesMax), `       (${more} more lines)`] : lines;
};

/** The host's own records, because the protocol takes no step for an action that it refuses. */
const actionsOf = ({ watched, transitions }: ShownExecutedStep): readonly string[] => {
  const recorded = (watched?.actions ?? []).map((record) => (record as { readonly action?: unknown } | null)?.action);
  const names = recorded.filter((name) => typeof name === 'string');
  return names.length > 0 ? names : transitions.map(({ step }) => step.tag);
};

/** One line for each different message, with all its targets. */
export const sendLines = (sends: readonly Readonly<Record<'message' | 'target', string>>[]): readonly string[] => {
  const targets = new Map<string, string[]>();
  for (const { message, target } of sends) listed(targets, message, target);
  return [...targets].map(([message, to]) => `sends ${message} to ${to.sort().join(', ')}`);
};

type Taken = ShownExecutedStep['transitions'][number];

const packetOf = ({ step }: Taken): Packet<Tagged> | undefined => (step as ActionStep<Tagged>).packet;

const runtimeName = (source: string, message: Tagged | undefined, execution: ShownExecution): string | undefined =>
  message && source === versionSource ? execution.runtimeInputName?.(message) : undefined;

/** One action: its name, its packet, and its effects. */
const actionLines = (
  taken: Taken,
  prefix: string,
  execution: ShownExecution,
  changesMax: number,
): readonly string[] => {
  const { host, step, before, after, sends } = taken;
  const nameOf = (node: string): string => (node === host ? 'itself' : node);
  const packet = packetOf(taken);
  const input = packet && runtimeName(packet.source, packet.message, execution);
  return [
    `${prefix}: ${input === undefined ? step.tag : 'runtime input'}`,
    ...(packet ? [`receives ${input ?? brief(packet.message)} from ${nameOf(packet.source)}`] : []),
    ...stateChanges(before, after, changesMax),
    ...clipped(
      sendLines(sends.map(({ target, message }) => ({ target: nameOf(target), message: brief(message) }))),
      'packets',
    ),
  ];
};

/** A host may take many actions in one step. Each gets its own lines, unless the host's judge refused the step. */
const stepLines = (
  number: number,
  step: ShownExecutedStep,
  execution: ShownExecution,
  changesMax = linesPerPartMax,
): readonly string[] => {
  const { node, timeMs, receives, life } = step.scheduled;
  const [first, ...others] = step.transitions;
  if (first === undefined || (receives.length > 0 && !step.transitions.some(packetOf)))
    return numbered(number, wholeStepLines(step, execution, changesMax));
  const lines = actionLines(first, `${node} at ${timeMs} ms`, execution, changesMax);
  return [
    ...numbered(number, life === undefined ? lines : lines.toSpliced(1, 0, restartLine)),
    ...(others.length > actionsMax ? [`     (${others.length - actionsMax} more actions)`] : []),
    ...others
      .slice(-actionsMax)
      .flatMap((taken) =>
        actionLines(taken, 'then', execution, changesMax).map((line, i) => ' '.repeat(i === 0 ? 5 : 7) + line),
      ),
  ];
};

const wholeStepLines = (step: ShownExecutedStep, execution: ShownExecution, changesMax: number): readonly string[] => {
  const { decode } = execution;
  const { scheduled, before, after, watched, transitions, refused } = step;
  const message = (bytes: Uint8Array): string => {
    const decoded = decode(bytes);
    return decoded === undefined ? `${bytes.length} invalid bytes` : brief(decoded);
  };
  const receives = scheduled.receives.map(
    ({ source, bytes }) => `receives ${runtimeName(source, decode(bytes), execution) ?? message(bytes)} from ${source}`,
  );
  if (before === undefined) return receives.map((line) => `${scheduled.node} ${line}`);
  const sends = sendLines(
    (watched?.events ?? []).flatMap((event) =>
      event.tag === 'send' || event.tag === 'self'
        ? [{ message: message(event.bytes), target: event.tag === 'send' ? event.target : 'itself' }]
        : [],
    ),
  );
  // A refused step leaves the state as it was, but the reader needs the state that broke the rule.
  const [was, is] = refused ? [transitions[0]?.before, transitions.at(-1)?.after] : [before, after];
  const actions = actionsOf(step).join(', ');
  return [
    `${scheduled.node} at ${scheduled.timeMs} ms${actions === '' ? '' : `: ${actions}`}`,
    ...(scheduled.life === undefined ? [] : [restartLine]),
    ...clipped(receives, 'packets'),
    ...stateChanges(was, is, changesMax),
    ...clipped(sends, 'packets'),
    ...(watched?.threw === true ? ['throws'] : []),
  ];
};

/** The first line after its number, and the others indented below it. */
export const numbered = (number: number, lines: readonly string[]): readonly string[] =>
  lines.map((line, i) => (i === 0 ? `${String(number).padStart(3)}. ${line}` : `       ${line}`));

type ListedStep = Pick<TrailStep<SystemTypes>, 'number' | 'step'> & Partial<TrailStep<SystemTypes>>;

const lostLines = (lost: readonly Packet<Tagged>[]): readonly string[] => {
  const packets = new Set(lost.map(({ message, target }) => `${message.tag} to ${target}`));
  return packets.size === 0 ? [] : [`       (lost: ${[...packets].join(', ')})`];
};

/** A heading, and the steps with their full addresses. `recordedSteps` is their number before shrinking. */
export const executionLines = (execution: ShownExecution, recordedSteps = 0): readonly string[] => {
  const { steps, window } = execution;
  if (steps.length === 0) return [];
  const isStall = window?.lastChanges !== undefined;
  const shown = steps.slice(-stepsMax[window === undefined ? 'schedule' : isStall ? 'stall' : 'wholeRun']);
  const total = steps.length + (window?.leftOut ?? 0);
  const skipped = total - shown.length;
  const part = skipped === 0 ? '' : `the last ${shown.length} of `;
  const origin = recordedSteps > total ? `, shrunk from ${recordedSteps}` : '';
  const ofRequest: readonly ListedStep[] = window?.request?.steps ?? [];
  const changes = (window?.lastChanges ?? []).filter(({ number }) => number <= skipped);
  const last = shown.map((step, i) => ({ number: skipped + i + 1, step }));
  const isIdle = ofRequest.length > 0 && shown.every(({ transitions }) => transitions.length === 0);
  // No step shows a loss, although the cause of a stall is often a packet that was in flight at the heal.
  const healedAfter = execution.found?.check === 'LIVE' ? (window?.healedAfter ?? Infinity) : Infinity;
  const firstHealed = [...ofRequest, ...changes, ...last].find(({ number }) => number > healedAfter);
  const linesMaxOf = (one: ListedStep): number =>
    stallStepLinesMax[ofRequest.length > 0 && !ofRequest.includes(one) ? 'besideRequest' : 'cause'];
  const linesOf = (one: ListedStep): readonly string[] => [
    ...(one === firstHealed ? [`     (the faults heal after step ${healedAfter}; earlier packets may be lost)`] : []),
    ...(isStall ? stallStepLines(one, execution, linesMaxOf(one)) : stepLines(one.number, one.step, execution)),
    ...lostLines(one.number <= healedAfter ? (one.lost ?? []) : []),
  ];
  const section = (heading: string, listed: readonly ListedStep[]): readonly string[] =>
    listed.length === 0 ? [] : [heading, ...listed.flatMap(linesOf)];
  return [
    ...section(`the last steps that concerned the request of ${window?.request?.client}:`, ofRequest),
    ...section('the last requests and state changes before the trace, apart from timers:', changes),
    ...section(`trace (${part}${total} ${total === 1 ? 'step' : 'steps'}${origin}):`, isIdle ? [] : last),
  ];
};
