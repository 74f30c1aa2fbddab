/** Shows a node the history of its service, so that it can confirm results (README.md, "Confirmed results"). */
import { confirmedVersion } from '../../refinement/service-control.js';
import type {
  Executed,
  Guarded,
  ResultAccess,
  TrailView,
  VerdictInputs,
  Voter,
} from '../../refinement/service-results.js';
import { choice, type ParameterTable, rolledOut } from '../../spec/constants.js';
import { type HistoryAt, verdictVersion } from '../../spec/result-history.js';
import { historyCommand } from '../service/history.js';
import type { AnyApplication } from '../shared/application.js';
import { type Membership, type ServiceMessage, serviceCodec, versionOf } from '../shared/messages.js';
import { emptyTrail, historiesIn, type Trail } from '../shared/trail.js';
import { rollbackIn, rollbackRequest } from '../shared/verdicts.js';
import type { EngineTypes, ServiceTypes } from './types.js';

/** How an engine differs from the library's own state transfer and membership. */
export interface EngineResults<T extends EngineTypes> {
  /** Classifies the engine's own messages that fetch a state, or that can make their sender a voter or a writer. */
  readonly guarded?: (message: T['message']) => Guarded | undefined;
  /** For an engine whose configurations take effect before they are executed. */
  readonly voters?: {
    readonly inState: (state: T['state']) => readonly Voter[];
    readonly inHost: (host: T['host']) => readonly Voter[];
  };
}

/** An engine's parameters, with `confirmResults` added. An engine without that parameter confirms no results. */
export const withConfirmResults = (table: ParameterTable): ParameterTable => {
  const meaning =
    'whether replies wait until a majority has computed the same results; applies to raft(api), raft(machine) and primaryBackup, and to an engine only before its switch to protocol version 10';
  return { ...table, confirmResults: rolledOut(choice(['false', 'true'], meaning, 'true')) };
};

/** The fields of a host that this file reads. They are repeated, because it must not import host code. */
interface HostReplica {
  readonly executor?: {
    readonly application: AnyApplication;
    readonly app: unknown;
    readonly opsComplete: number;
    readonly decided: unknown;
    readonly trail?: Trail | undefined;
    readonly sessions: { readonly uses: number; readonly nextId: number };
    readonly members: { readonly life: number; readonly current: Membership };
    takeHistories(): readonly HistoryAt[];
  };
}

/** A message is a short MessagePack array that starts with its kind, which is therefore its second byte. */
const kindOf = (message: ServiceMessage): number | undefined => serviceCodec.encode(message)[1];
const replyKind = kindOf({ tag: 'reply', session: 0, seqno: 0, time: 0, value: new Uint8Array() });
const answerKind = kindOf({ tag: 'answer', reader: 0, number: 0, value: null });

const result: Guarded = { asks: 'result' };

const guardedInLibrary = (message: ServiceMessage): Guarded | undefined => {
  switch (message.tag) {
    case 'request':
    case 'read':
      return result;
    case 'stateRequest':
      return { asks: 'state', position: message.opn };
    case 'join':
      return { asks: 'vote', life: message.life };
    case 'change':
      return { asks: 'change', removes: message.remove };
    case 'upgrade': {
      const rollback = rollbackIn(message);
      return rollback && { asks: 'failure', position: rollback.position };
    }
    default:
      return undefined;
  }
};

const viewOf = (application: AnyApplication, membership: Membership, trail = emptyTrail): TrailView | undefined => {
  if (versionOf(membership) < verdictVersion) return undefined;
  const { decided, failedAt, rolledBackAt, abstentions, stages } = trail;
  const histories = (): readonly HistoryAt[] => historiesIn(trail, application);
  return { decided, failedAt, rolledBackAt, abstentions, start: stages[0]?.position, histories };
};

const verdicts: VerdictInputs<ServiceMessage> = {
  release: (position) => ({ tag: 'upgrade', version: verdictVersion, verdict: 'release', position, values: [] }),
  abstain: (position) => ({ tag: 'upgrade', version: verdictVersion, verdict: 'abstain', position, values: [] }),
  rollBack: rollbackRequest,
};

type Access = ResultAccess<ServiceTypes['state'], ServiceTypes['message']>;

export const resultAccess = (table: ParameterTable, { guarded, voters }: EngineResults<ServiceTypes> = {}): Access => ({
  settings: (constants) => {
    const { app, parameters } = constants as ServiceTypes['constants'];
    const { confirmResults = table.confirmResults?.[0] } = parameters as { readonly confirmResults?: number };
    const since = app.historySince ?? confirmedVersion;
    return app.historyOf && { isWanted: confirmResults === 1, since, heldBytesMax: parameters.heldBytesMax };
  },
  inState: (state): Executed => {
    const { opsComplete, machine, decided, trail } = state.executor;
    return {
      position: opsComplete,
      history: state.constants.configuration.app.historyOf?.(machine.app),
      logsEffects: state.constants.configuration.app.effects?.areLogged(machine.app),
      life: state.life,
      membership: machine.membership,
      voters: voters?.inState(state) ?? machine.membership.members,
      hasDecided: decided !== null,
      isNew: machine.sessions.uses === machine.sessions.nextSession,
      trail: viewOf(state.constants.configuration.app, machine.membership, trail),
    };
  },
  inHost: (host) => {
    const { executor } = host as HostReplica;
    if (executor === undefined) return undefined;
    const { members, sessions } = executor;
    const now: Executed = {
      position: executor.opsComplete,
      history: executor.application.historyOf?.(executor.app),
      logsEffects: executor.application.effects?.areLogged(executor.app),
      life: members.life,
      membership: members.current,
      voters: voters?.inHost(host as ServiceTypes['host']) ?? members.current.members,
      hasDecided: executor.decided !== undefined,
      isNew: sessions.uses === sessions.nextId,
      trail: viewOf(executor.application, members.current, executor.trail),
    };
    return { now, batches: executor.takeHistories() };
  },
  resultIn: (bytes) => {
    if (bytes[1] === replyKind) return 'reply';
    return bytes[1] === answerKind ? 'answer' : undefined;
  },
  guarded: (message) => guardedInLibrary(message) ?? guarded?.(message),
  input: (isOn) => ({ tag: 'upgrade', version: confirmedVersion, ...historyCommand(isOn) }),
  verdicts,
  administrators: (constants) => (constants as ServiceTypes['constants']).administrators ?? [],
});
