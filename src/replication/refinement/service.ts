/**
 * Checks one replica's execution of a batch against the spec, which has its own instance of the application. If host
 * and protocol disagree, this shows whether the protocol or the application is at fault.
 */
import { requestBudgetBytes } from '../../key-value/budget.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { SentPackets } from '../../protocol/sent-packets.js';
import type { ServiceCheck } from '../../refinement/host/host-refinement.js';
import { underOtherClock } from '../../refinement/host/other-clock.js';
import type { Transition } from '../../refinement/host/transition.js';
import { equalValues } from '../../refinement/values/index.js';
import { type Check, holds, violated } from '../../spec/check.js';
import { E, O } from '../../spec/prelude.js';
import type { ServiceReplica } from '../protocol/state.js';
import type { AnyApplication } from '../shared/application.js';
import { budgetVersion, limitAfter, touchedChargesVersion } from '../shared/budgets.js';
import type { Configuration } from '../shared/configuration.js';
import {
  applicationTime,
  type Batch,
  batchCodec,
  type ExecuteRequest,
  isOfClient,
  type Message,
  type ServiceMessage,
  serviceCodec,
  versionOf,
} from '../shared/messages.js';
import {
  type Executed,
  operationsIn,
  type RsmSpec,
  type RsmStep,
  readName,
  requestName,
  rsmService,
  type SpecSession,
  timeOfApplication,
  timeSteps,
} from '../spec.js';
import type { ServiceTypes } from './types.js';

type Machine = ServiceReplica['executor']['machine'];

/** An execution that the spec allows, with the application's state and time before it. */
interface Execution {
  readonly request: Pick<ExecuteRequest, 'client' | 'value'> & Partial<ExecuteRequest>;
  readonly app: unknown;
  readonly time: number;
}

/** The spec's view of a session, restricted to the seqnos in the batch. */
const sessionIn = ({ sessions }: Machine, id: number, window: number, batch: Batch): SpecSession | undefined => {
  const live = sessions.live.get(id);
  if (live === undefined) return undefined;
  const done = batch.requests.flatMap((r): [number, Executed][] => {
    const entry =
      r.tag === 'execute' && r.session === id ? sessions.done.get(id * window + (r.seqno % window)) : undefined;
    if (entry === undefined) return [];
    const reply = entry.reply ?? new Uint8Array();
    return [[entry.seqno, { until: 0, value: new Uint8Array(), reply, gone: entry.reply === null }]];
  });
  return { ...live, done: PersistentMap.of(done) };
};

/** The spec's state before the batch, restricted to the sessions in the batch. */
const serviceBefore = (machine: Machine, init: RsmSpec, window: number, batch: Batch): RsmSpec => {
  const ids = new Set(batch.requests.flatMap((r) => (r.tag === 'open' || !isOfClient(r) ? [] : [r.session])));
  const sessions = [...ids].flatMap((id): [number, SpecSession][] => {
    const session = sessionIn(machine, id, window, batch);
    return session === undefined ? [] : [[id, session]];
  });
  const { time, app, membership } = machine;
  const { limits, pausedMs = 0 } = membership;
  const spent = versionOf(membership) >= budgetVersion && { spentBytes: 0 };
  const charges = versionOf(membership) >= touchedChargesVersion && ({ charges: 'touched' } as const);
  return { ...init, ...spent, ...charges, time, pausedMs, limits, app, sessions: PersistentMap.of(sessions) };
};

/** Runs the batch on the spec, skipping disabled steps. Returns the state, the executions and the replies. */
const served = (service: ReturnType<typeof rsmService>, before: RsmSpec, batch: Batch, version: number) => {
  const executions: Execution[] = [];
  const replies = new Map<string, Uint8Array>();
  let s = before;
  const next = (step: RsmStep): boolean => {
    const after = service.next(s, step);
    if (O.isSome(after)) s = after.value;
    return O.isSome(after);
  };
  for (const step of timeSteps(s.time, batch, version)) next(step);
  for (const r of batch.requests) {
    if (r.tag === 'upgrade' || r.tag === 'tick') next(r);
    if (r.tag === 'open' || !isOfClient(r)) continue;
    const token = s.sessions.get(r.session)?.token;
    if (token === undefined) continue;
    if (r.tag === 'close') next({ ...r, token });
    else if (r.floor <= r.seqno) {
      next({ tag: 'raise', client: r.client, session: r.session, token, floor: r.floor });
      const { app } = s;
      const time = timeOfApplication(s);
      const limitBytes = limitAfter(s.spentBytes ?? 0, budgetVersion);
      const allowance = limitBytes < requestBudgetBytes && { allowanceBytes: limitBytes };
      if (next({ ...r, token, ...allowance })) executions.push({ request: r, app, time });
      // Save the reply now: a later request in the batch may raise the floor and drop it.
      const entry = s.sessions.get(r.session)?.done.get(r.seqno);
      if (entry !== undefined) replies.set(requestName(r.session, r.seqno), entry.reply);
    }
  }
  return { after: s, executions, replies };
};

/** Reports the first request for which two instances of the application disagree. */
const applicationAtFault = (theirs: AnyApplication, ours: AnyApplication, executions: readonly Execution[]): Check => {
  for (const { request, app, time } of executions) {
    for (const operation of operationsIn(request.value)) {
      const first = underOtherClock(() => theirs.apply(app, operation, time));
      if (equalValues(first, ours.apply(app, operation, time))) continue;
      const { client, session = 'none: it reads', seqno = 'none' } = request;
      return violated(
        'APPLICATION_DIFFERS',
        'the reply of an application depends only on its state, the request and the log time',
        { application: ours.name, client, session, seqno },
      );
    }
  }
  return holds;
};

/** Checks reads that bypass the log: each answer must equal the spec's answer in the replica's state. */
const readService = (c: Configuration, { before, after, sends }: Transition<ServiceTypes>): Check => {
  const service = rsmService(c);
  const { app } = before.executor.machine;
  const time = applicationTime(before.executor.machine);
  // Only the reads that left the queue, which may hold thousands more.
  const { first, items } = before.reads.queue;
  const waiting = Array.from({ length: after.reads.queue.first - first }, (_, i) => items.get(first + i) ?? []).flat();
  const asked = new SentPackets<ServiceMessage>((m) => serviceCodec.encode(m));
  for (const { client: source, reader, number, value } of waiting)
    asked.add({ source, target: before.constants.me, message: { tag: 'read', reader, number, value } });
  const reads = PersistentMap.of(waiting.map((read): [string, number] => [readName(read.client, read), 0]));
  const state: RsmSpec = { ...service.init, app, time, apps: PersistentMap.of([[0, app]]), reads };
  const wrong = sends.find((packet) => E.isLeft(service.justifies(state, packet, asked)));
  if (wrong === undefined) return holds;
  const executions = waiting.map((request) => ({ request, app, time }));
  const fault = applicationAtFault(before.constants.configuration.app, c.app, executions);
  if (E.isLeft(fault)) return fault;
  return violated('NOT_AS_SPECIFIED', 'the protocol answers reads as the spec says', { client: wrong.target });
};

/** Checks a replica's executed batches and reads. `c` must be a copy that neither its host nor its judge uses. */
export const batchService = (c: Configuration): ServiceCheck<ServiceTypes> => {
  const service = rsmService(c);
  const { sessionWindow } = c.parameters;
  return (transition) => {
    const { before, step, after, sends } = transition;
    if (step.tag === 'answerReads') return readService(c, transition);
    const { decided, machine } = before.executor;
    const decoded = step.tag === 'execute' && decided !== null ? batchCodec.decode(decided.batch) : undefined;
    if (decoded === undefined || E.isLeft(decoded) || decoded.right.requests.length === 0) return undefined;
    const batch = decoded.right;
    // The spec has a deterministic application. The runs with deviating machines check skipped calls and rollbacks.
    const hasRolledBack = after.executor.trail?.rolledBackAt === before.executor.opsComplete + 1;
    if ('witness' in step || hasRolledBack) return undefined;
    // Checking an eviction needs all sessions, so it is left to the cluster-wide checks.
    const isFull = machine.sessions.live.size + batch.requests.length > machine.membership.limits.sessionsMax;
    const opens = batch.requests.filter((r) => r.tag === 'open');
    const exceedsShare = (opener: string): boolean =>
      opener !== '' &&
      (machine.sessions.openers.get(opener) ?? 0) + opens.length > machine.membership.limits.sessionShare;
    if (opens.some(({ opener }) => isFull || exceedsShare(opener))) return undefined;
    const {
      after: spec,
      executions,
      replies,
    } = served(
      service,
      serviceBefore(machine, service.init, sessionWindow, batch),
      batch,
      versionOf(machine.membership),
    );
    const wrong = sends
      .map(({ message }) => message)
      .find((m): m is Message<'reply'> => {
        return m.tag === 'reply' && !equalValues(replies.get(requestName(m.session, m.seqno)), m.value);
      });
    if (wrong === undefined && equalValues(spec.app, after.executor.machine.app)) return holds;
    const fault = applicationAtFault(before.constants.configuration.app, c.app, executions);
    if (E.isLeft(fault)) return fault;
    return violated('NOT_AS_SPECIFIED', 'the protocol executes what was decided as the spec says, once and in order', {
      operation: before.executor.opsComplete,
      ...(wrong && { session: wrong.session, seqno: wrong.seqno }),
    });
  };
};
