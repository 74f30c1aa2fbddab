/**
 * One replica alone: how it executes batches, and what it answers from its sessions (README.md, "Executing a batch").
 */

import { describe, expect, test } from 'vitest';
import { natMax } from '../../src/spec/nat.js';
import { defaultParameters, firstLimits } from '../../systems/ironrsm/shared/configuration.js';
import type { RsmMessage } from '../../systems/ironrsm/shared/messages.js';
import {
  answers,
  ballot,
  bytesOf,
  execute,
  heartbeat,
  LoneReplica,
  messagesOf,
  open,
  request,
  valueWith,
  withSessions,
} from './lone-replica.js';
import { anyRecorder, clientAt, replicaAt } from './recorder.js';

const ordered = (lone: LoneReplica): LoneReplica => {
  lone.decide(1, open(0, 0, true));
  return lone;
};

describe('a batch that is executed', () => {
  test('opens one session per token with ascending IDs, and replies to each sender', () => {
    const lone = new LoneReplica();
    const io = lone.decide(1, open(7, 3), open(8, 4, true), open(7, 5));
    expect(answers(io)).toEqual(['7 opened 0', '8 opened 1', '7 opened 0']);
    expect(messagesOf('opened', io.sent)).toHaveLength(3);
    expect(io.sent.filter((p) => p.message.tag === 'opened').map((p) => p.target)).toEqual([3, 4, 5].map(clientAt));
    expect([...lone.host.executor.sessions.live]).toEqual([
      [0, { token: 7, floor: 1, high: 0, ordered: false, opener: '', use: 1, usedAt: 0 }],
      [1, { token: 8, floor: 1, high: 0, ordered: true, opener: '', use: 2, usedAt: 0 }],
    ]);
    expect([lone.host.executor.sessions.nextId, lone.host.executor.sessions.uses]).toEqual([2, 2]);
  });

  test('evicts the least recently used session of a key at its quota, even if others were idle longer', () => {
    const lone = new LoneReplica({ sessionShare: 2, sessionsMax: 4 });
    lone.decide(1, open(0), open(1, 1, false, 'k'), open(2, 1, false, 'k'), open(3, 1, false, 'other'));
    lone.decide(1, execute(1, { session: 1 }));
    expect(answers(lone.decide(1, open(4, 1, false, 'k')))).toEqual(['4 opened 4']);
    expect([...lone.host.executor.sessions.live.keys()]).toEqual([0, 1, 3, 4]);
    expect([...lone.host.executor.sessions.openers]).toEqual([
      ['k', 2],
      ['other', 1],
    ]);
    expect(answers(lone.decide(1, open(5, 2)))).toEqual(['5 noRoom']);
  });

  test('applies a request once, even if it appears twice in one batch or in two', () => {
    const lone = withSessions(1);
    expect(answers(lone.decide(1, execute(1), execute(1)))).toEqual(['0/1 = 1', '0/1 = 1']);
    expect(answers(lone.decide(1, execute(1)))).toEqual(['0/1 = 1']);
    expect(lone.executed).toEqual(['r1']);
  });

  test('refuses a seqno that was used for another value', () => {
    const lone = withSessions(1);
    lone.decide(1, execute(1));
    expect(answers(lone.decide(1, execute(1, { text: 'other' })))).toEqual(['0/1 SEQNO_REUSED']);
    expect(lone.executed).toEqual(['r1']);
  });

  test('executes in any order within the window above the floor, and nothing outside of it', () => {
    const lone = withSessions(1, { sessionWindow: 4 });
    lone.decide(1, execute(4), execute(2), execute(5));
    expect(lone.executed).toEqual(['r4', 'r2']);
    expect(answers(lone.decide(1, execute(5, { floor: 2 }), execute(1), execute(6, { floor: 7 })))).toEqual([
      '0/5 = 3',
    ]);
    expect(lone.executed).toEqual(['r4', 'r2', 'r5']);
    expect(lone.host.executor.sessions.live.get(0)).toMatchObject({ floor: 2, high: 5 });
  });

  test('drops the replies below a floor, whose outcomes the client has', () => {
    const lone = withSessions(2);
    lone.decide(1, execute(1), execute(2), execute(3), execute(1, { session: 1 }));
    const before = lone.host.executor.sessions.replyBytes;
    lone.decide(1, execute(1, { floor: 1 }), execute(4, { floor: 3 }));
    expect([...lone.host.executor.sessions.done.values()].map((d) => [d.session, d.seqno])).toEqual([
      [0, 3],
      [1, 1],
      [0, 4],
    ]);
    expect(lone.host.executor.sessions.replyBytes).toBe(before - valueWith('5').length);
    expect(answers(lone.decide(1, execute(2)))).toEqual([]);
    expect(lone.executed).toHaveLength(5);
  });

  test('adopts the floor of an unexecuted request, unless the request is below its own floor', () => {
    const lone = withSessions(1);
    lone.decide(1, execute(1), execute(1, { floor: 1 }), execute(2), execute(2, { floor: 2, text: 'other' }));
    expect(lone.host.executor.sessions.live.get(0)?.floor).toBe(2);
    lone.decide(1, execute(4, { floor: 5 }));
    expect(lone.host.executor.sessions.live.get(0)?.floor).toBe(2);
  });

  test('jumps to a far floor without counting up to it', () => {
    const lone = withSessions(1);
    lone.decide(1, execute(1), execute(natMax, { floor: natMax }));
    expect(lone.executed).toEqual(['r1', `r${natMax}`]);
    expect(lone.host.executor.sessions.done.size).toBe(1);
  });

  test('executes the requests of an ordered session only in seqno order', () => {
    const lone = ordered(new LoneReplica());
    expect(answers(lone.decide(1, execute(2), execute(1), execute(3), execute(2)))).toEqual(['0/1 = 1', '0/2 = 2']);
    expect(lone.executed).toEqual(['r1', 'r2']);
  });

  test('continues an ordered session at the floor, skipping abandoned requests', () => {
    const lone = ordered(new LoneReplica());
    lone.decide(1, execute(1), execute(4, { floor: 3 }), execute(3, { floor: 3 }), execute(4, { floor: 3 }));
    expect(lone.executed).toEqual(['r1', 'r3', 'r4']);
    lone.decide(1, execute(5, { floor: 4 }), execute(4, { floor: 4 }));
    expect(lone.executed).toEqual(['r1', 'r3', 'r4', 'r5']);
  });

  test('is answered only by the proposer of the decided ballot, and not at all if it came by catch-up', () => {
    expect(answers(new LoneReplica().decide(2, open()))).toEqual([]);
    const lone = new LoneReplica();
    expect(answers(lone.take(0, { tag: 'catchUpSupply', opn: 0, batches: [], opsComplete: 0 }))).toEqual([]);
  });

  test('is executed as an empty batch if it is malformed', () => {
    const lone = withSessions(1);
    lone.decideBytes(1, bytesOf('?'));
    expect(lone.host.executor.opsComplete).toBe(2);
    expect(lone.executed).toEqual([]);
  });

  test('releases the requests held under its keys, whatever their outcome, but no later requests', () => {
    const lone = ordered(new LoneReplica({ viewTimeoutMs: 10, sessionWindow: 4 }));
    lone.step(
      [clientAt(0), request(1)],
      [clientAt(0), request(2)],
      [clientAt(9), { tag: 'open', token: 1, ordered: false, opener: '' }],
    );
    lone.at(10);
    lone.take(clientAt(0), request(6, { floor: 3 }));
    expect([lone.host.election.waiting.size, lone.host.election.fresh.size]).toEqual([3, 1]);
    lone.decide(0, execute(2), open(1, 9));
    expect(lone.executed).toEqual([]);
    expect([...lone.host.election.waiting.values()]).toEqual([execute(1)]);
    expect([...lone.host.election.fresh.values()]).toEqual([execute(6, { floor: 3 })]);
  });

  test('is retained for lagging replicas, up to count and byte limits', () => {
    const few = withSessions(1, { retainOpsMax: 2 });
    for (let seqno = 1; seqno <= 3; seqno++) few.decide(1, execute(seqno));
    expect([...few.host.executor.log.keys()]).toEqual([2, 3]);
    expect(few.host.executor.logStart).toBe(2);
    const small = withSessions(1, { retainBytesMax: 300 });
    for (let seqno = 1; seqno <= 3; seqno++) small.decide(1, execute(seqno, { text: 'x'.repeat(100) }));
    expect([...small.host.executor.log.keys()]).toEqual([2, 3]);
    small.decide(1, execute(4, { text: 'x'.repeat(350) }));
    expect(small.host.executor.log.size).toBe(0);
    expect(small.host.executor.logStart).toBe(5);
  });
});

describe('a request of several operations', () => {
  test('has them applied in their order, and is answered with their replies in that order', () => {
    const lone = withSessions(2);
    const io = lone.decide(1, execute(1, { value: valueWith('a', '', 'c') }), execute(1, { session: 1 }));
    expect(answers(io)).toEqual(['0/1 = 1 2 3', '1/1 = 4']);
    expect(lone.executed).toEqual(['a', '', 'c', 'r1']);
    expect(lone.host.executor.sessions.replyBytes).toBe(valueWith('1', '2', '3').length + valueWith('4').length);
  });

  test('has none of them applied again, and is answered with all cached replies', () => {
    const lone = withSessions(1);
    const value = valueWith('a', 'b');
    lone.decide(1, execute(1, { value }));
    expect(answers(lone.decide(1, execute(1, { value })))).toEqual(['0/1 = 1 2']);
    expect(answers(lone.take(clientAt(0), request(1, { value })))).toEqual(['0/1 = 1 2']);
    // The same operations in another order, or some of them, are another value.
    for (const other of [valueWith('b', 'a'), valueWith('a')])
      expect(answers(lone.decide(1, execute(1, { value: other })))).toEqual(['0/1 SEQNO_REUSED']);
    expect(lone.executed).toEqual(['a', 'b']);
  });

  test('counts as one request for the window, the session order and the size limit', () => {
    const lone = ordered(new LoneReplica({ sessionWindow: 2, requestBytesMax: valueWith('a', 'b').length }));
    const value = valueWith('a', 'b');
    expect(answers(lone.take(clientAt(0), request(1, { value: valueWith('a', 'b', '') })))).toEqual([
      '0/1 REQUEST_TOO_LARGE',
    ]);
    lone.decide(1, execute(2, { value }), execute(1, { value }), execute(2, { text: 'c' }), execute(3));
    expect(lone.executed).toEqual(['a', 'b', 'c']);
    expect(lone.host.executor.sessions.live.get(0)).toMatchObject({ floor: 1, high: 2 });
  });

  test.each([
    ['not a list', bytesOf('?')],
    ['a truncated list', valueWith('a', 'b').subarray(0, 9)],
    ['a list with trailing bytes', Uint8Array.of(...valueWith('a'), 0)],
    ['an empty list', valueWith()],
  ])('executes nothing if its value is %s, and always gets an empty reply', (_, value) => {
    const lone = withSessions(1);
    const io = lone.decide(1, execute(1, { value }));
    const reply: RsmMessage = { tag: 'reply', session: 0, seqno: 1, time: 0, value: new Uint8Array() };
    expect(messagesOf('reply', io.sent)).toEqual([reply]);
    expect(io.touches.map((t) => t.component)).not.toContain('executor.app');
    expect(lone.executed).toEqual([]);
    expect(lone.host.executor.sessions.live.get(0)).toMatchObject({ high: 1 });
    expect(answers(lone.decide(1, execute(1)))).toEqual(['0/1 SEQNO_REUSED']);
    expect(lone.executed).toEqual([]);
  });
});

describe('a request that arrives', () => {
  const kept = (lone: LoneReplica): number => lone.host.election.fresh.size;

  test('is refused with a specific error if it is too large, by any replica, and is not held', () => {
    const lone = withSessions(1, { requestBytesMax: valueWith('six').length });
    const io = lone.take(clientAt(5), request(9, { text: 'four' }));
    expect(io.sent).toEqual([
      {
        source: lone.me,
        target: clientAt(5),
        message: { tag: 'refused', session: 0, seqno: 9, time: 0, reason: 'REQUEST_TOO_LARGE' },
      },
    ]);
    lone.take(clientAt(0), request(1, { text: 'six' }));
    expect(kept(lone)).toBe(1);
  });

  test('is answered from the reply cache by any replica, or refused if the value differs', () => {
    const lone = withSessions(1);
    lone.decide(0, execute(1));
    expect(answers(lone.take(clientAt(5), request(1)))).toEqual(['0/1 = 1']);
    expect(answers(lone.take(clientAt(5), request(1, { text: 'other' })))).toEqual(['0/1 SEQNO_REUSED']);
    expect(kept(lone)).toBe(0);
  });

  test("is ignored if it lacks its session's token, whatever it contains", () => {
    const lone = withSessions(1, { requestBytesMax: valueWith('six').length });
    lone.decide(0, execute(1));
    const { token } = lone.host.executor.sessions.live.get(0) as { token: number };
    for (const more of [{}, { text: 'other' }, { text: 'four' }]) {
      expect(lone.ignores(clientAt(0), request(1, { token: token + 1, ...more }))).toBe(true);
    }
    expect(lone.ignores(clientAt(0), request(2, { token: token + 1 }))).toBe(true);
    expect(lone.ignores(clientAt(0), request(natMax, { token: token + 1, floor: natMax }))).toBe(true);
    expect(lone.ignores(clientAt(0), request(2))).toBe(false);
  });

  test('to open a session is answered at once by a replica that has executed an open with its token', () => {
    const lone = withSessions(2);
    const io = lone.take(clientAt(9), { tag: 'open', token: 1, ordered: false, opener: '' });
    expect(answers(io)).toEqual(['1 opened 1']);
    expect(kept(lone)).toBe(0);
  });

  test('is ignored below its own floor or the session’s, and beyond the window of the higher one', () => {
    const lone = withSessions(1, { sessionWindow: 4 });
    lone.decide(1, execute(3, { floor: 3 }));
    for (const [seqno, floor] of [
      [4, 5],
      [2, 1],
      [0, 0],
      [7, 1],
      [natMax, 1],
      [natMax, natMax - 4],
    ] as const) {
      expect(lone.ignores(clientAt(0), request(seqno, { floor }))).toBe(true);
    }
    lone.step([clientAt(0), request(6)], [clientAt(0), request(8, { floor: 5 })]);
    lone.take(clientAt(0), request(natMax, { floor: natMax - 3 }));
    expect(kept(lone)).toBe(3);
  });
});

describe('a status', () => {
  test('is sent to any requester, with the number of live sessions', () => {
    const lone = withSessions(2, { sessionsMax: 1 });
    lone.take(0, heartbeat(ballot(3, 2)));
    const status: RsmMessage = {
      tag: 'status',
      nonce: 5,
      view: ballot(3, 2),
      leading: false,
      opsComplete: 1,
      truncationPoint: 0,
      sessions: 1,
      belongs: true,
      members: [0, 1, 2].map((i) => ({ address: replicaAt(i), key: '' })),
      awaited: null,
      limits: firstLimits({ ...defaultParameters, sessionsMax: 1 }),
    };
    const io = lone.take(clientAt(9), { tag: 'statusRequest', nonce: 5 });
    expect(io.sent).toEqual([{ source: lone.me, target: clientAt(9), message: status }]);
  });
});

describe('an application', () => {
  test('that leaves its state as it was does not touch it', () => {
    const lone = new LoneReplica({}, { ...anyRecorder, apply: (state) => ({ state, reply: bytesOf('same') }) });
    lone.decide(1, open());
    const io = lone.decide(1, execute(1));
    expect(answers(io)).toEqual(['0/1 = same']);
    expect(io.touches.map((t) => t.component)).not.toContain('executor.app');
  });
});
