/**
 * Which session gives room, and whose replies go: the host against a plain reading of README.md, "Executing a batch",
 * on random batches; and what it costs.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { UseOrder } from '../../src/replication/host/use-order.js';
import type { Request } from '../../systems/ironrsm/shared/messages.js';
import { sized } from '../campaign-size.js';
import { answers, close, execute, LoneReplica, open, valueWith } from './lone-replica.js';
import { anyRecorder, recorder } from './recorder.js';

const parameters = { sessionsMax: 4, sessionShare: 2, sessionIdleMs: 3, sessionWindow: 4, replyBytesMax: 40 };

/** Answers each operation with itself. */
const echo = {
  ...anyRecorder,
  apply: (state: unknown, operation: Uint8Array) => ({
    state: recorder.apply(state as readonly string[], operation, 0).state,
    reply: operation,
  }),
};

/** Some requests have no operation: their replies are empty, and are replies all the same. */
const valueFor = (session: number, seqno: number): Uint8Array =>
  valueWith(...Array.from({ length: seqno % 3 }, () => `${session}/${seqno}`));

/** Whose key a token was drawn by: a third has none. */
const openerOf = (token: number): string => ['', 'k', 'l'][token % 3] as string;

type Asked =
  | { readonly tag: 'open'; readonly token: number }
  | { readonly tag: 'close'; readonly session: number }
  | { readonly tag: 'execute'; readonly session: number; readonly seqno: number; readonly ahead: number };

/** The rules, by lists that are searched. */
class PlainSessions {
  time = 0;
  uses = 0;
  next = 0;
  sessions: {
    id: number;
    token: number;
    floor: number;
    high: number;
    opener: string;
    use: number;
    usedAt: number;
  }[] = [];
  done: { session: number; seqno: number; reply: number | null }[] = [];
  ended: { session: number; high: number }[] = [];

  /** Executes one request; the answer in short. */
  run(asked: Asked): string[] {
    if (asked.tag === 'open') return this.#open(asked.token);
    if (asked.tag === 'execute') return this.#execute(asked.session, asked.seqno, asked.ahead);
    this.#drop(asked.session);
    return [];
  }

  #oldest(among = this.sessions) {
    return [...among].sort((a, b) => a.use - b.use)[0];
  }

  #drop(id: number): void {
    this.sessions = this.sessions.filter((s) => s.id !== id);
    this.done = this.done.filter((d) => d.session !== id);
  }

  #end(session = this.#oldest()): void {
    if (session === undefined) return;
    this.#drop(session.id);
    this.ended = [...this.ended, { session: session.id, high: session.high }].slice(-parameters.sessionsMax);
  }

  #open(token: number): string[] {
    const known = this.sessions.find((s) => s.token === token);
    if (known !== undefined) return [`${token} opened ${known.id}`];
    const opener = openerOf(token);
    const own = this.sessions.filter((s) => s.opener === opener && opener !== '');
    const oldest = this.#oldest();
    if (own.length === parameters.sessionShare) this.#end(this.#oldest(own));
    else if (oldest !== undefined && this.sessions.length === parameters.sessionsMax) {
      if (this.time - oldest.usedAt <= parameters.sessionIdleMs) return [`${token} noRoom`];
      this.#end(oldest);
    }
    const id = this.next++;
    this.sessions.push({ id, token, floor: 1, high: 0, opener, use: ++this.uses, usedAt: this.time });
    return [`${token} opened ${id}`];
  }

  #execute(id: number, seqno: number, ahead: number): string[] {
    const session = this.sessions.find((s) => s.id === id);
    if (session === undefined) {
      const high = this.ended.find((s) => s.session === id)?.high ?? null;
      return id < this.next ? [`${id} ended ${high}`] : [];
    }
    session.floor = Math.max(session.floor, seqno - ahead);
    this.done = this.done.filter((d) => d.session !== id || d.seqno >= session.floor);
    if (seqno < session.floor || seqno >= session.floor + parameters.sessionWindow) return [];
    const text = Array.from({ length: seqno % 3 }, () => `${id}/${seqno}`).join(' ');
    const known = this.done.find((d) => d.session === id && d.seqno === seqno);
    if (known !== undefined) return [known.reply === null ? `${id}/${seqno} REPLY_GONE` : `${id}/${seqno} = ${text}`];
    const given = { session: id, seqno, reply: valueFor(id, seqno).length };
    this.done.push(given);
    Object.assign(session, { high: Math.max(session.high, seqno), use: ++this.uses, usedAt: this.time });
    for (;;) {
      const kept = this.done.filter((d) => d.reply !== null && d !== given);
      const bytes = this.done.reduce((sum, d) => sum + (d.reply ?? 0), 0);
      const oldest = this.#oldest(this.sessions.filter((s) => kept.some((d) => d.session === s.id)));
      if (bytes <= parameters.replyBytesMax || oldest === undefined) return [`${id}/${seqno} = ${text}`];
      for (const one of kept) if (one.session === oldest.id) one.reply = null;
    }
  }
}

const requestOf = (asked: Asked): Request => {
  if (asked.tag === 'open') return open(asked.token, 0, false, openerOf(asked.token));
  if (asked.tag === 'close') return close(asked.session);
  const { session, seqno, ahead } = asked;
  return execute(seqno, { session, floor: Math.max(1, seqno - ahead), value: valueFor(session, seqno) });
};

const session = fc.nat(9);
const anyAsked: fc.Arbitrary<Asked> = fc.oneof(
  { weight: 3, arbitrary: fc.record({ tag: fc.constant('open' as const), token: fc.nat(20) }) },
  { weight: 1, arbitrary: fc.record({ tag: fc.constant('close' as const), session }) },
  {
    weight: 8,
    arbitrary: fc.record({
      ...{ tag: fc.constant('execute' as const), session },
      ...{ seqno: fc.integer({ min: 1, max: 8 }), ahead: fc.nat(4) },
    }),
  },
);

describe('the sessions of a replica', () => {
  test('match a naive model of the rules for any execution, and execute nothing twice', async () => {
    const batches = fc.array(fc.tuple(fc.nat(3), fc.array(anyAsked, { minLength: 1, maxLength: 8 })), {
      minLength: 10,
      maxLength: 25,
    });
    const met = new Set<string>();
    await fc.assert(
      fc.property(batches, (all) => {
        const lone = new LoneReplica(parameters, echo);
        const plain = new PlainSessions();
        for (const [pause, batch] of all) {
          plain.time += pause;
          const io = lone.decideAt(plain.time, ...batch.map(requestOf));
          expect(answers(io)).toEqual(batch.flatMap((asked) => plain.run(asked)));
          for (const { message } of io.sent) met.add(message.tag === 'refused' ? message.reason : message.tag);
          const { live, done, ended, uses } = lone.host.executor.sessions;
          expect([...live].map(([id, { ordered: _, ...rest }]) => ({ id, ...rest }))).toEqual(plain.sessions);
          const kept = [...done.values()].map((d) => [d.session, d.seqno, d.reply?.length ?? null]);
          expect(kept.sort()).toEqual(plain.done.map((d) => [d.session, d.seqno, d.reply]).sort());
          const gone = Array.from({ length: ended.next - ended.first }, (_, i) => ended.at(ended.first + i));
          expect([gone, uses]).toEqual([plain.ended, plain.uses]);
        }
        const times = new Map<string, number>();
        for (const text of lone.executed) times.set(text, (times.get(text) ?? 0) + 1);
        for (const [text, count] of times) expect(count).toBe(Number(text.split('/')[1]) % 3);
      }),
      { numRuns: sized(25, 60) },
    );
    for (const tag of ['opened', 'noRoom', 'ended', 'reply', 'REPLY_GONE']) expect(met).toContain(tag);
  });
});

describe('the LRU order', () => {
  /** Sessions that count how often all of them are looked at. */
  class Counted extends Map<number, { use: number }> {
    walks = 0;
    override [Symbol.iterator](): MapIterator<[number, { use: number }]> {
      this.walks++;
      return super[Symbol.iterator]();
    }
  }

  test('scans all N sessions once per N evictions or uses, not on each', () => {
    const live = new Counted();
    let uses = 0;
    for (let id = 0; id < 1000; id++) live.set(id, { use: ++uses });
    const order = new UseOrder(live);
    for (let id = 1000; id < 3000; id++) {
      expect(order.first()).toBe(id - 1000);
      expect(order.first()).toBe(id - 1000);
      live.delete(id - 1000);
      live.set(id, { use: ++uses });
    }
    expect(live.walks).toBe(2);
    for (const [, one] of [...live].reverse()) one.use = ++uses;
    const before = live.walks;
    expect(order.first()).toBe(2999);
    expect(live.walks).toBe(before + 1);
  });

  test('omits a skipped session until it is used again', () => {
    const live = new Map([1, 2, 3].map((id) => [id, { use: id }]));
    const order = new UseOrder(live);
    for (const id of [1, 2, 3]) {
      expect(order.first()).toBe(id);
      order.pass();
    }
    expect(order.first()).toBe(undefined);
    live.set(2, { use: 4 });
    expect(order.first()).toBe(2);
  });
});
