/** Keeps a replica's trail, and rolls back to its confirmed state (README.md, "Failed positions"). */
import { type Action, actionsOf } from '../../protocol/actions.js';
import type { Successor } from '../../protocol/protocol.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { verdictVersion } from '../../spec/result-history.js';
import { versionSource } from '../../spec/version-source.js';
import { type AdmittedMessage, applicationTime, type Batch, parted, versionOf } from '../shared/messages.js';
import { rolledBack, type UndoneRequest } from '../shared/rollback.js';
import { emptyTrail, extendedTrail, informedTrail, type Trail, withoutStages } from '../shared/trail.js';
import { isVerdictInput, placeOf, rollbackIn } from '../shared/verdicts.js';
import { batchIn, type Machine, type Ran } from './machine.js';
import { doneOf, type Sessions, slotOf } from './sessions.js';
import type { Executor, ServiceReplica } from './state.js';

const withUndone = (s: Sessions, { session, seqno, high, failure }: UndoneRequest, window: number): Sessions => {
  const live = s.live.get(session);
  if (live === undefined) return s;
  const record = doneOf(s, session, seqno, window);
  const sessions = failure === undefined ? { ...s, live: s.live.set(session, { ...live, high }) } : s;
  if (record === undefined) return sessions;
  const key = slotOf(session, seqno, window);
  const done = failure === undefined ? s.done.delete(key) : s.done.set(key, { ...record, reply: failure });
  return { ...sessions, done, replyBytes: s.replyBytes + (failure?.length ?? 0) - (record.reply?.length ?? 0) };
};

/** The machine and the trail after the batch `bytes`. `skipped` is set if the batch began with verdicts. */
export const concluded = (
  { constants: { configuration }, executor }: ServiceReplica,
  bytes: Uint8Array,
  { requests }: Batch,
  { machine, executed = [] }: Ran,
  skipped: readonly number[] | undefined,
): { readonly machine: Machine; readonly trail: Trail | undefined } => {
  const history = skipped && configuration.app.historyOf?.(machine.app);
  if (skipped === undefined || history === undefined)
    return { machine, trail: executor.trail && withoutStages(executor.trail) };
  if (executed.length === 0 && !requests.some(({ tag }) => tag === 'tick' || tag === 'upgrade'))
    return { machine, trail: executor.trail };
  const timeMs = applicationTime(machine);
  const entry = { batch: bytes, timeMs, pausedMs: machine.time - timeMs, executed, skipped, history };
  const trail = extendedTrail(executor.trail ?? emptyTrail, executor.opsComplete, executor.machine.app, entry);
  const rollback = requests.map(rollbackIn).find((one) => one?.opn === executor.opsComplete);
  if (rollback === undefined) return { machine, trail };
  const back = rolledBack(configuration.app, trail, rollback, versionOf(machine.membership));
  const { sessionWindow } = configuration.parameters;
  const sessions = back.undone.reduce((s, request) => withUndone(s, request, sessionWindow), machine.sessions);
  return { machine: { ...machine, app: back.app, sessions }, trail: back.trail };
};

/** The executor after a `release` or an `abstain`; `undefined` for any other message. */
export const informed = ({ executor }: ServiceReplica, source: EndPoint, m: AdmittedMessage): Executor | undefined => {
  if (m.tag !== 'upgrade' || !isVerdictInput(m)) return undefined;
  if (source !== versionSource || versionOf(executor.machine.membership) < verdictVersion) return executor;
  return {
    ...executor,
    trail: informedTrail(executor.trail ?? emptyTrail, m, executor.opsComplete, executor.machine.app),
  };
};

type Skipped = readonly number[] | undefined;

/** The places of the next batch that have ended an earlier process. A replica without host code skips them. */
const fatalPlaces = ({ constants, executor: { decided, opsComplete, machine } }: ServiceReplica): Skipped => {
  const limits = constants.configuration.app.containment?.limits(machine.app);
  if (limits === undefined || decided === null) return undefined;
  const places = batchIn(decided.batch)
    .requests.flatMap((r, item) => (r.tag === 'execute' ? parted(r.value) : [r]).map((_, i) => placeOf(item, i)))
    .filter((place) => limits.hasEndedProcess(opsComplete + 1, place));
  return places.length > 0 ? places : undefined;
};

/** An engine's action `execute`. Its witness, if it has one, lists the places that the replica skips. */
export const executing = <S extends ServiceReplica, M extends { readonly tag: string }>(
  act: (s: S, skipped: Skipped) => Successor<S, M> | undefined,
): Action<S, M, Skipped> => ({
  ...actionsOf<S, M>()
    .choosing<Skipped>((s) => [fatalPlaces(s)])
    .when((s, skipped) => (skipped === undefined || Array.isArray(skipped) ? act(s, skipped) : undefined)),
  isWitnessOptional: true,
});
