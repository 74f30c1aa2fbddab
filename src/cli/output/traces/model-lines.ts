/** A model checker's trace as text: the initial state, then each action and what it changed. */
import type { ActionValue, FoundViolation, ShownStep, StateModel } from '../../../checks/explorer/index.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';
import { numbered, sendLines } from './execution-lines.js';
import { brief, stateChanges, without } from './state-changes.js';

/** The part of a model that turns its states into readable values. */
export type Showing = Pick<StateModel<never, ActionValue>, 'show'>;

/** A protocol model's state, as its `show` returns it. */
interface ShownCluster {
  readonly hosts: Readonly<Record<string, unknown>>;
  readonly sent?: readonly Packet<unknown>[];
  readonly inFlight?: readonly Packet<unknown>[];
}

interface HostAction {
  readonly host: string;
  readonly step: { readonly packet?: Packet<unknown>; readonly timeMs?: number };
}

const isCluster = (shown: unknown): shown is ShownCluster => {
  const { hosts, sent, inFlight } = (shown ?? {}) as Partial<ShownCluster>;
  return typeof hosts === 'object' && Array.isArray(sent ?? inFlight);
};

const isHostAction = (action: unknown): action is HostAction => {
  const { host, step } = (action ?? {}) as Partial<HostAction>;
  return typeof host === 'string' && typeof step === 'object';
};

/** The steps of a cluster look as they do in a simulated trace. A model's clock stands still. */
const hostLines = ({ host, step }: HostAction, before: ShownCluster, after: ShownCluster): readonly string[] => {
  const { packet, timeMs: _, ...choices } = step;
  const sends = without(after.sent ?? after.inFlight ?? [], before.sent ?? before.inFlight ?? [])
    .filter(({ source }) => source === host)
    .map(({ message, target }) => ({ message: brief(message), target }));
  const name = brief(choices);
  return [
    `${host}: ${name}`,
    ...(packet ? [`${name === 'lose' ? 'loses' : 'receives'} ${brief(packet.message)} from ${packet.source}`] : []),
    ...stateChanges(before.hosts[host], after.hosts[host]),
    ...sendLines(sends),
  ];
};

const wholeState = ({ action = 'initial state', state }: ShownStep): readonly string[] => [action, state];

const stepLines = (previous: ShownStep | undefined, step: ShownStep, { show }: Showing): readonly string[] => {
  const shown = ({ value }: ShownStep): unknown => (show === undefined ? value : show(value as never));
  const after = shown(step);
  if (previous === undefined)
    return isCluster(after)
      ? ['initial state', ...Object.entries(after.hosts).map(([host, state]) => `${host} = ${brief(state)}`)]
      : wholeState(step);
  const before = shown(previous);
  if (isHostAction(step.taken) && isCluster(before) && isCluster(after)) return hostLines(step.taken, before, after);
  return [step.action ?? '', ...stateChanges(before, after)];
};

/** The steps with their full addresses. Without the model, each step has its whole state. */
export const modelLines = (
  { trace, loopFrom }: Pick<FoundViolation, 'trace' | 'loopFrom'>,
  model: Showing | undefined,
): readonly string[] =>
  trace.flatMap((step, i) => {
    // If `show` throws, the text of the state says so.
    const lines = model && E.tryCatch(() => stepLines(trace[i - 1], step, model), String);
    return numbered(i, [
      ...(lines && E.isRight(lines) ? lines.right : wholeState(step)),
      ...(i === loopFrom && i < trace.length - 1 ? ['<- repeats forever from here'] : []),
    ]);
  });
