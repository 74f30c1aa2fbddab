/**
 * A model of exactly-once execution (src/replication/README.md, "Executing a batch", "What clients add"). It checks the
 * replicas' bounded session state against an unbounded ghost record of all executions.
 *
 * A sent request may appear in the log at any time, in any order, repeatedly or never, as after view changes. A session
 * may be evicted at any time. Its client then opens another, and resubmits the requests reported as not executed.
 */
import { type ActionModel, always, alwaysStep, sometimes } from '../../../../src/checks/explorer/index.js';
import { violated } from '../../../../src/spec/check.js';

/** A sent request, which stays in the set forever. `value` is the operation's name, from `nameOf`. */
export interface SentRequest {
  readonly session: number;
  readonly seqno: number;
  readonly floor: number;
  readonly value: string;
}

/** An operation under the seqno that it has in a session. */
interface Numbered {
  readonly seqno: number;
  readonly value: string;
}

/** A live session. `high` is its highest executed seqno, and `done` lists its executions from the floor up. */
export interface LiveSession {
  readonly id: number;
  readonly floor: number;
  readonly high: number;
  readonly done: readonly Numbered[];
}

/** A session's client. `open` holds its requests in flight, and `waiting` the operations still to be sent. */
interface ModelClient {
  readonly next: number;
  readonly open: readonly Numbered[];
  readonly waiting: readonly string[];
}

export interface SessionsState {
  /** By session; ids are given in this order. */
  readonly clients: readonly ModelClient[];
  /** Sorted, without duplicates. */
  readonly sent: readonly SentRequest[];
  readonly live: readonly LiveSession[];
  /** The highest executed seqno of each ended session. */
  readonly highs: readonly { readonly id: number; readonly high: number }[];
  /** Ghost state: every execution as `session.seqno.value`, sorted. A duplicate entry means a double execution. */
  readonly executed: readonly string[];
}

/** The outcome of a request when the log reaches it. */
export type Fate = 'execute' | 'answerAgain' | 'refuseReused' | 'tellEnded' | 'ignore';

/** The model's actions. Their fields are the witnesses. */
export type SessionsAction =
  /** `after` is the client's previous session, or null. */
  | { readonly tag: 'open'; readonly after: number | null }
  | { readonly tag: 'end'; readonly session: number }
  | ClientAction
  | { readonly tag: Fate; readonly request: SentRequest };

/** A step of the client of a session. */
type ClientAction =
  | { readonly tag: 'ask'; readonly session: number }
  | { readonly tag: 'askAgain' | 'learn' | 'giveUp' | 'misuse'; readonly session: number; readonly seqno: number }
  /** The client learns that its session ended. `known` says whether the replicas still have its highest seqno. */
  | { readonly tag: 'hearOfEnd'; readonly session: number; readonly known: boolean };

/**
 * The rule under test, which decides a request's outcome after its floor is applied. `session` is undefined if it is
 * not live.
 */
export type Rule = (session: LiveSession | undefined, request: SentRequest, window: number) => Fate;

/** The rule in src/replication/README.md. */
export const exactlyOnce: Rule = (session, { seqno, floor, value }, window) => {
  if (session === undefined) return 'tellEnded';
  if (floor > seqno || seqno < session.floor || seqno >= session.floor + window) return 'ignore';
  const done = session.done.find((entry) => entry.seqno === seqno);
  if (done === undefined) return 'execute';
  return done.value === value ? 'answerAgain' : 'refuseReused';
};

const window = 2;
const sessionsMax = 1;

/** The value that a faulty client sends under a reused seqno. */
const misused = 'b';

/** Names an operation after the session and seqno under which it was first sent. */
const nameOf = (session: number, seqno: number): string => `a${session}${seqno}`;

const executionText = ({ session, seqno, value }: Omit<SentRequest, 'floor'>): string => `${session}.${seqno}.${value}`;

const replaced = <T>(list: readonly T[], at: number, item: T): readonly T[] =>
  list.map((old, i) => (i === at ? item : old));

const sentText = ({ session, seqno, floor, value }: SentRequest): string => `${session}.${seqno}.${floor}.${value}`;

const withSent = (s: SessionsState, request: SentRequest): SessionsState => {
  const text = sentText(request);
  if (s.sent.some((r) => sentText(r) === text)) return s;
  const sent = [...s.sent, request].sort((x, y) => (sentText(x) < sentText(y) ? -1 : 1));
  return { ...s, sent };
};

/** The lowest seqno whose outcome the client does not know. */
const floorOf = ({ open, next }: ModelClient): number => Math.min(next, ...open.map(({ seqno }) => seqno));

/** The session after applying the request's floor. */
const raised = (session: LiveSession | undefined, { floor, seqno }: SentRequest): LiveSession | undefined =>
  session === undefined || floor > seqno || floor <= session.floor
    ? session
    : { ...session, floor, done: session.done.filter((entry) => entry.seqno >= floor) };

const liveOf = (s: SessionsState, id: number): LiveSession | undefined => s.live.find((session) => session.id === id);

const fateOf = (s: SessionsState, request: SentRequest, rule: Rule): Fate =>
  rule(raised(liveOf(s, request.session), request), request, window);

const actionsUnder = (rule: Rule, seqnos: number) =>
  function* (s: SessionsState): Iterable<SessionsAction> {
    yield { tag: 'open', after: null };
    for (const { id } of s.live) yield { tag: 'end', session: id };
    for (const [session, { open, waiting }] of s.clients.entries()) {
      if (waiting.length > 0 && liveOf(s, session) === undefined) yield { tag: 'open', after: session };
      yield { tag: 'ask', session };
      yield { tag: 'misuse', session, seqno: seqnos };
      for (const known of [true, false]) yield { tag: 'hearOfEnd', session, known };
      for (const { seqno } of open)
        for (const tag of ['askAgain', 'learn', 'giveUp'] as const) yield { tag, session, seqno };
    }
    for (const request of s.sent) yield { tag: fateOf(s, request, rule), request };
  };

const clientStep = (s: SessionsState, action: ClientAction, seqnos: number): SessionsState | undefined => {
  const { session } = action;
  const client = s.clients[session] as ModelClient;
  const withClient = (changed: Partial<ModelClient>): SessionsState => ({
    ...s,
    clients: replaced(s.clients, session, { ...client, ...changed }),
  });
  const { next, open, waiting } = client;
  switch (action.tag) {
    case 'ask': {
      const value = waiting[0] ?? nameOf(session, next);
      const asking = { next: next + 1, open: [...open, { seqno: next, value }], waiting: waiting.slice(1) };
      const floor = floorOf(asking);
      if (next > seqnos || next >= floor + window) return undefined;
      return withSent(withClient(asking), { session, seqno: next, floor, value });
    }
    case 'misuse':
      // A faulty client reuses a seqno, or sends one beyond its window.
      return withSent(s, { session, seqno: action.seqno, floor: 1, value: misused });
    case 'hearOfEnd': {
      const high = s.highs.find(({ id }) => id === session)?.high;
      if (high === undefined || open.length === 0) return undefined;
      const again = action.known ? open.filter(({ seqno }) => seqno > high) : [];
      // Setting `next` above `seqnos` keeps the client from sending new requests in the ended session.
      return withClient({ next: seqnos + 1, open: [], waiting: [...again.map(({ value }) => value), ...waiting] });
    }
    default: {
      const asked = open.find(({ seqno }) => seqno === action.seqno) as Numbered;
      if (action.tag === 'askAgain') return withSent(s, { session, ...asked, floor: floorOf(client) });
      if (action.tag === 'learn' && !s.executed.includes(executionText({ session, ...asked }))) return undefined;
      return withClient({ open: open.filter((other) => other !== asked) });
    }
  }
};

/** The log executes a request. */
const executed = (s: SessionsState, request: SentRequest, fate: Fate): SessionsState => {
  const session = raised(liveOf(s, request.session), request);
  const { seqno, value } = request;
  const live = s.live.map((old) => {
    if (session === undefined || old.id !== session.id) return old;
    if (fate !== 'execute') return session;
    const done = [...session.done, { seqno, value }].sort((x, y) => x.seqno - y.seqno);
    return { ...session, high: Math.max(session.high, seqno), done };
  });
  return { ...s, live, executed: fate === 'execute' ? [...s.executed, executionText(request)].sort() : s.executed };
};

const opened = (s: SessionsState, after: number | null): SessionsState | undefined => {
  // The session table is full, so the client must retry later.
  if (s.live.length >= sessionsMax) return undefined;
  const before = after === null ? undefined : s.clients[after];
  const clients = s.clients.map((client) => (client === before ? { ...client, waiting: [] } : client));
  return {
    ...s,
    clients: [...clients, { next: 1, open: [], waiting: before?.waiting ?? [] }],
    live: [...s.live, { id: s.clients.length, floor: 1, high: 0, done: [] }],
  };
};

const nextUnder =
  (rule: Rule, seqnos: number, told: (high: number) => number) =>
  (s: SessionsState, action: SessionsAction): SessionsState | undefined => {
    switch (action.tag) {
      case 'end': {
        const { id, high } = liveOf(s, action.session) as LiveSession;
        const live = s.live.filter((other) => other.id !== id);
        return { ...s, live, highs: [...s.highs, { id, high: told(high) }] };
      }
      case 'open':
        return opened(s, action.after);
      default:
        if ('session' in action) return clientStep(s, action, seqnos);
        return executed(s, action.request, fateOf(s, action.request, rule));
    }
  };

const firstTwice = (names: readonly string[]): string | undefined => names.find((name, i) => names.indexOf(name) !== i);

const once = always<SessionsState>('no seqno of a session is executed twice', ({ executed: all }) => {
  const twice = firstTwice(all.map((text) => text.slice(0, text.lastIndexOf('.'))));
  return twice === undefined || violated('INVARIANT', 'no seqno of a session is executed twice', { twice });
});

const onceAnywhere = always<SessionsState>('no operation is executed twice, even across sessions', (s) => {
  const operations = s.executed.map((text) => text.slice(text.lastIndexOf('.') + 1));
  const twice = firstTwice(operations.filter((value) => value !== misused));
  return (
    twice === undefined || violated('INVARIANT', 'no operation is executed twice, even across sessions', { twice })
  );
});

const bounded = always<SessionsState>(
  'session state is bounded by the window and the session limit',
  (s) => s.live.every(({ done }) => done.length <= window) && s.live.length <= sessionsMax,
);

const ofTheOne = alwaysStep<SessionsState, SessionsAction>(
  'a request is answered with the result of its one execution, and called reused only where another value was executed',
  (_before, action, after) => {
    if (!('request' in action)) return true;
    const own = executionText(action.request);
    if (action.tag === 'execute' || action.tag === 'answerAgain') return after.executed.includes(own);
    const { session, seqno } = action.request;
    const isOther = (text: string): boolean => text.startsWith(`${session}.${seqno}.`) && text !== own;
    return action.tag !== 'refuseReused' || after.executed.some(isOther);
  },
);

const endedRest = alwaysStep<SessionsState, SessionsAction>(
  'a session that ended executes nothing',
  (before, action, after) =>
    !('request' in action) ||
    liveOf(before, action.request.session) !== undefined ||
    before.executed.length === after.executed.length,
);

/** Whether an operation executed in a session other than the one in which it was first sent. */
const isExecutedElsewhere = (text: string): boolean => {
  const [session, , value] = text.split('.') as [string, string, string];
  return value !== misused && !value.startsWith(`a${session}`);
};

/**
 * A model with `sessions` sessions, one live at a time, and a window of two. Clients send, retry, time out, move to a
 * new session, and reuse the last of their `seqnos` for another value. `told` maps an ended session's highest executed
 * seqno to the value reported to its client.
 */
export const sessionsModel = (
  sessions: number,
  seqnos: number,
  rule: Rule = exactlyOnce,
  told: (high: number) => number = (high) => high,
): ActionModel<SessionsState, SessionsAction> => ({
  name: `${sessions} sessions with ${seqnos} seqnos each`,
  init: () => [{ clients: [], sent: [], live: [], highs: [], executed: [] }],
  actions: actionsUnder(rule, seqnos),
  next: nextUnder(rule, seqnos, told),
  within: (s) => s.clients.length <= sessions,
  properties: [
    once,
    onceAnywhere,
    bounded,
    ofTheOne,
    endedRest,
    sometimes('a request that was executed is asked again', (s) =>
      s.live.some(({ id, done }) =>
        done.some(({ seqno }) => s.clients[id]?.open.some((asked) => asked.seqno === seqno) === true),
      ),
    ),
    sometimes('a floor is above an executed seqno', (s) =>
      s.live.some(({ id, floor }) => s.executed.some((text) => text.startsWith(`${id}.${floor - 1}.`))),
    ),
    sometimes('a session that executed something has ended', (s) => s.highs.some(({ high }) => high > 0)),
    ...(sessions < 2
      ? []
      : [
          sometimes<SessionsState>('what an ended session did not execute is executed in the next one', (s) =>
            s.executed.some(isExecutedElsewhere),
          ),
        ]),
  ],
  showAction: (action) =>
    'request' in action
      ? `${action.tag}(${sentText(action.request)})`
      : `${action.tag}(${Object.values(action).slice(1).join(', ')})`,
});
