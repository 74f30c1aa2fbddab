/** The model of client input and output. In the spec, the model's own clients fill and drain these variables. */
import { PersistentMap } from '../../../../protocol/maps/persistent-map.js';
import { errorResult, expiredResult } from '../../shared/rejection.js';
import type { Access, Cells, ModelIo, ResourceModel } from '../../shared/resource.js';
import { type Data, functionOf, setOf } from '../../values/index.js';
import {
  type ClientsSettings,
  type ClientsState,
  expectResource,
  initialState,
  processKeyOf,
  type QueuedRequest,
  queueLengthMax,
  type RequestId,
  sessionsMax,
} from './settings.js';

/** The ways in which a client may have put a request into the variable. */
const holders: readonly ((request: Data) => Data)[] = [
  (request) => [request],
  (request) => request,
  (request) => setOf([request]),
  (request) => functionOf([[request, 1]]),
];

/** Checks that the macro can yield `request`, if need be after a client has written it. The cell stays as it was. */
const checkInput = (cells: Cells, access: Access, request: Data): void => {
  const cell = cells.get(access);
  const yieldsFrom = (holder: (request: Data) => Data): boolean => {
    cells.set(access, holder(request));
    return cells.tryRead(access, request);
  };
  const isYielded = cells.tryRead(access, request) || holders.some(yieldsFrom);
  cells.set(access, cell);
  if (!isYielded) cells.read(access, request);
};

const withResult = ({ sessions }: ClientsState, { client, seqno }: RequestId, result: Data): ClientsState['sessions'] =>
  sessions.map((session) => (session.client === client && session.seqno === seqno ? { ...session, result } : session));

const answered = (
  settings: ClientsSettings,
  s: ClientsState,
  process: string,
  output: Data,
  io: ModelIo,
): ClientsState => {
  const { [process]: request, ...serving } = s.serving;
  if (request === undefined) return s;
  const result = settings.resultOf(output);
  io.reply(request.client, request.seqno, { result });
  return { ...s, sessions: withResult(s, request, result), serving };
};

const hasExpired = ({ evicted }: ClientsState, { client, seqno }: RequestId): boolean =>
  seqno <= (evicted?.get(client) ?? -1);

const withSession = (s: ClientsState, request: QueuedRequest, io: ModelIo): ClientsState => {
  const { client, seqno } = request;
  const last = s.sessions.find((session) => session.client === client);
  if (last?.seqno === seqno && last.result !== null) io.reply(client, seqno, { result: last.result });
  if (last !== undefined && last.seqno >= seqno) return s;
  const index = last === undefined ? s.opened % sessionsMax : s.sessions.indexOf(last);
  const sessions = s.sessions.toSpliced(index, 1, { client, seqno, result: null });
  const next = { ...s, queue: [...s.queue, request], sessions, opened: last === undefined ? s.opened + 1 : s.opened };
  const replaced = last === undefined ? s.sessions[index] : undefined;
  if (replaced === undefined) return next;
  return {
    ...next,
    evicted: (s.evicted ?? PersistentMap.empty<string, number>()).set(replaced.client, replaced.seqno),
  };
};

export const clientsModel = (settings: ClientsSettings): ResourceModel<ClientsState> => ({
  init: initialState,
  read: (s, access, io) => {
    expectResource(access.use, 'input');
    if (s.queue.length === 0) return undefined;
    const { client, seqno, value } = s.queue[0] as QueuedRequest;
    checkInput(io.cells, access, value);
    const serving = settings.keepsSessions ? { ...s.serving, [processKeyOf(access)]: { client, seqno } } : s.serving;
    return { state: { ...s, queue: s.queue.slice(1), serving }, value };
  },
  write: (s, access, output, io) => {
    expectResource(access.use, 'output');
    const cell = io.cells.get(access);
    io.cells.write(access, output);
    io.cells.set(access, cell);
    if (settings.keepsSessions) return answered(settings, s, processKeyOf(access), output, io);
    const addressed = settings.replyIn(output);
    if (addressed !== undefined) io.reply(addressed.client, addressed.seqno, addressed.reply);
    return s;
  },
  // `request` may still take an expired retry, because the logs of release 0.7.0 hold such steps.
  refuse: (request, io, s) => {
    const problem = settings.problemOf(request);
    if (problem === undefined && !hasExpired(s, request)) return false;
    io.reply(request.client, request.seqno, { result: problem === undefined ? expiredResult : errorResult(problem) });
    return true;
  },
  reject: (s, reason, io) => {
    const [request, ...queue] = s.queue;
    if (request === undefined) return undefined;
    const result = errorResult(reason);
    io.reply(request.client, request.seqno, { result });
    return { ...s, queue, sessions: withResult(s, request, result) };
  },
  request: (s, request, io) => {
    const { client, seqno } = request;
    const value = settings.inputOf(request);
    if (value === undefined || s.queue.length >= queueLengthMax) return undefined;
    if (settings.keepsSessions) return withSession(s, { client, seqno, value }, io);
    if (s.queue.some((queued) => queued.seqno === seqno && queued.client === client)) return s;
    return {
      queue: [...s.queue, { client, seqno, value }],
      sessions: s.sessions,
      opened: s.opened,
      serving: s.serving,
    };
  },
});
