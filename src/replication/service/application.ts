/** A user's service as an engine's application, with versions, timers, a quota and state transfer in pieces. */
import { applyWords } from '../../protocol/purity/machine.js';
import { pureStep } from '../../protocol/purity/pure.js';
import { joinPiece, pieceOf, wholeOrPieceOf } from '../../protocol/values/pieces.js';
import type { UserMachine } from '../../refinement/user-code.js';
import { E } from '../../spec/prelude.js';
import { type AnyService, isService } from '../../system/service/api.js';
import { type Definition, definitionOf, isTimed, versionsOf } from '../../system/service/definition.js';
import type { AnyApplication, Expiry, QuotaAccess } from '../shared/application.js';
import { heldToContract } from '../shared/contract.js';
import { managedVersion, wireMax } from '../shared/requests.js';
import { executeCommand } from './commands.js';
import { activeDefinition, applyOperation, fireTimers } from './execution.js';
import { isManaged, type ManagedState, managed } from './state.js';
import { firstTimer } from './timers.js';

const nextDueMs = (app: unknown): number =>
  isManaged(app) ? (firstTimer(app.timers)?.dueMs ?? Infinity) + 1 : Infinity;

const timersOf = (latest: Definition): Expiry<unknown> => {
  const fire = pureStep(applyWords("a timer's request"), (app: ManagedState, nowMs: number) => ({
    state: fireTimers(latest, app, nowMs),
  }));
  return {
    isPending: (app) => isManaged(app) && app.timers.queue.size > 0,
    hasBacklog: (app, nowMs) => nextDueMs(app) <= nowMs,
    nextDueMs,
    sweep: (app, nowMs) => (isManaged(app) && nextDueMs(app) <= nowMs ? fire(app, nowMs).state : app),
  };
};

const quota: QuotaAccess<unknown> = {
  isSupported: isManaged,
  of: (app) =>
    isManaged(app) && app.limitBytes !== null ? { limitBytes: app.limitBytes, usedBytes: app.usedBytes } : undefined,
  set: (app, limitBytes) => (isManaged(app) ? { ...app, limitBytes } : app),
};

/** Serializes a state in the form that a replica of an earlier release can receive. */
export const compatiblePiece = wholeOrPieceOf(wireMax.pieceBytes);

/** The service that `application` runs, if it is one. */
export const serviceOf = (application: AnyApplication): Definition | undefined => {
  const { api } = application as { readonly api?: unknown };
  return application.command !== undefined && isService(api) ? definitionOf(api) : undefined;
};

/**
 * Wraps a service as an application. It always starts from the initial state of the service's oldest version, because
 * nodes with old and new code execute the same log and must reach the same state.
 */
export const serviceApplication = (api: AnyService): AnyApplication & Pick<UserMachine, 'api' | 'activeVersion'> => {
  const latest = definitionOf(api);
  const [{ name, version, init }] = versionsOf(latest);
  const activeVersion = (app: unknown): number => (isManaged(app) ? app.version : version);
  return {
    ...heldToContract<unknown>({
      name,
      version,
      initial: init,
      apply: (app, operation, nowMs) => applyOperation(latest, app, operation, nowMs),
      piece: (app, after, bytesMax) => (isManaged(app) ? pieceOf : compatiblePiece)(app, after, bytesMax),
      join: (app, bytes) => {
        const joined = joinPiece(app, bytes);
        // `activeDefinition` throws if this code lacks the received state's service version. The node then stops before
        // it installs that state.
        if (E.isRight(joined)) activeDefinition(latest, joined.right);
        return joined;
      },
    }),
    api,
    activeVersion,
    takesTime: isTimed(latest),
    expiry: timersOf(latest),
    quota,
    upgraded: (app, protocolVersion) => (protocolVersion >= managedVersion ? managed(app, version) : app),
    command: (app, command, nowMs) => executeCommand(latest, managed(app, version), command, nowMs),
    healthFigures: (app) => ({
      service_version: [activeVersion(app), 'The active version of the service'],
      service_timers: [isManaged(app) ? app.timers.queue.size : 0, 'Pending timers of the service'],
    }),
  };
};
