/**
 * The spec of IronRSM: each request of a session at most once, each answer that of its one execution (SOSP 2015,
 * section 5.1.1).
 */
import { describe, expect, it } from 'vitest';
import { SentPackets } from '../../src/protocol/sent-packets.js';
import { counter } from '../../src/replication/shared/applications/counter.js';
import { type RsmSpec, type RsmStep, rsmService } from '../../src/replication/spec.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import {
  joined,
  type Message,
  type RsmMessage,
  rsmCodec,
  sessionIdsMax,
} from '../../systems/ironrsm/shared/messages.js';

const replicas = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:7000`));
const [replica] = replicas as [(typeof replicas)[number]];
const client = endPoint('10.0.0.9:9000');
const other = endPoint('10.0.0.9:9001');
const parameters = {
  ...defaultParameters,
  ...{ sessionsMax: 2, sessionShare: 1, sessionIdleMs: 10, sessionWindow: 4, replyBytesMax: 48, requestBytesMax: 7 },
};
const service = rsmService({ replicas, app: counter, parameters });

/** Each session has its number for a token. */
const open = (token: number, ordered = false, instead: number | null = null, opener = ''): RsmStep => ({
  ...{ tag: 'open', client, token, ordered, opener, instead },
});
const openInstead = (token: number, instead: number): RsmStep => open(token, false, instead);
const advance = (time: number): RsmStep => ({ tag: 'advance', time });
const raise = (session: number, floor: number): RsmStep => ({
  ...{ tag: 'raise', client, session, token: session, floor },
});
const close = (session: number): RsmStep => ({ tag: 'close', client, session, token: session });
const forget = (session: number, ...seqnos: number[]): RsmStep => ({ tag: 'forget', session, seqnos });
const execute = (session: number, seqno: number, ...value: number[]): RsmStep => ({
  tag: 'execute',
  client,
  session,
  token: session,
  seqno,
  until: 100,
  value: joined([Uint8Array.from(value)]),
});

/** A request with several operations, or with a value that is no list. */
const executeValue = (session: number, seqno: number, value: Uint8Array): RsmStep => ({
  ...{ tag: 'execute', client, session, token: session, seqno, until: 100, value },
});

const reach = (state: RsmSpec, ...steps: RsmStep[]): RsmSpec => {
  let current = state;
  for (const step of steps) {
    const next = service.next(current, step);
    if (O.isNone(next)) throw new Error(`refused: ${JSON.stringify(step)}`);
    current = next.value;
  }
  return current;
};

const refuses = (state: RsmSpec, step: RsmStep): boolean => O.isNone(service.next(state, step));

const one = reach(service.init, open(0));

describe('the service', () => {
  it('has a time that only grows', () => {
    const state = reach(service.init, advance(5));
    for (const time of [5, 4]) expect(refuses(state, advance(time))).toBe(true);
    expect(reach(state, advance(6)).time).toBe(6);
  });

  it('gives each open a session ID that never recurs', () => {
    const state = reach(one, open(1, true), close(0), open(2), advance(11), openInstead(3, 1));
    expect([...state.sessions.keys()].sort()).toEqual([2, 3]);
    expect(state.nextSession).toBe(4);
    expect(state.opened.size).toBe(4);
    // By the ghost too, whatever the counter says; and not beyond the last id.
    expect(refuses({ ...reach(state, close(2)), nextSession: 1 }, open(4))).toBe(true);
    const last = { ...one, nextSession: sessionIdsMax - 1 };
    expect(refuses(last, open(4))).toBe(false);
    expect(refuses(reach(last, open(4), close(0)), open(5))).toBe(true);
  });

  it("opens nothing for a live session's token, and a new session for an ended session's token", () => {
    expect(refuses(one, open(0))).toBe(true);
    expect(reach(one, close(0), open(0)).tokens.get(0)).toBe(1);
    expect(reach(one, open(1), advance(11), openInstead(2, 0), close(1), open(0)).tokens.get(0)).toBe(3);
  });

  it("executes, forgets and closes nothing without the session's token", () => {
    const state = reach(one, execute(0, 1));
    for (const step of [execute(0, 2), raise(0, 2), close(0)]) {
      expect(refuses(state, { ...step, token: 1 } as RsmStep)).toBe(true);
      expect(refuses(state, step)).toBe(false);
    }
  });

  it('executes each seqno of a session once, according to both its state and its history', () => {
    const state = reach(one, execute(0, 1));
    expect(refuses(state, execute(0, 1))).toBe(true);
    expect(refuses(state, execute(0, 1, 9))).toBe(true);
    // Each of both guards alone: with the entry gone, and with the ghost gone.
    const session = state.sessions.get(0);
    if (session === undefined) throw new Error('no session');
    const forgotten = state.sessions.set(0, { ...session, done: session.done.delete(1) });
    expect(refuses({ ...state, sessions: forgotten }, execute(0, 1))).toBe(true);
    expect(refuses({ ...state, executed: service.init.executed }, execute(0, 1))).toBe(true);
    expect(refuses({ ...state, sessions: forgotten, executed: service.init.executed }, execute(0, 1))).toBe(false);
  });

  it('executes within the window only, which the floor moves', () => {
    expect(refuses(one, execute(0, 0))).toBe(true);
    expect(refuses(one, execute(0, 5))).toBe(true);
    const state = reach(one, execute(0, 4), execute(0, 2), raise(0, 3));
    expect(refuses(state, execute(0, 1))).toBe(true);
    expect(refuses(state, execute(0, 7))).toBe(true);
    expect(refuses(state, raise(0, 3))).toBe(true);
    expect(reach(state, execute(0, 6)).replyBytes).toBe(24);
  });

  it('executes nothing below a floor, even requests that it no longer remembers', () => {
    const state = { ...reach(one, execute(0, 1), raise(0, 2)), executed: service.init.executed };
    expect(refuses(state, execute(0, 1))).toBe(true);
  });

  it('executes an ordered session in order, except for abandoned requests', () => {
    const state = reach(service.init, open(0, true));
    expect(refuses(state, execute(0, 2))).toBe(true);
    expect(refuses(reach(state, execute(0, 1)), execute(0, 3))).toBe(true);
    expect(reach(state, execute(0, 1), raise(0, 3), execute(0, 3)).app).toBe(2);
  });

  it('executes nothing in a session that is not live, and nothing that is too large', () => {
    expect(refuses(service.init, execute(0, 1))).toBe(true);
    expect(refuses(reach(one, close(0)), execute(0, 1))).toBe(true);
    expect(refuses(reach(one, open(1), advance(11), openInstead(2, 0)), execute(0, 1))).toBe(true);
    expect(refuses(one, execute(0, 1, 1, 2, 3, 4))).toBe(true);
    expect(refuses(one, execute(0, 1, 1, 2, 3))).toBe(false);
  });

  it("executes a request's operations once each and in order, and nothing of a malformed list", () => {
    const roomy = rsmService({ replicas, app: counter, parameters: { ...parameters, requestBytesMax: 12 } });
    const next = (state: RsmSpec, step: RsmStep): RsmSpec => {
      const successor = roomy.next(state, step);
      if (O.isNone(successor)) throw new Error('refused');
      return successor.value;
    };
    const counts = (...all: number[]): Uint8Array => joined(all.map((n) => Uint8Array.of(0, 0, 0, 0, 0, 0, 0, n)));
    const three = next(one, executeValue(0, 1, joined([1, 2, 3].map(() => new Uint8Array()))));
    expect(three.app).toBe(3);
    expect(three.executed.get('0.1')?.reply).toEqual(counts(1, 2, 3));
    expect(three.replyBytes).toBe(36);
    // The bound is one on the value, not on an operation.
    expect(O.isNone(roomy.next(three, executeValue(0, 2, joined([1, 2, 3, 4].map(() => new Uint8Array())))))).toBe(
      true,
    );
    for (const value of [Uint8Array.of(1), Uint8Array.of(0, 0, 0, 2, 1), new Uint8Array()]) {
      const none = next(three, executeValue(0, 2, value));
      expect([none.app, none.replyBytes]).toEqual([3, 36]);
      expect(none.executed.get('0.2')).toEqual({ until: 100, value, reply: new Uint8Array(), gone: false });
      expect(O.isNone(roomy.next(none, execute(0, 2)))).toBe(true);
    }
  });

  it("executes nothing at or after the request's deadline", () => {
    expect(refuses(reach(one, advance(100)), execute(0, 1))).toBe(true);
    expect(refuses(reach(one, advance(99)), execute(0, 1))).toBe(false);
  });

  it('evicts only a session of the same key if that key is at its quota', () => {
    const state = reach(one, open(1, false, null, 'k'));
    for (const step of [
      open(2, false, null, 'k'),
      open(2, false, 0, 'k'),
      open(2, false, 1),
      open(2, false, 1, 'other'),
    ])
      expect(refuses(state, step)).toBe(true);
    expect([...reach(state, open(2, false, 1, 'k')).sessions.keys()].sort()).toEqual([0, 2]);
  });

  it('evicts a session only if the table is full and the session has long been idle', () => {
    const crowded = reach(one, open(1), advance(4), execute(0, 1));
    expect(refuses(crowded, open(2))).toBe(true);
    expect(refuses(reach(crowded, advance(10)), openInstead(2, 1))).toBe(true);
    const idle = reach(crowded, advance(11));
    for (const step of [open(2), openInstead(2, 0), openInstead(2, 7), openInstead(1, 1)])
      expect(refuses(idle, step)).toBe(true);
    expect([...reach(idle, openInstead(2, 1)).sessions.keys()].sort()).toEqual([0, 2]);
    expect(refuses(reach(one, advance(11)), openInstead(1, 0))).toBe(true);
    expect(refuses(reach(idle, advance(15)), openInstead(2, 0))).toBe(false);
  });

  it('closes a session that is live, with its replies, once', () => {
    const state = reach(one, open(1), execute(0, 1), execute(1, 1), close(0));
    expect([state.replyBytes, [...state.sessions.keys()], state.tokens.has(0)]).toEqual([12, [1], false]);
    expect(refuses(state, close(0))).toBe(true);
    // What it executed is of no use to who was its client.
    expect(state.highs.size).toBe(0);
  });

  it('evicts replies only above the size limit, each once, and never forgets an execution', () => {
    const full = reach(one, open(1), ...[1, 2, 3, 4].map((n) => execute(0, n)));
    expect(full.replyBytes).toBe(48);
    expect(refuses(full, forget(0, 1))).toBe(true);
    const wordy = reach(full, execute(1, 1));
    for (const step of [forget(0, 5), forget(0, 1, 1), forget(7, 1)]) expect(refuses(wordy, step)).toBe(true);
    const state = reach(wordy, forget(0, 1, 2));
    expect(state.replyBytes).toBe(36);
    for (const n of [1, 2]) expect(refuses(state, execute(0, n))).toBe(true);
    expect(refuses({ ...state, executed: service.init.executed }, execute(0, 1))).toBe(true);
    expect(refuses({ ...state, replyBytes: 60 }, forget(0, 1))).toBe(true);
    // What is gone is not counted again when the floor passes it, nor when its session ends.
    expect(reach(state, raise(0, 3)).replyBytes).toBe(36);
    expect(reach(state, close(0)).replyBytes).toBe(12);
  });
});

const sentOf = (...packets: [typeof client, Message<'request' | 'open' | 'close'>][]): SentPackets<RsmMessage> => {
  const sent = new SentPackets<RsmMessage>(rsmCodec.encode);
  for (const [source, message] of packets) sent.add({ source, target: replica, message });
  return sent;
};

const request = (session: number, seqno: number, ...value: number[]): Message<'request'> => ({
  tag: 'request',
  session,
  token: session,
  seqno,
  floor: 1,
  until: 100,
  value: joined([Uint8Array.from(value)]),
});

describe('the service answers', () => {
  const state = reach(one, execute(0, 1, 5), execute(0, 2, 6));
  const sent = sentOf([client, request(0, 1, 5)], [client, request(0, 2, 6)], [client, request(0, 3, 1)]);
  const reply = (seqno: number, count: number): RsmMessage => ({
    tag: 'reply',
    session: 0,
    seqno,
    time: 0,
    value: joined([Uint8Array.of(0, 0, 0, 0, 0, 0, 0, count)]),
  });
  const refused = (seqno: number, reason: Message<'refused'>['reason'], session = 0): RsmMessage => ({
    tag: 'refused',
    session,
    seqno,
    time: 0,
    reason,
  });
  const ended = (high: number | null, session = 0): RsmMessage => ({ tag: 'ended', session, time: 0, high });
  /** Long after, without the first reply. */
  const late = reach(state, execute(0, 3), execute(0, 4), open(1), execute(1, 1), forget(0, 1), advance(100));
  const why = (message: RsmMessage, s = state, set = sent, target = client): unknown => {
    const check = service.justifies(s, { source: replica, target, message }, set);
    return E.isLeft(check) ? check.left.evidence.why : undefined;
  };

  it('every retry with the reply of the single execution, even after its session ended', () => {
    expect(why(reply(1, 1))).toBeUndefined();
    expect(why(reply(2, 2))).toBeUndefined();
    expect(why(reply(2, 2), reach(state, close(0)))).toBeUndefined();
  });

  it('with no time that the log did not reach', () => {
    const early = { ...reply(1, 1), time: 5 } as RsmMessage;
    expect(why(early, reach(state, advance(4)))).toBe("the log's time is not there yet");
    expect(why(early, reach(state, advance(5)))).toBeUndefined();
  });

  it('with all replies of a request of several operations, in their order', () => {
    const value = joined([new Uint8Array(), new Uint8Array()]);
    const roomy = rsmService({ replicas, app: counter, parameters: { ...parameters, requestBytesMax: 12 } });
    const done = roomy.next(one, executeValue(0, 1, value));
    if (O.isNone(done)) throw new Error('refused');
    const set = sentOf([client, { tag: 'request', session: 0, token: 0, seqno: 1, floor: 1, until: 100, value }]);
    const [first, second] = [1, 2].map((n) => Uint8Array.of(0, 0, 0, 0, 0, 0, 0, n)) as [Uint8Array, Uint8Array];
    const replies = (...parts: Uint8Array[]): RsmMessage => ({
      ...{ tag: 'reply', session: 0, seqno: 1, time: 0, value: joined(parts) },
    });
    expect(why(replies(first, second), done.value, set)).toBeUndefined();
    for (const wrong of [replies(second, first), replies(first), replies(first, second, second), replies()])
      expect(why(wrong, done.value, set)).toBe('the request was answered otherwise');
  });

  it('with no other reply, to no other client, and not before the execution', () => {
    expect(why(reply(1, 1), one)).toBe('the request was not executed');
    expect(why(reply(1, 2))).toBe('the request was answered otherwise');
    expect(why(reply(3, 2))).toBe('the request was not executed');
    expect(why(reply(1, 1), state, sent, other)).toBe('the client did not ask this');
    expect(why(reply(1, 1), state, sentOf([client, request(0, 1, 4)]))).toBe('the client did not ask this');
  });

  it("an open with its session, to the session's owner", () => {
    const opened = (session: number, token: number): RsmMessage => ({ tag: 'opened', session, token, time: 0 });
    const asked = sentOf([client, { tag: 'open', token: 0, ordered: false, opener: '' }]);
    expect(why(opened(0, 0), state, asked)).toBeUndefined();
    for (const message of [opened(1, 0), opened(0, 8)])
      expect(why(message, state, asked)).toBe('the client did not open this session');
    expect(why(opened(0, 0), state, asked, other)).toBe('the client did not open this session');
    expect(why(opened(0, 0), state, sent)).toBe('the client did not open this session');
  });

  it('that the session table is full, to a client that sent an open', () => {
    const none: RsmMessage = { tag: 'noRoom', token: 7, time: 0 };
    const asked = sentOf([client, { tag: 'open', token: 7, ordered: false, opener: '' }]);
    expect(why(none, state, asked)).toBeUndefined();
    for (const [message, to] of [
      [none, other],
      [{ ...none, token: 8 }, client],
    ] as const)
      expect(why(message, state, asked, to)).toBe('the client did not ask for a session');
  });

  it("nothing without the session's token, unless the session has ended", () => {
    const stolen = sentOf([client, { ...request(0, 1, 5), token: 1 }], [client, { ...request(0, 1, 6), token: 1 }]);
    expect(why(reply(1, 1), state, stolen)).toBe('the client did not ask this');
    expect(why(refused(1, 'SEQNO_REUSED'), state, stolen)).toBe('the client used the seqno for one value');
    const large = sentOf([client, { ...request(0, 1, 1, 2, 3, 4), token: 1 }]);
    expect(why(refused(1, 'REQUEST_TOO_LARGE'), state, large)).toBe('the client sent no request that is too large');
    for (const reason of ['REPLY_GONE', 'TOO_LATE'] as const)
      expect(why(refused(1, reason), late, stolen)).toBeDefined();
    expect(why(ended(null), reach(state, close(0)), stolen)).toBeUndefined();
  });

  it('that a request is too large, only if it is', () => {
    const large = sentOf([client, request(0, 1, 1, 2, 3, 4)]);
    expect(why(refused(1, 'REQUEST_TOO_LARGE'), state, large)).toBeUndefined();
    for (const [seqno, set] of [
      [2, large],
      [1, sent],
    ] as const)
      expect(why(refused(seqno, 'REQUEST_TOO_LARGE'), state, set)).toBe('the client sent no request that is too large');
  });

  it('that a seqno was reused, only if it was', () => {
    const reused = sentOf([client, request(0, 1, 5)], [client, request(0, 1, 6)], [client, request(0, 3, 6)]);
    expect(why(refused(1, 'SEQNO_REUSED'), state, reused)).toBeUndefined();
    expect(why(refused(1, 'SEQNO_REUSED'))).toBe('the client used the seqno for one value');
    expect(why(refused(3, 'SEQNO_REUSED'), state, reused)).toBe('nothing was executed under this seqno');
  });

  it('that the reply is gone, only if it is', () => {
    const gone = 'the reply is kept, or there was none';
    expect(why(refused(1, 'REPLY_GONE'), late)).toBeUndefined();
    expect(why(refused(2, 'REPLY_GONE'), late)).toBe(gone);
    expect(why(refused(3, 'REPLY_GONE'), late)).toBe(gone);
    expect(why(refused(1, 'REPLY_GONE'), state)).toBe(gone);
    expect(why(refused(1, 'REPLY_GONE'), late, sentOf([client, request(0, 1, 4)]))).toBe('the client did not ask this');
  });

  it("that a request is too late, only if a copy's deadline passed without its execution", () => {
    const never = 'the request was executed, or may be';
    const over = reach(state, advance(100));
    expect(why(refused(3, 'TOO_LATE'), over)).toBeUndefined();
    expect(why(refused(3, 'TOO_LATE'), reach(state, advance(99)))).toBe(never);
    expect(why(refused(1, 'TOO_LATE'), over)).toBe(never);
    expect(why(refused(4, 'TOO_LATE'), over)).toBe(never);
    // Two programs use one session: what one named an earlier time for was executed for the other.
    const copies = sentOf([client, { ...request(0, 1, 5), until: 50 }], [client, request(0, 1, 5)]);
    expect(why(refused(1, 'TOO_LATE'), over, copies)).toBeUndefined();
  });

  it('that a session has ended, only if it has, and with its highest seqno if it was evicted', () => {
    const closed = reach(state, close(0));
    expect(why(ended(null), closed)).toBeUndefined();
    expect(why(ended(2), closed)).toBe('another request was its last');
    const gaveRoom = reach(state, open(1), advance(11), openInstead(2, 0));
    for (const high of [2, null]) expect(why(ended(high), gaveRoom)).toBeUndefined();
    // One less, and its client would ask again for what was executed.
    for (const high of [0, 1, 3]) expect(why(ended(high), gaveRoom)).toBe('another request was its last');
    expect(why(ended(null))).toBe('the session has not ended');
    expect(why(ended(null, 9), gaveRoom)).toBe('the session has not ended');
    expect(why(ended(null), gaveRoom, sentOf([client, request(1, 1)]))).toBe('the client did not ask this');
    expect(why(ended(null), gaveRoom, sent, other)).toBe('the client did not ask this');
  });

  it('with a redirect at any time, and does not constrain packets that no replica sent', () => {
    expect(why({ tag: 'redirect', view: { seqno: 9, proposer: 1 } })).toBeUndefined();
    const forged = { source: client, target: client, message: reply(9, 9) };
    expect(E.isRight(service.justifies(state, forged, sent))).toBe(true);
  });
});

describe('the service accepts', () => {
  const code = (step: RsmStep, sent: SentPackets<RsmMessage>): string | undefined => {
    const check = service.asked(step, sent);
    return E.isLeft(check) ? check.left.code : undefined;
  };

  it('only requests that their client sent', () => {
    const sent = sentOf(
      [client, { tag: 'open', token: 7, ordered: false, opener: '' }],
      [client, { ...request(0, 3, 5), floor: 2 }],
      [other, request(0, 4, 5)],
      [client, { tag: 'close', session: 0, token: 0 }],
      [other, { tag: 'close', session: 1, token: 1 }],
    );
    for (const step of [open(7), openInstead(7, 1), raise(0, 2), execute(0, 3, 5), close(0), forget(4, 1), advance(9)])
      expect(code(step, sent)).toBeUndefined();
    const others = [
      open(7, true),
      open(8),
      close(1),
      { ...execute(0, 3, 5), until: 101 } as RsmStep,
      raise(0, 1),
      raise(1, 2),
      execute(0, 3, 6),
      execute(0, 4, 5),
    ];
    const stolen = [raise(0, 2), execute(0, 3, 5), close(0)].map((step) => ({ ...step, token: 9 }) as RsmStep);
    for (const step of [...others, ...stolen, execute(1, 3, 5)]) expect(code(step, sent)).toBe('EXECUTED_UNASKED');
  });
});
