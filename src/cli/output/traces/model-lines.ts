/** A model checker's trace as text: the initial state, then each action and what it changed. */
import type { ActionValue, FoundViolation, ShownStep, StateModel } from '../../../checks/explorer/index.js';
import { E } from '../../../spec/prelude.js';
import { numbered } from './execution-lines.js';
import { brief, stateChanges } from './state-changes.js';

/** The part of a model that turns its states into readable values. */
export type Showing = Pick<StateModel<never, ActionValue>, 'show'>;

interface HostAction {
  readonly host?: unknown;
  readonly step?: { readonly packet?: { readonly source: string; readonly message: unknown } };
}

/** The steps of a cluster look as they do in a simulated trace. */
const actionLines = ({ action = '', taken }: ShownStep): readonly string[] => {
  const { host, step } = (taken ?? {}) as HostAction;
  if (typeof host !== 'string' || typeof step !== 'object' || step === null) return [action];
  const { packet, ...rest } = step;
  return [`${host}: ${brief(rest)}`, ...(packet ? [`receives ${brief(packet.message)} from ${packet.source}`] : [])];
};

const changeLines = (before: ShownStep, after: ShownStep, model: Showing | undefined): readonly string[] => {
  if (model === undefined) return [after.state];
  const { show = (state: never): unknown => state } = model;
  const lines = E.tryCatch(() => stateChanges(show(before.value as never), show(after.value as never)), String);
  // If `show` throws, the text of the state says so.
  return E.isLeft(lines) ? [after.state] : lines.right.map((line) => line.replace(/^hosts\.(?=\d+\.)/, ''));
};

/** The steps with their full addresses. Without the model, each step has its whole state. */
export const modelLines = (
  { trace, loopFrom }: Pick<FoundViolation, 'trace' | 'loopFrom'>,
  model: Showing | undefined,
): readonly string[] =>
  trace.flatMap((step, i) => {
    const before = trace[i - 1];
    return numbered(i, [
      ...(before ? [...actionLines(step), ...changeLines(before, step, model)] : [`initial state: ${step.state}`]),
      ...(i === loopFrom && i < trace.length - 1 ? ['<- repeats forever from here'] : []),
    ]);
  });
