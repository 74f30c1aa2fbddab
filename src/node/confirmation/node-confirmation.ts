/** Connects the confirmation of a service's results to the node that runs it. */
import type { StepRecord } from '../../host/step/step-io.js';
import type { Executed, ResultAccess } from '../../refinement/service-results.js';
import type { HostTypes } from '../../refinement/system-types.js';
import type { HistoryAt } from '../../spec/result-history.js';
import type { Environment } from '../environment.js';
import type { NodeJudge } from '../node-judge.js';
import { Confirmation, type ConfirmationParts } from './confirmation.js';

type OfNode = 'birth' | 'contacts' | 'leads' | 'afterSync' | 'transport' | 'offer' | 'deliver' | 'onOutvoted';

interface NodeConfirmationParts<T extends HostTypes> extends Pick<ConfirmationParts<T['message']>, OfNode> {
  readonly access: ResultAccess<T['state'], T['message']> | undefined;
  readonly judge: NodeJudge<T>;
  readonly environment: Environment<T>;
  /** The highest protocol version that the node proposes. */
  readonly reachableVersion: number;
}

export interface NodeConfirmation<T extends HostTypes> {
  readonly confirmation: Confirmation<T['message']>;
  /** Call it for each accepted step, before its packets are sent. */
  readonly stepped: (record: StepRecord<T['action']>) => void;
}

/** Call it before the first step. `undefined` unless the node replicates a user's code with an engine or with Raft. */
export const startConfirmation = <T extends HostTypes>(
  given: NodeConfirmationParts<T>,
): NodeConfirmation<T> | undefined => {
  const { access, judge, environment, reachableVersion } = given;
  const { transport, timers, askPeriodMs, draw } = environment;
  const settings = access?.settings(judge.constants);
  if (access === undefined || settings === undefined) return undefined;
  const ofUnderstudy = (): { readonly now: Executed; readonly batches: readonly HistoryAt[] } => ({
    now: access.inState(judge.state as T['state']),
    batches: judge.taken.flatMap((transition) => {
      const before = access.inState(transition.before);
      const after = access.inState(transition.after);
      return before.hasDecided && after.position === before.position + 1 ? [after] : [];
    }),
  });
  const read = (): ReturnType<typeof ofUnderstudy> =>
    (judge.hostActs ? access.inHost(judge.host) : undefined) ?? ofUnderstudy();
  const parts: ConfirmationParts<T['message']> = {
    ...given,
    access,
    me: transport.me,
    isWanted: settings.isWanted && reachableVersion >= settings.since,
    since: settings.since,
    heldBytesMax: settings.heldBytesMax,
    timers,
    periodMs: askPeriodMs,
    isAdministrator: (source) => access.administrators?.(judge.constants).includes(source) === true,
    draw,
    sendAside: (target, message) => transport.sendAside(target, message),
  };
  const confirmation = new Confirmation(parts, read().now);
  transport.inbox.filter((message, source) => confirmation.admits(message, source));
  // Packets that arrived while the node was entering its cluster have not passed the filter yet.
  if (parts.isWanted || confirmation.status.isOn) transport.inbox.filterQueued();
  return {
    confirmation,
    stepped: (record) => {
      const { now, batches } = read();
      confirmation.stepped(record, now, batches);
    },
  };
};
