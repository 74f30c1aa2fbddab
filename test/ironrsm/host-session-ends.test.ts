/** One replica alone: how its sessions end, and what it then answers (README.md, "Executing a batch"). */
import { describe, expect, test } from 'vitest';
import { natMax } from '../../src/spec/nat.js';
import { type SessionsRecord, sessionIdsMax } from '../../systems/ironrsm/shared/messages.js';
import { changesOf, stateOf } from './host-state.js';
import {
  answers,
  close,
  execute,
  LoneReplica,
  leadingWithSessions,
  open,
  request,
  valueWith,
  votedFor,
  withSessions,
} from './lone-replica.js';
import { clientAt } from './recorder.js';

const idleMs = 100;
/** A table with room for three. */
const three = { sessionsMax: 3, sessionIdleMs: idleMs };

const liveOf = (lone: LoneReplica): number[] => [...lone.host.executor.sessions.live.keys()];

/** The sessions that gave room, each with its position before it and its high behind it. */
const endedOf = ({ host }: LoneReplica): (number | undefined)[][] => {
  const { ended } = host.executor.sessions;
  const positions = Array.from({ length: ended.next - ended.first }, (_, i) => ended.first + i);
  return positions.map((p) => [p, ended.at(p)?.session, ended.at(p)?.high]);
};

/** What changed of the sessions. */
const changedBy = (lone: LoneReplica, act: () => unknown): string[] => {
  const before = stateOf(lone.host);
  const usesBefore = lone.host.executor.sessions.uses;
  act();
  const changed = changesOf(before, stateOf(lone.host)).filter((name) =>
    /^executor\.(sessions|tokens|ended|done)#/.test(name),
  );
  return lone.host.executor.sessions.uses === usesBefore ? changed : [...changed, 'uses'];
};

describe('an open', () => {
  test('that is retried gets its session even if the table is full, and does not count as a use', () => {
    const lone = withSessions(3, three);
    const changed = changedBy(lone, () => {
      expect(answers(lone.decideAt(10 * idleMs, open(1, 1), open(1, 5)))).toEqual(['1 opened 1', '1 opened 1']);
    });
    expect(changed).toEqual([]);
  });

  test('is refused by a full table while the least recently used session is still active, and changes nothing', () => {
    const lone = withSessions(3, three);
    lone.decideAt(50, execute(1));
    const changed = changedBy(lone, () => {
      expect(answers(lone.decideAt(idleMs, open(7, 7), open(8, 8)))).toEqual(['7 noRoom', '8 noRoom']);
    });
    expect(changed).toEqual([]);
    expect(lone.host.executor.sessions.nextId).toBe(3);
    // It may ask again, and finds room then.
    expect(answers(lone.decideAt(idleMs + 1, open(7, 7)))).toEqual(['7 opened 3']);
  });

  test('evicts the longest-idle session with its replies, and remembers its highest seqno', () => {
    const lone = withSessions(3, three);
    lone.decideAt(0, execute(2, { session: 1 }), execute(1), execute(1, { session: 1 }));
    expect(answers(lone.decideAt(idleMs + 1, open(3, 3), open(4, 4)))).toEqual(['3 opened 3', '4 opened 4']);
    expect(liveOf(lone)).toEqual([1, 3, 4]);
    expect([...lone.host.executor.sessions.tokens.keys()]).toEqual([1, 3, 4]);
    // Session 2 was opened last, and executed nothing since.
    expect(endedOf(lone)).toEqual([
      [0, 2, 0],
      [1, 0, 1],
    ]);
    expect([...lone.host.executor.sessions.done.values()].map((d) => d.session)).toEqual([1, 1]);
    expect(answers(lone.decideAt(idleMs + 1, open(5, 5)))).toEqual(['5 opened 5']);
    expect(endedOf(lone)).toContainEqual([2, 1, 2]);
    expect(lone.host.executor.sessions.replyBytes).toBe(0);
    // The others were opened just now.
    expect(answers(lone.decideAt(idleMs + 1, open(6, 6)))).toEqual(['6 noRoom']);
  });

  test('evicts a session even if another replica leads, because only the log decides', () => {
    const lone = withSessions(3, { ...three, sessionIdleMs: 0 });
    expect(answers(lone.decide(2, execute(1)))).toEqual([]);
    lone.decideAt(1);
    expect(answers(lone.decide(2, open(3, 3), open(4, 4), open(5, 5), open(6, 6)))).toEqual([]);
    expect(liveOf(lone)).toEqual([3, 4, 5]);
  });

  test('does not count a retry answered from the reply cache as a use of its session', () => {
    const lone = withSessions(3, three);
    lone.decideAt(0, execute(1), execute(1, { session: 1 }), execute(1, { session: 2 }));
    expect(answers(lone.decideAt(idleMs + 1, execute(1), open(3, 3)))).toEqual(['0/1 = 1', '3 opened 3']);
    expect(liveOf(lone)).toEqual([1, 2, 3]);
  });

  test('repeated endlessly by an unauthorized sender evicts no active session', () => {
    const lone = withSessions(2, three);
    let opened = 0;
    for (let turn = 1; turn <= 40; turn++) {
      const io = lone.decideAt(turn * 30, open(100 + turn, 9), execute(turn, { session: turn % 2, floor: turn }));
      opened += answers(io).filter((answer) => answer.includes('opened')).length;
    }
    expect(liveOf(lone).slice(0, 2)).toEqual([0, 1]);
    expect(lone.executed).toHaveLength(40);
    // It lives off what it opened itself.
    expect(opened).toBe(10);
  });

  test("evicts no session that was used within the last opens, even if the log's time jumps ahead", () => {
    const lone = withSessions(3, three);
    let ms = 0;
    for (let turn = 1; turn <= 5; turn++) {
      lone.decideAt(ms, execute(turn, { floor: turn }));
      for (let i = 1; i <= 2; i++) {
        ms += 1_000_000;
        expect(answers(lone.decideAt(ms, open(100 * turn + i)))).toHaveLength(1);
      }
    }
    expect(liveOf(lone)[0]).toBe(0);
    expect(lone.host.executor.sessions.nextId).toBe(13);
    lone.decideAt(ms + 1_000_000, open(7));
    expect(liveOf(lone)).not.toContain(0);
  });

  test('changes and evicts nothing once the IDs are exhausted', () => {
    const lone = new LoneReplica({ ...three, sessionsMax: 1 });
    const last: SessionsRecord = {
      ...{ time: 0, uses: 0, nextSession: sessionIdsMax - 1 },
      ...{ sessions: [], done: [], first: 0, ended: [], membership: lone.host.members.current },
    };
    lone.host.executor.install({ opn: 0, app: [], sessions: last });
    expect(answers(lone.decide(1, open(1)))).toEqual([`1 opened ${sessionIdsMax - 1}`]);
    expect(answers(lone.decide(1, execute(1, { session: sessionIdsMax - 1, client: 0 })))).toHaveLength(1);
    const [key] = lone.host.executor.sessions.done.keys();
    expect(key).toBeLessThanOrEqual(natMax);
    expect(answers(lone.decideAt(10 * idleMs, open(2)))).toEqual([]);
    expect(liveOf(lone)).toEqual([sessionIdsMax - 1]);
  });
});

describe('a close', () => {
  const message = (session: number, token = session) => ({ tag: 'close', session, token }) as const;

  test('goes through the log, drops the session with its replies, and gets no reply', () => {
    const lone = leadingWithSessions();
    lone.take(clientAt(1), request(1, { session: 1 }));
    votedFor(lone, 1);
    expect(lone.host.executor.sessions.done.size).toBe(1);
    // Who closes may have moved since.
    const held = lone.take(clientAt(8), message(1));
    expect([...lone.host.election.fresh.values()]).toEqual([{ ...close(1), client: clientAt(8) }]);
    const io = votedFor(lone, 2);
    expect([...answers(held), ...answers(io)]).toEqual([]);
    expect(liveOf(lone)).toEqual([0, 2]);
    expect([...lone.host.executor.sessions.tokens.keys()]).toEqual([0, 2]);
    expect([
      lone.host.executor.sessions.done.size,
      lone.host.executor.sessions.replyBytes,
      lone.host.election.fresh.size,
    ]).toEqual([0, 0, 0]);
    expect(endedOf(lone)).toEqual([]);
  });

  test('is ignored if its token is wrong or the session is not live', () => {
    const lone = leadingWithSessions({ pipelineMax: 0 });
    for (const one of [message(1, 2), message(3), message(natMax, 1)]) {
      expect(lone.ignores(clientAt(1), one)).toBe(true);
    }
    expect(lone.ignores(clientAt(1), message(1))).toBe(false);
  });

  test('is ignored by a replica that does not lead', () => {
    const lone = withSessions(2);
    expect(lone.host.election.view.proposer).toBe(0);
    expect(lone.ignores(clientAt(1), message(1))).toBe(true);
  });

  test('is held once, beside a request whose key is the same number', () => {
    const lone = leadingWithSessions({ pipelineMax: 0 });
    lone.take(clientAt(1), message(1));
    expect(lone.ignores(clientAt(1), message(1))).toBe(true);
    lone.take(clientAt(0), request(1));
    expect([...lone.host.election.fresh]).toEqual([
      ['1', close(1)],
      [1, execute(1)],
    ]);
    expect(lone.host.proposer.queue.next).toBe(2);
  });

  test('never causes a view to be suspected', () => {
    const lone = leadingWithSessions({ pipelineMax: 0, viewTimeoutMs: 10 });
    lone.take(clientAt(1), message(1));
    lone.at(lone.host.election.epochEndMs);
    expect(lone.host.election.waiting.size).toBe(1);
    lone.at(lone.host.election.epochEndMs);
    expect([lone.host.election.waiting.size, lone.host.election.suspectors]).toEqual([0, []]);
  });

  test('changes nothing if it is duplicated in the log, or its session never existed', () => {
    const lone = withSessions(3);
    lone.decide(1, close(1), close(1));
    expect(liveOf(lone)).toEqual([0, 2]);
    expect(
      changedBy(lone, () => lone.decide(1, close(1), close(3), { tag: 'close', client: clientAt(0), session: natMax })),
    ).toEqual([]);
  });

  test('frees its slot at once, and its token for a new session', () => {
    const lone = withSessions(3, three);
    const io = lone.decide(1, open(7), close(1), open(1, 1), open(8));
    expect(answers(io)).toEqual(['7 noRoom', '1 opened 3', '8 noRoom']);
    expect([liveOf(lone), lone.host.executor.sessions.tokens.get(1)]).toEqual([[0, 2, 3], 3]);
  });

  test("discards the session's pending requests", () => {
    const lone = withSessions(2, { viewTimeoutMs: 10 });
    lone.take(clientAt(1), request(1, { session: 1 }));
    lone.at(10);
    lone.decide(0, close(1));
    lone.at(20);
    expect([lone.host.election.waiting.size, lone.host.election.suspectors]).toEqual([0, []]);
  });
});

describe('a request of a session that ended', () => {
  test("is answered with the session's highest executed seqno, both from the log and on arrival", () => {
    const lone = withSessions(3, three);
    lone.decide(1, execute(2), execute(1));
    lone.decideAt(idleMs + 1, open(3), open(4), open(5));
    expect(liveOf(lone)).toEqual([3, 4, 5]);
    const io = lone.decide(1, execute(3, { floor: 2 }), execute(1, { session: 1 }));
    expect(answers(io)).toEqual(['0 ended 2', '1 ended 0']);
    expect(io.sent.find((p) => p.message.tag === 'ended')?.message).toMatchObject({ time: idleMs + 1 });
    // Whoever it is: nothing is known any more of who had the session.
    expect(answers(lone.take(clientAt(9), request(1, { token: 77 })))).toEqual(['0 ended 2']);
    expect(lone.host.election.fresh.size).toBe(0);
    expect(lone.executed).toEqual(['r2', 'r1']);
  });

  test('is answered without that seqno once a full table of other sessions has been evicted', () => {
    const lone = withSessions(3, three);
    lone.decide(1, execute(1), execute(1, { session: 1 }), execute(1, { session: 2 }));
    for (let turn = 1; turn <= 2; turn++) lone.decideAt(turn * 1000, open(10 * turn), open(10 * turn + 1));
    expect(endedOf(lone)).toEqual([
      [1, 1, 1],
      [2, 2, 1],
      [3, 3, 0],
    ]);
    expect(answers(lone.decide(1, execute(2), execute(2, { session: 1 })))).toEqual(['0 ended null', '1 ended 1']);
    expect(answers(lone.take(clientAt(0), request(2)))).toEqual(['0 ended null']);
  });

  test('is answered without that seqno if its client closed the session', () => {
    const lone = withSessions(1);
    expect(answers(lone.decide(1, execute(1), close(), execute(2)))).toEqual(['0/1 = 1', '0 ended null']);
    expect(answers(lone.take(clientAt(0), request(2)))).toEqual(['0 ended null']);
  });

  test('gets no reply if the session does not exist yet, or from a follower', () => {
    const lone = withSessions(2);
    lone.decide(1, close());
    expect(answers(lone.decide(1, execute(1, { session: 2 }), execute(1, { session: natMax, client: 0 })))).toEqual([]);
    expect(answers(lone.decide(2, execute(1)))).toEqual([]);
    expect(lone.ignores(clientAt(0), request(1, { session: 2 }))).toBe(true);
    expect(lone.ignores(clientAt(0), request(natMax, { session: natMax, floor: natMax }))).toBe(true);
  });
});

describe('cached replies', () => {
  const one = valueWith('1').length;

  /** The requests whose replies are gone. */
  const goneOf = (lone: LoneReplica): string[] =>
    [...lone.host.executor.sessions.done.values()].flatMap((d) =>
      d.reply === null ? [`${d.session}/${d.seqno}`] : [],
    );

  test('are evicted above the byte limit, a whole session at a time, longest idle first', () => {
    const lone = withSessions(3, { replyBytesMax: 4 * one });
    lone.decide(1, execute(1, { session: 2 }), execute(1), execute(2), execute(2, { session: 2 }));
    expect(goneOf(lone)).toEqual([]);
    lone.decide(1, execute(1, { session: 1 }));
    expect(goneOf(lone)).toEqual(['0/1', '0/2']);
    lone.decide(1, execute(2, { session: 1 }));
    expect(goneOf(lone)).toEqual(['0/1', '0/2']);
    lone.decide(1, execute(3));
    expect(goneOf(lone)).toEqual(['2/1', '0/1', '0/2', '2/2']);
    expect(lone.host.executor.sessions.replyBytes).toBe(3 * one);
    expect(liveOf(lone)).toEqual([0, 1, 2]);
  });

  test('always include the latest reply, however long, until the next reply evicts it', () => {
    const lone = withSessions(2, { replyBytesMax: one });
    for (let seqno = 1; seqno <= 3; seqno++) lone.decide(1, execute(seqno));
    expect(goneOf(lone)).toEqual(['0/1', '0/2']);
    expect(answers(lone.decide(1, execute(4, { value: valueWith('a', 'b') })))).toEqual(['0/4 = 4 5']);
    expect(goneOf(lone)).toEqual(['0/1', '0/2', '0/3']);
    expect(lone.host.executor.sessions.replyBytes).toBe(2 * one);
    expect(answers(lone.decide(1, execute(4, { value: valueWith('a', 'b') })))).toEqual(['0/4 = 4 5']);
    lone.decide(1, execute(1, { session: 1 }));
    expect(goneOf(lone)).toEqual(['0/1', '0/2', '0/3', '0/4']);
  });

  test('leave a record after eviction: a retry learns that its reply is gone, and a reused seqno is detected', () => {
    const lone = withSessions(2, { replyBytesMax: one });
    lone.decide(1, execute(1), execute(1, { session: 1 }));
    expect(answers(lone.decide(1, execute(1), execute(1, { text: 'other' })))).toEqual([
      '0/1 REPLY_GONE',
      '0/1 SEQNO_REUSED',
    ]);
    expect(answers(lone.take(clientAt(0), request(1)))).toEqual(['0/1 REPLY_GONE']);
    expect(answers(lone.take(clientAt(0), request(1, { text: 'other' })))).toEqual(['0/1 SEQNO_REUSED']);
    expect(lone.ignores(clientAt(0), request(1, { token: 7 }))).toBe(true);
    expect(lone.executed).toEqual(['r1', 'r1']);
    // Until the floor passes it.
    lone.decide(1, execute(2, { floor: 2 }));
    expect(answers(lone.decide(1, execute(1)))).toEqual([]);
    expect(goneOf(lone)).toEqual(['1/1']);
  });
});
