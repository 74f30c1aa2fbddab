/**
 * The guarantee to clients: a single state machine executes each request of a session at most once, and replies with
 * the result of that execution. This spec is trusted, so review it. It follows IronFleet (SOSP 2015, section 5.1.1),
 * which does not require exactly-once execution.
 */
import { requestBudgetBytes } from '../key-value/budget.js';
import { PersistentMap } from '../protocol/maps/persistent-map.js';
import { equalBytes } from '../spec/bytes.js';
import { holds, violated } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import { O } from '../spec/prelude.js';
import type { SentSet, Service } from '../spec/service.js';
import { versionSource } from '../spec/version-source.js';
import { effectsIn, type ServiceCommand } from './shared/application.js';
import { budgetVersion, requestBudget, touchedChargesVersion } from './shared/budgets.js';
import {
  type Configuration,
  firstLimits,
  type Limits,
  limitNames,
  type ServiceParameters,
} from './shared/configuration.js';
import {
  type Batch,
  batchGapMsMax,
  isEffect,
  isTooLarge,
  type Message,
  requestDigest,
  type ServiceMessage,
  serviceWireName,
  sessionIdsMax,
  type UpgradeRequest,
  wireMax,
} from './shared/messages.js';

/** A request that was executed. */
export interface Executed {
  readonly until: number;
  readonly value: Uint8Array;
  readonly reply: Uint8Array;
  /** Whether replicas may have discarded the reply. */
  readonly gone: boolean;
}

/**
 * A live session. `token` authenticates its requests, and `high` is the highest executed seqno. `done` holds the
 * executed requests at or above the floor, by seqno. `usedAt` is the time of its opening or last execution.
 */
export interface SpecSession {
  readonly token: number;
  readonly floor: number;
  readonly high: number;
  readonly ordered: boolean;
  /** The public key of the client that opened it, or empty if the cluster has no keys. */
  readonly opener: string;
  readonly usedAt: number;
  readonly done: PersistentMap<number, Executed>;
}

/** The service's state. The ghost fields grow without bound, and replicas do not store them. */
export interface RsmSpec {
  /** The log's time, which never decreases. */
  readonly time: number;
  /** How far the application's time is behind `time`. Absent while it is 0. */
  readonly pausedMs?: number;
  /** What all requests have spent since they have budgets. Absent before `budgetVersion`. */
  readonly spentBytes?: number;
  /** The rules of the budgets. Absent before `touchedChargesVersion`, when they are `whole`. */
  readonly charges?: 'touched';
  /** The session limits. */
  readonly limits: Limits;
  readonly app: unknown;
  readonly nextSession: number;
  readonly sessions: PersistentMap<number, SpecSession>;
  /** Live sessions by token. */
  readonly tokens: PersistentMap<number, number>;
  /** The total size of the replies in `done` that are not `gone`. */
  readonly replyBytes: number;
  /** Ghost: the token of every session ever opened, by ID. */
  readonly opened: PersistentMap<number, number>;
  /** Ghost: the highest executed seqno of each evicted session, by ID. */
  readonly highs: PersistentMap<number, number>;
  /** Ghost: every request ever executed, by `requestName`. */
  readonly executed: PersistentMap<string, Executed>;
  /** Ghost: all application states, by number. Each execution, tick or upgrade adds one. The latest is `version`. */
  readonly apps: PersistentMap<number, unknown>;
  readonly version: number;
  /** Ghost: the `version` at which each read was first sent, by `readName`. */
  readonly reads: PersistentMap<string, number>;
}

/** One atomic step. */
export type RsmStep =
  | { readonly tag: 'advance'; readonly time: number }
  /** The log's time moves past an outage or an unmeasured gap. The application's time stands still. */
  | { readonly tag: 'skip'; readonly time: number; readonly unmeasured?: boolean }
  /** The application removes expired entries, or fires timers. */
  | { readonly tag: 'tick' }
  /** An administrator changes the session limits. Live sessions stay, and clients are not notified. */
  | { readonly tag: 'limit'; readonly limits: Limits }
  /** The application converts its state for a protocol version, gets a memory quota, or executes a command. */
  | {
      readonly tag: 'upgrade';
      readonly version: number;
      readonly quotaBytes?: number;
      readonly command?: ServiceCommand['command'];
      readonly values?: readonly number[];
      readonly timeMs?: number;
      readonly bytes?: Uint8Array;
    }
  /** `instead` is the session that is evicted for the new one, or null if there is room. */
  | {
      readonly tag: 'open';
      readonly client: EndPoint;
      readonly token: number;
      readonly ordered: boolean;
      readonly opener: string;
      readonly instead: number | null;
    }
  | { readonly tag: 'close'; readonly client: EndPoint; readonly session: number; readonly token: number }
  /** Raises a session's floor: the client has the outcome of every seqno below `floor`, or has given up on it. */
  | {
      readonly tag: 'raise';
      readonly client: EndPoint;
      readonly session: number;
      readonly token: number;
      readonly floor: number;
    }
  | {
      readonly tag: 'execute';
      readonly client: EndPoint;
      readonly session: number;
      readonly token: number;
      readonly seqno: number;
      readonly until: number;
      readonly value: Uint8Array;
      /** If given, the step is enabled only for a request that spends at most this much. */
      readonly allowanceBytes?: number;
    }
  /** A client starts a read. The answer must come from the current version or a later one. */
  | { readonly tag: 'ask'; readonly client: EndPoint; readonly reader: number; readonly number: number }
  /** Discards the replies to these requests, because the kept replies exceed `replyBytesMax`. */
  | { readonly tag: 'forget'; readonly session: number; readonly seqnos: readonly number[] };

/** A request's unique name. Session IDs are never reused. */
export const requestName = (session: number, seqno: number): string => `${session}.${seqno}`;

/** A read's unique name. Each client generates its own `reader`. */
export const readName = (client: EndPoint, { reader, number }: { reader: number; number: number }): string =>
  `${client}#${reader}.${number}`;

const bytesOf = (done: Iterable<Executed>): number => {
  let bytes = 0;
  for (const { reply, gone } of done) if (!gone) bytes += reply.length;
  return bytes;
};

const without = (s: RsmSpec, id: number, session: SpecSession): RsmSpec => ({
  ...s,
  replyBytes: s.replyBytes - bytesOf(session.done.values()),
  sessions: s.sessions.delete(id),
  tokens: s.tokens.delete(session.token),
});

/**
 * Makes room for a session. An opener that has reached `sessionShare` loses one of its own sessions. Otherwise only an
 * idle session may be evicted, and only if the table is full.
 */
const roomFor = (
  s: RsmSpec,
  { instead, opener }: Pick<RsmStep & { tag: 'open' }, 'instead' | 'opener'>,
): RsmSpec | undefined => {
  const p = s.limits;
  const own = opener === '' ? 0 : [...s.sessions.values()].filter((session) => session.opener === opener).length;
  const isFull = s.sessions.size >= p.sessionsMax;
  if (instead === null) return isFull || own >= p.sessionShare ? undefined : s;
  const session = s.sessions.get(instead);
  if (session === undefined) return undefined;
  const isIdle = s.time - session.usedAt > p.sessionIdleMs;
  if (own >= p.sessionShare ? session.opener !== opener : !isFull || !isIdle) return undefined;
  return { ...without(s, instead, session), highs: s.highs.set(instead, session.high) };
};

/** Opens a session. Not enabled if a live session already has the token. */
const opened = (before: RsmSpec, step: RsmStep & { tag: 'open' }): RsmSpec | undefined => {
  const { token, ordered, opener } = step;
  const id = before.nextSession;
  if (id >= sessionIdsMax || before.opened.has(id) || before.tokens.has(token)) return undefined;
  const s = roomFor(before, step);
  if (s === undefined) return undefined;
  const done: SpecSession['done'] = PersistentMap.empty();
  const session: SpecSession = { token, floor: 1, high: 0, ordered, opener, usedAt: s.time, done };
  return {
    ...s,
    nextSession: id + 1,
    sessions: s.sessions.set(id, session),
    tokens: s.tokens.set(token, id),
    opened: s.opened.set(id, token),
  };
};

const closed = (s: RsmSpec, { session: id, token }: RsmStep & { tag: 'close' }): RsmSpec | undefined => {
  const session = s.sessions.get(id);
  return session?.token === token ? without(s, id, session) : undefined;
};

const raised = (s: RsmSpec, { session: id, token, floor }: RsmStep & { tag: 'raise' }): RsmSpec | undefined => {
  const session = s.sessions.get(id);
  if (session === undefined || token !== session.token || floor <= session.floor) return undefined;
  const done = session.done.withMutations((draft) => {
    for (const seqno of session.done.keys()) if (seqno < floor) draft.delete(seqno);
  });
  const replyBytes = s.replyBytes - bytesOf(session.done.values()) + bytesOf(done.values());
  return { ...s, replyBytes, sessions: s.sessions.set(id, { ...session, floor, done }) };
};

/** Bytes of the length before each operation, and before each reply. */
const lengthBytes = 4;

/**
 * Splits a request's value into its length-prefixed operations. A malformed value has none. The spec has its own
 * parser, so that it does not depend on the replicas' code.
 */
export const operationsIn = (value: Uint8Array): readonly Uint8Array[] => {
  const view = new DataView(value.buffer, value.byteOffset, value.length);
  const operations: Uint8Array[] = [];
  let at = 0;
  while (at + lengthBytes <= value.length) {
    const begin = at + lengthBytes;
    at = begin + view.getUint32(at);
    operations.push(value.subarray(begin, at));
  }
  return at === value.length ? operations : [];
};

/** Encodes the replies to a request's operations, in the format that `operationsIn` reads. */
export const replyOf = (replies: readonly Uint8Array[]): Uint8Array => {
  const bytes = new Uint8Array(replies.reduce((sum, { length }) => sum + lengthBytes + length, 0));
  const view = new DataView(bytes.buffer);
  let at = 0;
  for (const reply of replies) {
    view.setUint32(at, reply.length);
    bytes.set(reply, at + lengthBytes);
    at += lengthBytes + reply.length;
  }
  return bytes;
};

/** The time that the application sees. */
export const timeOfApplication = ({ time, pausedMs = 0 }: Pick<RsmSpec, 'time' | 'pausedMs'>): number =>
  time - pausedMs;

/**
 * Applies the operations of `value` in order. If their replies would not fit into a message, or if several exceed
 * `budget` together, none takes effect and the reply is empty. The application itself refuses a lone one.
 */
const applied = (
  s: Pick<RsmSpec, 'app' | 'time' | 'pausedMs'>,
  value: Uint8Array,
  c: Configuration,
  budget = requestBudget(Infinity, 'touched'),
): { app: unknown; reply: Uint8Array; isVoid?: true } => {
  let { app } = s;
  let bytes = 0;
  const replies: Uint8Array[] = [];
  const operations = operationsIn(value);
  for (const operation of operations) {
    const { state, reply } = c.app.apply(app, operation, timeOfApplication(s), budget);
    app = state;
    replies.push(reply);
    bytes += lengthBytes + reply.length;
    if (bytes > wireMax.valueBytes || (budget.isExceeded && operations.length > 1))
      return { app: s.app, reply: new Uint8Array(), isVoid: true };
  }
  return { app, reply: replyOf(replies) };
};

/**
 * Where the log holds effects, a request executes only as the effect that a leader has computed on this very state, and
 * its reply is that effect's. Any other value is void: the step is not enabled.
 */
const effected = (s: RsmSpec, value: Uint8Array, c: Configuration): ReturnType<typeof applied> | undefined => {
  const result = c.app.effects?.apply(s.app, value, timeOfApplication(s));
  return result && { app: result.state, reply: result.reply };
};

/** Whether `executed` is the request `value`, or its effect. An effect names its request by a digest. */
export const standsFor = (executed: Uint8Array, value: Uint8Array): boolean =>
  isEffect(executed) ? requestDigest(executed) === requestDigest(value) : equalBytes(executed, value);

const executed = (s: RsmSpec, step: RsmStep & { tag: 'execute' }, c: Configuration): RsmSpec | undefined => {
  const { session: id, token, seqno, until, value } = step;
  const session = s.sessions.get(id);
  const name = requestName(id, seqno);
  // The session table and the ghost history each forbid a second execution, independently.
  if (session === undefined || session.done.has(seqno) || s.executed.has(name)) return undefined;
  if (token !== session.token || s.time >= until) return undefined;
  const { floor, high, ordered, done } = session;
  if (seqno < floor || seqno - floor >= c.parameters.sessionWindow) return undefined;
  // An ordered session may skip only seqnos that its client has abandoned.
  if (ordered && seqno !== Math.max(high + 1, floor)) return undefined;
  if (isTooLarge(value, c.parameters.requestBytesMax, c.app)) return undefined;
  const limitBytes = s.spentBytes === undefined ? Infinity : (step.allowanceBytes ?? requestBudgetBytes);
  const budget = requestBudget(limitBytes, s.charges ?? 'whole');
  const result = effectsIn(c.app, s.app) === undefined ? applied(s, value, c, budget) : effected(s, value, c);
  if (result === undefined) return undefined;
  const { app: after, reply, isVoid } = result;
  if (budget.isExceeded && step.allowanceBytes !== undefined) return undefined;
  // Only a logged request extends the history of confirmed results. A read must change nothing.
  const app = isVoid ? after : (c.app.recorded?.(s.app, after, reply) ?? after);
  const entry: Executed = { until, value, reply, gone: false };
  return {
    ...s,
    ...(s.spentBytes !== undefined && { spentBytes: s.spentBytes + budget.spentBytes }),
    app,
    version: s.version + 1,
    apps: s.apps.set(s.version + 1, app),
    replyBytes: s.replyBytes + reply.length,
    sessions: s.sessions.set(id, {
      ...session,
      high: Math.max(high, seqno),
      usedAt: s.time,
      done: done.set(seqno, entry),
    }),
    executed: s.executed.set(name, entry),
  };
};

/** Discards replies, but keeps the record that their requests were executed. */
const forgotten = (s: RsmSpec, step: RsmStep & { tag: 'forget' }): RsmSpec | undefined => {
  const { session: id, seqnos } = step;
  const session = s.sessions.get(id);
  if (session === undefined || s.replyBytes <= s.limits.replyBytesMax) return undefined;
  let { done } = session;
  let { executed, replyBytes } = s;
  for (const seqno of seqnos) {
    const entry = done.get(seqno);
    if (entry === undefined || entry.gone) return undefined;
    const gone: Executed = { ...entry, gone: true };
    done = done.set(seqno, gone);
    executed = executed.set(requestName(id, seqno), gone);
    replyBytes -= entry.reply.length;
  }
  return { ...s, replyBytes, executed, sessions: s.sessions.set(id, { ...session, done }) };
};

const askedFirst = (s: RsmSpec, step: RsmStep & { tag: 'ask' }): RsmSpec | undefined => {
  const name = readName(step.client, step);
  return s.reads.has(name) ? undefined : { ...s, reads: s.reads.set(name, s.version) };
};

const appAfter = (s: RsmSpec, step: UpgradeRequest, c: Configuration): unknown => {
  const { version, quotaBytes, command, values = [] } = step;
  if (command !== undefined) return c.app.command?.(s.app, { ...step, command, values }, timeOfApplication(s));
  return quotaBytes === undefined ? c.app.upgraded?.(s.app, version) : c.app.quota?.set(s.app, quotaBytes);
};

const upgraded = (s: RsmSpec, step: UpgradeRequest, c: Configuration): RsmSpec => {
  const app = appAfter(s, step, c) ?? s.app;
  const hasBudgets = step.version >= budgetVersion && step.command === undefined && step.quotaBytes === undefined;
  const after = { ...s, app, version: s.version + 1, apps: s.apps.set(s.version + 1, app) };
  if (!hasBudgets) return after;
  return {
    ...after,
    spentBytes: s.spentBytes ?? 0,
    ...(step.version >= touchedChargesVersion && { charges: 'touched' }),
  };
};

/** The steps that take the log's time from `time` to the stamp of a batch, under a protocol version. */
export const timeSteps = (
  time: number,
  { stamp, measured }: Batch,
  version: number,
): readonly (RsmStep & { tag: 'advance' | 'skip' })[] => {
  if (stamp <= time) return [];
  if (measured === undefined)
    return [{ tag: version >= 2 && stamp > time + batchGapMsMax ? 'skip' : 'advance', time: stamp }];
  const { after, elapsedMs, concurrent } = measured;
  const until = after > time || (after < time && !concurrent) ? time : after + elapsedMs;
  if (until >= stamp) return [{ tag: 'advance', time: stamp }];
  const skip = { tag: 'skip', time: stamp, unmeasured: true } as const;
  return until > time ? [{ tag: 'advance', time: until }, skip] : [skip];
};

const skipped = (s: RsmSpec, { time, unmeasured }: RsmStep & { tag: 'skip' }): RsmSpec | undefined =>
  time - s.time > (unmeasured === true ? 0 : batchGapMsMax)
    ? { ...s, time, pausedMs: time - timeOfApplication(s) }
    : undefined;

const ticked = (s: RsmSpec, c: Configuration): RsmSpec => {
  const app = c.app.expiry?.sweep(s.app, timeOfApplication(s), s.time - timeOfApplication(s)) ?? s.app;
  return { ...s, app, version: s.version + 1, apps: s.apps.set(s.version + 1, app) };
};

const next = (s: RsmSpec, step: RsmStep, c: Configuration): RsmSpec | undefined => {
  switch (step.tag) {
    case 'advance':
      return step.time > s.time ? { ...s, time: step.time } : undefined;
    case 'skip':
      return skipped(s, step);
    case 'tick':
      return ticked(s, c);
    case 'limit':
      return { ...s, limits: step.limits };
    case 'upgrade':
      return upgraded(s, step, c);
    case 'open':
      return opened(s, step);
    case 'close':
      return closed(s, step);
    case 'raise':
      return raised(s, step);
    case 'execute':
      return executed(s, step, c);
    case 'ask':
      return askedFirst(s, step);
    case 'forget':
      return forgotten(s, step);
  }
};

const noBytes = new Uint8Array();

const isSame = (a: Limits, b: Limits): boolean => limitNames.every((name) => a[name] === b[name]);

/** Whether `client` ever sent a message that satisfies `predicate`. It searches the newest first. */
const didSend = (sent: SentSet<ServiceMessage>, client: EndPoint, predicate: (m: ServiceMessage) => boolean): boolean =>
  sent.from(client).findLast(({ message }) => predicate(message)) !== undefined;

/** The messages that replicas send to clients about their sessions. */
const answers = ['opened', 'noRoom', 'reply', 'refused', 'ended'] as const;

const isAnswer = (m: ServiceMessage): m is Message<(typeof answers)[number]> =>
  (answers as readonly string[]).includes(m.tag);

/** The reason why the spec forbids this answer to `client`, or `undefined` if it is allowed. */
const objection = (
  s: RsmSpec,
  client: EndPoint,
  m: Message<(typeof answers)[number]>,
  sent: SentSet<ServiceMessage>,
  { requestBytesMax }: ServiceParameters,
): string | undefined => {
  // A client that receives a time relies on requests with an earlier deadline never executing afterwards.
  if (m.time > s.time) return "the log's time is not there yet";
  const didOpen = (token: number): boolean => didSend(sent, client, (r) => r.tag === 'open' && r.token === token);
  if (m.tag === 'noRoom') return didOpen(m.token) ? undefined : 'the client did not ask for a session';
  const token = s.opened.get(m.session);
  if (m.tag === 'opened')
    return token === m.token && didOpen(token) ? undefined : 'the client did not open this session';
  if (m.tag === 'ended') {
    if (token === undefined || s.sessions.has(m.session)) return 'the session has not ended';
    if (m.high !== null && m.high !== s.highs.get(m.session)) return 'another request was its last';
    // Any requester may learn that a session has ended, so the token is not checked.
    return didSend(sent, client, (r) => r.tag === 'request' && r.session === m.session)
      ? undefined
      : 'the client did not ask this';
  }
  const done = s.executed.get(requestName(m.session, m.seqno));
  const named = (predicate: (r: Message<'request'>) => boolean): boolean =>
    didSend(sent, client, (r) => r.tag === 'request' && r.session === m.session && r.seqno === m.seqno && predicate(r));
  const asked = (predicate: (value: Uint8Array) => boolean): boolean =>
    named((r) => r.token === token && predicate(r.value));
  if (m.tag === 'reply') {
    if (done === undefined) return 'the request was not executed';
    if (!equalBytes(done.reply, m.value)) return 'the request was answered otherwise';
    return asked((value) => standsFor(done.value, value)) ? undefined : 'the client did not ask this';
  }
  switch (m.reason) {
    case 'REQUEST_TOO_LARGE':
      return asked((value) => value.length > requestBytesMax)
        ? undefined
        : 'the client sent no request that is too large';
    case 'SEQNO_REUSED':
      if (done === undefined) return 'nothing was executed under this seqno';
      return asked((value) => !standsFor(done.value, value)) ? undefined : 'the client used the seqno for one value';
    case 'REPLY_GONE':
      if (done?.gone !== true) return 'the reply is kept, or there was none';
      return asked((value) => standsFor(done.value, value)) ? undefined : 'the client did not ask this';
    case 'TOO_LATE':
      // Another copy of the request, with a later deadline, may have been executed.
      return named((r) => r.token === token && r.until <= s.time && (done === undefined || done.until > r.until))
        ? undefined
        : 'the request was executed, or may be';
  }
};

/**
 * The reason why the spec forbids this answer to a read, or `undefined` if it is allowed. The answer must match some
 * state since the read was first sent, and leave that state unchanged. A null answer means that the read needs the log.
 */
const misread = (
  s: RsmSpec,
  client: EndPoint,
  m: Message<'answer'>,
  sent: SentSet<ServiceMessage>,
  c: Configuration,
): string | undefined => {
  const asked = s.reads.get(readName(client, m));
  const { value } = m;
  if (asked === undefined) return 'the client did not ask this';
  if (value === null) return undefined;
  const isAnswer = (question: Uint8Array): boolean => {
    for (let version = asked; version <= s.version; version++) {
      const app = s.apps.get(version);
      const read = applied({ app, time: timeOfApplication(s) }, question, c);
      if (read.app === app && equalBytes(read.reply, value)) return true;
    }
    return false;
  };
  return didSend(sent, client, (r) => {
    return r.tag === 'read' && r.reader === m.reader && r.number === m.number && isAnswer(r.value);
  })
    ? undefined
    : 'no moment since the question has this answer';
};

/** The service that a cluster with this configuration offers. */
export const rsmService = (c: Configuration): Service<RsmSpec, RsmStep, ServiceMessage> => ({
  name: serviceWireName,
  init: {
    time: 0,
    limits: firstLimits(c.parameters),
    app: c.app.initial,
    nextSession: 0,
    sessions: PersistentMap.empty(),
    tokens: PersistentMap.empty(),
    replyBytes: 0,
    opened: PersistentMap.empty(),
    highs: PersistentMap.empty(),
    executed: PersistentMap.empty(),
    apps: PersistentMap.of([[0, c.app.initial]]),
    version: 0,
    reads: PersistentMap.empty(),
  },
  next: (state, step) => O.fromNullable(next(state, step, c)),
  justifies: (state, { source, target, message: m }, sent) => {
    const isReplica = c.replicas.includes(source) || c.joined?.includes(source) === true;
    if (!isReplica || !(m.tag === 'answer' || isAnswer(m))) return holds;
    const why =
      m.tag === 'answer' ? misread(state, target, m, sent, c) : objection(state, target, m, sent, c.parameters);
    if (why === undefined) return holds;
    return violated('REPLY_UNJUSTIFIED', 'every reply comes from the single execution of its request', {
      ...{ replica: source, client: target, answer: m.tag, why },
      ...('session' in m ? { session: m.session } : {}),
      ...('seqno' in m ? { seqno: m.seqno } : {}),
      ...('reader' in m ? { reader: m.reader, number: m.number } : {}),
    });
  },
  asked: (step, sent) => {
    if (step.tag === 'forget' || step.tag === 'advance' || step.tag === 'skip' || step.tag === 'tick') return holds;
    if (step.tag === 'upgrade') {
      const isInput = (m: ServiceMessage): boolean =>
        m.tag === 'upgrade' &&
        m.version === step.version &&
        m.quotaBytes === step.quotaBytes &&
        m.command === step.command &&
        String(m.values) === String(step.values) &&
        m.timeMs === step.timeMs &&
        equalBytes(m.bytes ?? noBytes, step.bytes ?? noBytes);
      if (didSend(sent, versionSource, isInput)) return holds;
      const rule = 'the cluster switches only to a version that all members support';
      return violated('EXECUTED_UNASKED', rule, { version: step.version });
    }
    if (step.tag === 'limit') {
      const isOrder = (m: ServiceMessage): boolean =>
        m.tag === 'change' && m.limits !== null && isSame(m.limits, step.limits);
      if (c.administrators?.some((administrator) => didSend(sent, administrator, isOrder)) === true) return holds;
      return violated('EXECUTED_UNASKED', 'only an admin command changes the session limits', { ...step.limits });
    }
    const isAsked = didSend(sent, step.client, (m) => {
      if (step.tag === 'open') {
        const { token, ordered, opener } = step;
        return m.tag === 'open' && m.token === token && m.ordered === ordered && m.opener === opener;
      }
      if (step.tag === 'ask') return m.tag === 'read' && m.reader === step.reader && m.number === step.number;
      if (step.tag === 'close') return m.tag === 'close' && m.session === step.session && m.token === step.token;
      if (m.tag !== 'request' || m.session !== step.session || m.token !== step.token) return false;
      if (step.tag === 'raise') return m.floor === step.floor;
      return m.seqno === step.seqno && m.until === step.until && equalBytes(m.value, step.value);
    });
    if (isAsked) return holds;
    const { tag, client } = step;
    return violated('EXECUTED_UNASKED', 'only what clients sent is executed', { step: tag, client });
  },
});
