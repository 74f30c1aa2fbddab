/** A user's service under the protocol versions before effects, in which every replica executes its requests. */

import { unstoredBuild } from '../../operations/builds/deployment.js';
import { type ConfiguredBuild, definitionAt, missingCode, ServiceCode } from '../../operations/builds/service-code.js';
import { asOneRequest } from '../../platform/signals.js';
import { stackSlots } from '../../protocol/purity/call-stack.js';
import { joinPiece, pieceOf, wholeOrPieceOf } from '../../protocol/values/pieces.js';
import { buildsVersion } from '../../refinement/service-control.js';
import type { UserMachine } from '../../refinement/user-code.js';
import { equalValues } from '../../refinement/values/index.js';
import { type AnyService, isService } from '../../services/api.js';
import { type Definition, definitionOf, isTimed } from '../../services/definition.js';
import { failureJsonStart } from '../../services/language.js';
import { bytesOf } from '../../services/machine.js';
import { equalBytes } from '../../spec/bytes.js';
import { E } from '../../spec/prelude.js';
import { timersMistake } from '../effects/logged-code.js';
import type { NamesRequests } from '../key-limits.js';
import type { AnyApplication, Expiry, QuotaAccess } from '../shared/application.js';
import { heldToContractWith } from '../shared/contract.js';
import { joined, parted, wireMax } from '../shared/requests.js';
import { applyingAlone, checkedTick } from './checked-calls.js';
import { executeCommand, withCommandFailed } from './commands.js';
import { containmentOf, unlessToolAborts } from './containment.js';
import { applyOperation, withEntry } from './execution.js';
import { recorded, settingIn, withHistory } from './history.js';
import { admitsTick } from './rehearsal.js';
import { requestNames } from './request-names.js';
import { codeIn, isManaged, type ManagedState, managed, upgraded } from './state.js';
import { firstTimer } from './timers.js';
import { type TracksReads, watchedReads } from './watched-reads.js';

const nextDueMs = (app: unknown): number =>
  isManaged(app) ? (firstTimer(app.timers)?.dueMs ?? Infinity) + 1 : Infinity;

const timersOf = (code: ServiceCode): Expiry<unknown> => {
  // Measured now, because the first timer may fire at any depth.
  stackSlots();
  const fire = checkedTick(code);
  return {
    isPending: (app) => isManaged(app) && app.timers.queue.size > 0,
    hasBacklog: (app, nowMs) => nextDueMs(app) <= nowMs,
    nextDueMs,
    admitsTick: (app, nowMs) => nextDueMs(app) > nowMs || admitsTick(code, app as ManagedState, nowMs),
    sweep: (app, nowMs) => {
      if (!isManaged(app) || nextDueMs(app) > nowMs) return app;
      return unlessToolAborts(code, app, 'timer', () => code.repairing(app, () => fire(app, nowMs))) ?? app;
    },
  };
};

const quota: QuotaAccess<unknown> = {
  isSupported: isManaged,
  of: (app) =>
    isManaged(app) && app.limitBytes !== null ? { limitBytes: app.limitBytes, usedBytes: app.usedBytes } : undefined,
  set: (app, limitBytes) => (isManaged(app) ? { ...app, limitBytes } : app),
};

/** Serializes a state as the first protocol versions do. Their WALs hold those pieces, and must still replay. */
export const compatiblePiece = wholeOrPieceOf(wireMax.pieceBytes);

/** The service that `application` runs, if it is one. */
export const serviceOf = (application: AnyApplication): Definition | undefined => {
  const { api } = application as { readonly api?: unknown };
  return application.containment !== undefined && isService(api) ? definitionOf(api) : undefined;
};

const failureStart = bytesOf(failureJsonStart);

/** An exception's text has the names of variables and V8's wording, which may differ between equal replicas. */
const comparedReply = (reply: Uint8Array, protocolVersion: number): Uint8Array => {
  const isFailure = (part: Uint8Array): boolean => equalBytes(part.subarray(0, failureStart.length), failureStart);
  const parts = protocolVersion >= buildsVersion ? parted(reply) : [];
  return parts.some(isFailure) ? joined(parts.map((part) => (isFailure(part) ? failureStart : part))) : reply;
};

/** A backup holds no code, so a restored state names no build, and the new cluster starts with its configured one. */
const restored = (code: ServiceCode, app: unknown): E.Either<string, unknown> => {
  const service = (): Definition => code.definitionFor(code.activeIn(app), code.configured);
  if (code.configured.missing !== undefined) return E.left(`${code.configured.missing} does not exist`);
  const missing = code.hasRetired ? missingCode(service) : undefined;
  if (missing !== undefined) return E.left(missing);
  if (!isManaged(app) || app.build === undefined) return E.right(app);
  const { build: _build, switches: _switches, ...rest } = app;
  const mistake = code.deployment.isLenient ? undefined : (missingCode(service) ?? timersMistake(service(), app));
  return mistake === undefined ? E.right(rest) : E.left(mistake);
};

const problemIn = (code: ServiceCode, app: unknown): string | undefined => {
  const active = code.activeIn(app);
  // A joining node starts from the initial state, or from a restored cluster's backup. It needs no code for either.
  if (code.hasRetired && equalValues(app, code.initial)) return undefined;
  return missingCode(() => [code.definitionFor(active, code.configured), code.definitionFor(active)]);
};

type Hook = 'version' | 'expiry' | 'quota' | 'command' | 'upgraded' | 'historyOf' | 'restoredService';

export type ReexecutedService = AnyApplication &
  Required<Pick<AnyApplication, Hook>> &
  Required<Pick<UserMachine, 'api' | 'activeVersion'>> &
  TracksReads &
  NamesRequests & {
    serviceCode(): ServiceCode;
    /** Why a node with this state must not start with its code, if it must not. */
    problemIn(app: unknown): string | undefined;
  };

/**
 * Wraps a service as an application. It always starts from the initial state of the service's oldest version, because
 * nodes with old and new code execute the same log and must reach the same state.
 */
export const reexecutedService = (
  api: AnyService,
  configured: ConfiguredBuild = { id: unstoredBuild, latest: definitionOf(api), isSloppy: false },
): ReexecutedService => {
  const code = new ServiceCode(configured, (app) => (isManaged(app) ? codeIn(app) : undefined));
  const activeVersion = (app: unknown): number => code.activeIn(app).version;
  const checked = heldToContractWith<unknown>(withEntry, {
    name: api.name,
    initial: code.initial,
    apply: (app, operation, nowMs) => applyOperation(code, app, operation, nowMs),
    piece: (app, after, bytesMax) => (isManaged(app) ? pieceOf : compatiblePiece)(app, after, bytesMax),
    join: (app, bytes) => {
      const received = joinPiece(app, bytes);
      if (E.isLeft(received) || !isManaged(received.right)) return received;
      const active = codeIn(received.right);
      if (code.old?.isOutdated(active) === true) return E.left('the state needs a build that is no longer active');
      // This throws if the node lacks the received state's code. The node then stops before it installs that state.
      definitionAt(code.buildFor(active).latest, active.version);
      return received;
    },
  });
  const apply = applyingAlone(code, checked.apply);
  const containment = containmentOf(code);
  return {
    ...checked,
    // A node learns both from its data directory, after it has loaded the application.
    get version() {
      return code.firstVersion;
    },
    get initial() {
      return code.initial;
    },
    apply: (app, operation, nowMs) =>
      unlessToolAborts(code, app, operation, () =>
        asOneRequest(() => code.repairing(app, () => apply(app, operation, nowMs))),
      ) ?? containment.skipped(app, operation),
    api,
    serviceCode: () => code,
    ...watchedReads(code),
    ...requestNames(code),
    problemIn: (app) => problemIn(code, app),
    activeVersion,
    takesTime: isTimed(configured.latest),
    expiry: timersOf(code),
    quota,
    comparedReply,
    containment,
    restoredService: (app) => restored(code, isManaged(app) ? withHistory(app, false) : app),
    upgraded: (app, protocolVersion) => upgraded(app, code.firstVersion, protocolVersion),
    historyOf: (app) => (isManaged(app) ? app.history : undefined),
    command: (app, command, nowMs) => {
      const before = managed(app, code.firstVersion);
      const isOn = settingIn(command);
      if (isOn !== undefined) return withHistory(before, isOn);
      const after = unlessToolAborts(code, before, 'migration', () => executeCommand(code, before, command, nowMs));
      return recorded(before, after ?? withCommandFailed(before, command), `the command ${command.command}`);
    },
  };
};
