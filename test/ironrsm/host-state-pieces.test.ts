/** A host that receives a state in pieces. */
import { describe, expect, test } from 'vitest';
import { natMax } from '../../src/spec/nat.js';
import { defaultParameters, firstLimits } from '../../systems/ironrsm/shared/configuration.js';
import {
  type Cursor,
  digestOf,
  type Message,
  requestDigest,
  type SessionsRecord,
  sessionsCodec,
} from '../../systems/ironrsm/shared/messages.js';
import { stateOf } from './host-state.js';
import {
  answers,
  ballot,
  batchOf,
  bytesOf,
  execute,
  firstCursor,
  having,
  heartbeat,
  type LoneReplica,
  messagesOf,
  open,
  request,
  supply,
  valueWith,
} from './lone-replica.js';
import { clientAt, membershipOf, replicaAt } from './recorder.js';
import type { RecordingIo } from './recording-io.js';

const piece = (opn: number, at: Cursor, bytes: Uint8Array, next: Cursor | null): Message<'statePiece'> => ({
  tag: 'statePiece',
  opn,
  at,
  bytes,
  next,
  digest: digestOf(bytes),
});

const requestedOpns = (io: RecordingIo): number[] => messagesOf('catchUpRequest', io.sent).map((m) => m.opn);

describe('a transferred state', () => {
  const record: SessionsRecord = {
    time: 70,
    uses: 30,
    nextSession: 9,
    sessions: [
      { id: 0, token: 0, floor: 5, high: 0, ordered: false, opener: '', use: 30, usedAt: 70 },
      { id: 3, token: 3, floor: 2, high: 3, ordered: true, opener: '', use: 20, usedAt: 60 },
    ],
    done: [
      { session: 3, seqno: 2, digest: 66, reply: null },
      { session: 3, seqno: 3, digest: 77, reply: bytesOf('three') },
    ],
    first: 20,
    ended: [
      { session: 8, high: 0 },
      { session: 1, high: 7 },
    ],
    membership: {
      ...membershipOf([0, 0, 0]),
      limits: { ...firstLimits(defaultParameters), sessionsMax: 2, sessionIdleMs: 0 },
    },
  };
  const sessions = sessionsCodec.encode(record);
  const half: Cursor = { tag: 'sessions', offset: 10 };
  const app: Cursor = { tag: 'app', after: null };
  const rest: Cursor = { tag: 'app', after: bytesOf('1') };
  const pieces = [
    piece(40, firstCursor, sessions.subarray(0, 10), half),
    piece(40, half, sessions.subarray(10), app),
    piece(40, app, bytesOf('["p"]'), rest),
    piece(40, rest, bytesOf('["q"]'), null),
  ] as const;

  const receiving = (count: number, parameters = {}): LoneReplica => {
    const lone = having(2, { retransmitPeriodMs: 50, ...parameters });
    for (const one of pieces.slice(0, count)) lone.take(2, one);
    return lone;
  };

  test('is requested piece by piece from the sender of the first piece', () => {
    const lone = receiving(0);
    for (const { next, ...one } of pieces.slice(0, 3)) {
      const io = lone.take(2, { ...one, next });
      expect(io.sent).toEqual([
        { source: lone.me, target: replicaAt(2), message: { tag: 'stateRequest', opn: 40, at: next } },
      ]);
    }
    expect(lone.host.transfer.inbound).toMatchObject({
      supplier: replicaAt(2),
      opn: 40,
      at: rest,
      app: ['p'],
      tries: 0,
    });
    expect([...(lone.host.transfer.inbound?.sessions ?? [])]).toEqual([
      [0, sessions.slice(0, 10)],
      [10, sessions.slice(10)],
    ]);
    expect(lone.host.executor.opsComplete).toBe(2);
  });

  test('replaces the whole local state once it is complete, and catch-up continues from there', () => {
    const lone = receiving(3, { viewTimeoutMs: 1_000_000 });
    lone.take(0, { tag: '2b', ballot: ballot(9, 0), opn: 39, digest: digestOf(batchOf()) });
    lone.take(0, { tag: '2b', ballot: ballot(9, 0), opn: 41, digest: digestOf(batchOf()) });
    lone.step([0, supply(39, [batchOf(), batchOf(), batchOf()], 42)]);
    lone.step(
      [clientAt(0), request(6)],
      [clientAt(0), request(4)],
      [clientAt(1), { tag: 'open', token: 1, ordered: false, opener: '' }],
    );
    const io = lone.take(2, pieces[3]);
    const { executor, transfer, learner, election } = lone.host;
    expect(lone.executed).toEqual(['p', 'q']);
    expect([...executor.sessions.live.keys()]).toEqual([0, 3]);
    expect(executor.sessions.live.get(3)).toEqual({
      token: 3,
      floor: 2,
      high: 3,
      ordered: true,
      opener: '',
      use: 20,
      usedAt: 60,
    });
    expect([...executor.sessions.tokens]).toEqual([0, 3].map((token) => [token, token]));
    const { ended } = executor.sessions;
    expect([ended.first, ended.next, ended.at(20), ended.at(21)]).toEqual([20, 22, ...record.ended]);
    expect([executor.time, executor.sessions.uses, executor.sessions.nextId, executor.sessions.replyBytes]).toEqual([
      70, 30, 9, 5,
    ]);
    expect([...executor.sessions.done.values()]).toEqual(record.done);
    // Operations 40 and 41 were supplied, and follow at once.
    expect([executor.opsComplete, executor.logStart, executor.log.size]).toEqual([42, 40, 2]);
    expect([...learner.slots.keys()]).toEqual([]);
    expect([...transfer.supplied.keys()]).toEqual([]);
    expect(transfer.inbound).toBe(undefined);
    expect([...election.fresh.values()]).toEqual([execute(6), open(1, 1)]);
    expect(transfer.source).toBe(replicaAt(2));
    expect(requestedOpns(io)).toEqual([42]);
  });

  test('gives the same replies as at its sender, for executed requests and ended sessions', () => {
    const lone = receiving(0);
    const digest = requestDigest(valueWith('r2'));
    const done = record.done.map((one) => ({ ...one, digest }));
    const bytes = sessionsCodec.encode({ ...record, done });
    lone.step([2, piece(40, firstCursor, bytes, app)], [2, piece(40, app, bytesOf('[]'), null)]);
    const asked = [request(3, { session: 3 }), request(2, { session: 3 }), request(1, { session: 1 })];
    const io = lone.step(...[...asked, request(1, { session: 2 })].map((message) => [clientAt(0), message] as const));
    expect(answers(io)).toEqual(['3/3 SEQNO_REUSED', '3/2 REPLY_GONE', '1 ended 7', '2 ended null']);
    expect(lone.host.executor.sessions.done.get(3 * 1024 + 3)?.reply?.buffer.byteLength).toBeLessThan(20_000);
  });

  test('evicts the same sessions and replies as at its sender', () => {
    const few = { sessionsMax: 3, sessionIdleMs: 10, replyBytesMax: 1024, retainOpsMax: 0 };
    const sender = having(1, few);
    const receiver = having(2, few);
    const long = (seqno: number, session: number, floor = 1) =>
      execute(seqno, { session, floor, value: valueWith(...Array.from({ length: 60 }, () => '')) });
    // Session 0 ends; then 2 is idle longest, and has the oldest reply.
    sender.decide(0, open(1, 1), open(2, 2));
    sender.decideAt(11, open(3, 3), long(1, 2), long(1, 3), long(1, 1));
    sender.take(2, { tag: 'catchUpRequest', opn: 0 });
    let at: Cursor | null = firstCursor;
    while (at !== null) {
      const io: RecordingIo = sender.take(2, { tag: 'stateRequest', opn: 3, at });
      const [sent] = messagesOf('statePiece', io.sent);
      if (sent === undefined) throw new Error('no piece');
      receiver.take(2, sent);
      at = sent.next;
    }
    expect(receiver.host.executor.opsComplete).toBe(3);
    const batches = [
      [long(2, 1), open(4, 4)],
      [open(4, 4), long(1, 4), long(2, 3, 2)],
      [open(5, 5), open(6, 6)],
      [long(2, 5), open(7, 7), long(1, 7)],
    ];
    batches.forEach((requests, i) => {
      const ended = sender.host.executor.sessions.ended.next;
      for (const one of [sender, receiver]) one.decideAt(11 + 11 * i, ...requests);
      expect(sender.host.executor.sessions.ended.next > ended).toBe(i > 0);
      const [theirs, mine] = [sender, receiver].map((one) =>
        [...stateOf(one.host)].filter(([name]) => /^executor\.(sessions|tokens|ended|done)#/.test(name)).sort(),
      );
      expect(mine).toEqual(theirs);
    });
  });

  test("replaces the LRU order of the replica's own sessions", () => {
    const lone = receiving(0, { sessionsMax: 2, sessionIdleMs: 0 });
    for (let seqno = 2; seqno < 35; seqno++) lone.decide(0, execute(seqno));
    expect(answers(lone.decideAt(1, open(1), open(2), open(3)))).toEqual(['1 opened 1', '2 opened 2', '3 noRoom']);
    // What bounds sessions comes with them.
    const limits = { ...record.membership.limits, sessionsMax: 2, sessionIdleMs: 0 };
    const theirs = sessionsCodec.encode({ ...record, membership: { ...record.membership, limits } });
    for (const one of [piece(40, firstCursor, theirs, app), pieces[2], pieces[3]]) lone.take(2, one);
    expect(lone.host.executor.sessions.uses).toBe(30);
    expect(answers(lone.decideAt(80, open(4)))).toEqual(['4 opened 9']);
    expect([...lone.host.executor.sessions.live.keys()]).toEqual([0, 9]);
  });

  test('accepts only the next piece, from its supplier, and only once', () => {
    const lone = receiving(1);
    expect(lone.ignores(0, pieces[1])).toBe(true);
    expect(lone.ignores(2, pieces[0])).toBe(true);
    expect(lone.ignores(2, pieces[2])).toBe(true);
    expect(lone.ignores(2, { ...pieces[1], opn: 41 })).toBe(true);
    lone.take(2, pieces[1]);
    expect(lone.ignores(2, pieces[1])).toBe(true);
    expect(lone.ignores(2, pieces[3])).toBe(true);
    lone.take(2, pieces[2]);
    expect(lone.ignores(2, pieces[2])).toBe(true);
  });

  test('is ignored if it starts in the middle, or is not ahead of this replica', () => {
    const lone = receiving(0);
    expect(lone.ignores(2, pieces[2])).toBe(true);
    expect(lone.ignores(2, piece(2, firstCursor, sessions, app))).toBe(true);
  });

  test('is abandoned if a piece fails its digest or does not fit, or if the sessions cannot be read', () => {
    for (const [count, bad] of [
      [0, { ...pieces[0], digest: digestOf(bytesOf('other')) }],
      [2, { ...pieces[2], digest: digestOf(bytesOf('other')) }],
      [2, piece(40, app, bytesOf('?'), rest)],
      [1, piece(40, half, bytesOf('?'), null)],
    ] as const) {
      const lone = receiving(count);
      expect(lone.take(2, bad).sent).toEqual([]);
      expect(lone.host.transfer.inbound).toBe(undefined);
      expect(lone.executed).toEqual(['r1']);
      expect(lone.host.executor.opsComplete).toBe(2);
      lone.take(0, pieces[0]);
      expect(lone.host.transfer.inbound?.supplier).toBe(replicaAt(0));
    }
  });

  test('is abandoned if the next piece is impossible, so that a transfer ends whatever its supplier sends', () => {
    for (const [count, bad] of [
      [0, piece(40, firstCursor, sessions.subarray(0, 10), firstCursor)],
      [0, piece(40, firstCursor, sessions.subarray(0, 10), { tag: 'sessions', offset: 11 })],
      [0, piece(40, firstCursor, new Uint8Array(), firstCursor)],
      [0, piece(40, firstCursor, sessions, rest)],
      [0, piece(40, firstCursor, sessions, null)],
      [2, piece(40, app, bytesOf('["p"]'), firstCursor)],
      [2, piece(40, app, bytesOf('["p"]'), app)],
    ] as const) {
      const lone = receiving(count);
      expect(lone.take(2, bad).sent).toEqual([]);
      expect(lone.host.transfer.inbound).toBe(undefined);
    }
  });

  test('is refused if its sessions are inconsistent', () => {
    const [one, other] = record.sessions;
    const [, reply] = record.done;
    const [gone] = record.ended;
    if (one === undefined || other === undefined || reply === undefined || gone === undefined)
      throw new Error('the record has two of each');
    for (const [installed, wrong] of [
      [true, {}],
      [false, { sessions: [one, { ...one, token: 7 }, other] }],
      [false, { sessions: [other, one] }],
      [false, { sessions: [one, { ...other, token: one.token }] }],
      [false, { nextSession: 3, ended: [] }],
      [false, { nextSession: 8 }],
      [false, { ended: [gone, gone] }],
      [false, { ended: [gone, { ...gone, session: 3 }] }],
      [false, { sessions: [one, { ...other, use: one.use }] }],
      [false, { sessions: [one, { ...other, use: record.uses + 1 }] }],
      [false, { sessions: [one, { ...other, high: other.floor + 1024 }] }],
      [false, { first: natMax }],
      [true, { first: natMax - 2 }],
      [false, { membership: { ...record.membership, members: [] } }],
      [
        false,
        { membership: { ...record.membership, members: [...record.membership.members, ...record.membership.members] } },
      ],
      [false, { done: [{ ...reply, session: 1 }] }],
      [false, { done: [reply, reply] }],
      [false, { done: [{ ...reply, seqno: 1 }] }],
      [false, { done: [{ ...reply, seqno: 4 }] }],
      [false, { done: [{ ...reply, seqno: 4 }, reply] }],
    ] as const) {
      const lone = having(2);
      lone.take(2, piece(40, firstCursor, sessionsCodec.encode({ ...record, ...wrong }), app));
      lone.take(2, pieces[2]);
      lone.take(2, pieces[3]);
      expect(lone.host.transfer.inbound).toBe(undefined);
      expect([wrong, lone.host.executor.opsComplete]).toEqual([wrong, installed ? 40 : 2]);
    }
  });

  test('is abandoned once this replica has executed as much', () => {
    const lone = receiving(0);
    lone.take(2, piece(4, firstCursor, sessions, app));
    lone.decide(0, execute(2));
    expect(lone.host.transfer.inbound).not.toBe(undefined);
    lone.decide(0, execute(3));
    expect(lone.host.transfer.inbound).toBe(undefined);
  });

  test('is requested again a few times if nothing arrives, and then from another replica', () => {
    const lone = receiving(2, { transferTriesMax: 2 });
    lone.step([2, heartbeat(ballot(1, 0), { opsComplete: 40 })], [0, heartbeat(ballot(1, 0), { opsComplete: 40 })]);
    const asked: unknown[] = [];
    const waits: number[] = [];
    // The first check finds that it executed something, the second that a piece came since.
    lone.at(lone.host.timers.nextProgressCheckMs);
    for (let i = 0; i < 5; i++) {
      const io = lone.at(lone.host.timers.nextProgressCheckMs);
      waits.push(lone.host.timers.retransmitMs);
      expect(messagesOf('catchUpRequest', io.sent)).toHaveLength(i === 4 ? 1 : 0);
      asked.push(messagesOf('stateRequest', io.sent).map((m) => [m.opn, m.at, lone.host.transfer.inbound?.tries]));
    }
    expect(asked).toEqual([[], [[40, app, 1]], [[40, app, 2]], [], []]);
    // No longer waits for a supplier that may be gone; for another one again.
    expect(waits).toEqual([50, 50, 50, 50, 100]);
    expect(lone.host.transfer.inbound).toBe(undefined);
  });

  test('resets its retry count with each piece', () => {
    const lone = receiving(2);
    for (let i = 0; i < 4; i++) lone.at(lone.host.timers.nextProgressCheckMs);
    expect(lone.host.transfer.inbound?.tries).toBeGreaterThan(0);
    lone.take(2, pieces[2]);
    expect(lone.host.transfer.inbound).toMatchObject({ tries: 0, fresh: true });
  });

  test('keeps both the receiver and the sender awake', () => {
    for (const message of [pieces[0], { tag: 'catchUpRequest', opn: 0 } as const]) {
      const lone = having(2, {
        retainOpsMax: 0,
        heartbeatPeriodMs: 50,
        viewTimeoutMs: 1_000_000,
        retransmitPeriodMs: 50,
      });
      for (let i = 0; i < 3; i++) lone.at(lone.nowMs + 100_000);
      const quiet = lone.host.wakeAtMs();
      lone.take(2, message);
      expect(lone.host.wakeAtMs()).toBeLessThan(quiet);
    }
  });
});
