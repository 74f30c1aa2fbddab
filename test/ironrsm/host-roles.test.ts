/** One replica alone: the guards of acceptor, learner and election, and what comes from strangers. */

import { describe, expect, test } from 'vitest';
import { endPoint } from '../../src/spec/endpoint.js';
import { defaultParameters, firstLimits } from '../../systems/ironrsm/shared/configuration.js';
import { ballotSpan, digestOf, type Message, type RsmMessage } from '../../systems/ironrsm/shared/messages.js';
import {
  ballot,
  batchAt,
  batchOf,
  execute,
  heartbeat,
  LoneReplica,
  messagesOf,
  open,
  request,
} from './lone-replica.js';
import { clientAt, replicaAt } from './recorder.js';

const empty = batchOf();

const accept = (seqno: number, proposer: number, opn: number, batch = empty): Message<'2a'> => ({
  tag: '2a',
  ballot: ballot(seqno, proposer),
  opn,
  batch,
});

const vote = (seqno: number, proposer: number, opn: number, batch = empty): Message<'2b'> => ({
  tag: '2b',
  ballot: ballot(seqno, proposer),
  opn,
  digest: digestOf(batch),
});

describe('the acceptor', () => {
  test('promises a higher ballot and reports its votes, ascending', () => {
    const lone = new LoneReplica();
    for (const opn of [5, 3]) lone.take(0, accept(1, 0, opn, batchOf(open(opn))));
    const io = lone.take(2, { tag: '1a', ballot: ballot(1, 2), sentMs: 0 });
    expect(io.sent.map((p) => p.target)).toEqual([replicaAt(2)]);
    const [promise] = messagesOf('1b', io.sent);
    expect(promise?.ballot).toEqual(ballot(1, 2));
    expect(promise?.votes).toEqual([3, 5].map((opn) => ({ opn, ballot: ballot(1, 0), batch: batchOf(open(opn)) })));
  });

  test.each([
    [3, { stamp: 100, atMs: 50 }],
    [4, { stamp: 200, atMs: 10 }],
  ])('at version %i, measures time from %o after repeated proposals', (version, lastBatch) => {
    const lone = new LoneReplica();
    lone.learn({ tag: 'upgrade', version });
    lone.at(10);
    for (const opn of [5, 6]) lone.take(0, accept(1, 0, opn, batchAt(100 * (opn - 4))));
    lone.at(50);
    lone.take(0, accept(1, 0, 6, batchAt(200)));
    lone.take(2, accept(1, 2, 5, batchAt(100)));
    expect(lone.host.acceptor.clock.lastBatch).toEqual(lastBatch);
    lone.take(2, accept(1, 2, 6, batchAt(300)));
    expect(lone.host.acceptor.clock.lastBatch).toEqual({ stamp: 300, atMs: 50 });
  });

  test('ignores a 1a below its promise, and one whose ballot is another proposer’s', () => {
    const lone = new LoneReplica();
    lone.take(2, { tag: '1a', ballot: ballot(1, 2), sentMs: 0 });
    expect(lone.ignores(0, { tag: '1a', ballot: ballot(1, 0), sentMs: 0 })).toBe(true);
    expect(lone.ignores(0, { tag: '1a', ballot: ballot(5, 2), sentMs: 0 })).toBe(true);
  });

  test('promises again while it has not voted in the ballot, and not after', () => {
    const lone = new LoneReplica();
    const prepare = { tag: '1a', ballot: ballot(1, 0), sentMs: 0 } as const;
    lone.take(0, prepare);
    expect(messagesOf('1b', lone.take(0, prepare).sent)).toHaveLength(1);
    lone.take(0, accept(1, 0, 0));
    expect(lone.ignores(0, prepare)).toBe(true);
  });

  test('ignores a 2a below its promise or its truncation point, and one whose ballot is another proposer’s', () => {
    const lone = new LoneReplica({ logLengthMax: 4 });
    lone.take(2, { tag: '1a', ballot: ballot(1, 2), sentMs: 0 });
    expect(lone.ignores(0, accept(1, 0, 0))).toBe(true);
    expect(lone.ignores(0, accept(3, 2, 0))).toBe(true);
    lone.take(2, accept(1, 2, 9));
    expect(lone.host.acceptor.truncationPoint).toBe(6);
    expect(lone.ignores(2, accept(1, 2, 5))).toBe(true);
  });

  test('drops the votes that a far 2a truncates, however far it is', () => {
    const lone = new LoneReplica({ logLengthMax: 4 });
    for (const opn of [0, 2, 3, 4, 1_000_000]) lone.take(0, accept(1, 0, opn, batchOf(open(opn))));
    expect([...lone.host.acceptor.votes.keys()]).toEqual([1_000_000]);
    expect(lone.host.acceptor.truncationPoint).toBe(999_997);
    expect(lone.host.acceptor.voteBytes).toBe(batchOf(open(1_000_000)).length);
  });

  test('votes by the digest of the batch, to the proposer and itself, and again for a repeated 2a', () => {
    const lone = new LoneReplica();
    const batch = batchOf(open());
    lone.take(0, accept(1, 0, 0, batch));
    const io = lone.take(0, accept(1, 0, 0, batch));
    expect(io.sent.map((p) => p.target)).toEqual([replicaAt(0)]);
    expect(messagesOf('2b', io.sent)[0]).toEqual(vote(1, 0, 0, batch));
    expect(io.toSelf).toEqual([vote(1, 0, 0, batch)]);
    expect(lone.host.acceptor.voteBytes).toBe(batch.length);
  });

  test('broadcasts its vote if a quorum needs more than the proposer and itself', () => {
    const lone = new LoneReplica({}, undefined, [0, 1, 2, 3, 4]);
    const io = lone.take(0, accept(1, 0, 0, batchOf(open())));
    expect(io.sent.map((p) => p.target)).toEqual([0, 2, 3, 4].map(replicaAt));
  });

  test('votes for a malformed batch like any other', () => {
    const lone = new LoneReplica();
    const io = lone.take(0, accept(1, 0, 0, Buffer.from('?')));
    expect(messagesOf('2b', io.sent)[0]?.digest).toEqual(digestOf(Buffer.from('?')));
  });

  test('supplies the batch that it voted for in the requested ballot, and no other', () => {
    const lone = new LoneReplica();
    lone.take(0, accept(2, 0, 3, batchOf(open())));
    const io = lone.take(2, { tag: 'batchRequest', ballot: ballot(2, 0), opn: 3 });
    expect(io.sent.map((p) => p.target)).toEqual([replicaAt(2)]);
    expect(messagesOf('batchSupply', io.sent)).toEqual([
      { tag: 'batchSupply', ballot: ballot(2, 0), opn: 3, batch: batchOf(open()) },
    ]);
    expect(lone.ignores(2, { tag: 'batchRequest', ballot: ballot(1, 0), opn: 3 })).toBe(true);
    expect(lone.ignores(2, { tag: 'batchRequest', ballot: ballot(2, 0), opn: 4 })).toBe(true);
  });

  test('truncates to the point that it and a quorum have executed, and a late heartbeat does not undo that', () => {
    const lone = new LoneReplica();
    const report = (from: number, opsComplete: number) => lone.take(from, heartbeat(ballot(1, 0), { opsComplete }));
    for (let opn = 0; opn < 6; opn++) lone.decide(0);
    report(0, 7);
    expect(lone.host.acceptor.truncationPoint).toBe(0);
    report(2, 5);
    expect(lone.host.acceptor.truncationPoint).toBe(5);
    report(2, 3);
    expect(lone.host.acceptor.checkpoints).toEqual([7, 0, 5]);
    expect(lone.host.acceptor.truncationPoint).toBe(5);
    report(2, 7);
    expect(lone.host.acceptor.truncationPoint).toBe(6);
    lone.decide(0);
    expect(lone.host.acceptor.truncationPoint).toBe(7);
  });
});

describe('the learner', () => {
  const a = batchOf(open(1));
  const b = batchOf(open(2));

  test('does not count one voter twice', () => {
    const lone = new LoneReplica();
    lone.step([0, vote(1, 0, 0, a)], [0, vote(1, 0, 0, a)], [0, accept(1, 0, 1)]);
    lone.take(2, { tag: 'batchSupply', ballot: ballot(1, 0), opn: 0, batch: a });
    expect(lone.host.executor.opsComplete).toBe(0);
    lone.step([2, vote(1, 0, 0, a)]);
    expect(lone.host.executor.opsComplete).toBe(1);
    expect([...lone.host.learner.slots.keys()]).toEqual([1]);
  });

  test('does not make a quorum of two ballots', () => {
    const lone = new LoneReplica();
    lone.step([0, vote(1, 0, 0, a)], [2, vote(2, 0, 0, b)], [0, vote(1, 0, 0, a)]);
    expect(lone.host.learner.maxBal).toEqual(ballot(2, 0));
    expect(lone.host.learner.slots.get(0)).toEqual({ digest: digestOf(b), senders: [2], batch: null });
  });

  test('forgets all slots of a lower ballot', () => {
    const lone = new LoneReplica();
    lone.step([0, vote(1, 0, 3, a)], [0, vote(1, 0, 4, a)], [2, vote(2, 0, 5, b)]);
    expect([...lone.host.learner.slots.keys()]).toEqual([5]);
  });

  test('does not count votes for two digests together', () => {
    const lone = new LoneReplica();
    lone.take(0, vote(1, 0, 0, a));
    expect(lone.ignores(2, vote(1, 0, 0, b))).toBe(true);
  });

  test('accepts votes for future operations within the log length, and executes in order', () => {
    const lone = new LoneReplica({ logLengthMax: 4 });
    expect(lone.ignores(0, vote(1, 0, 4, a))).toBe(true);
    lone.step([0, accept(1, 0, 1, b)], [0, vote(1, 0, 1, b)]);
    expect(lone.host.executor.opsComplete).toBe(0);
    lone.step([0, accept(1, 0, 0, a)], [0, vote(1, 0, 0, a)]);
    expect(lone.host.executor.opsComplete).toBe(2);
    expect([...lone.host.executor.log.values()]).toEqual([a, b]);
    expect(lone.ignores(0, vote(1, 0, 1, b))).toBe(true);
  });

  test('keeps the voters of an operation in ascending order', () => {
    const lone = new LoneReplica();
    lone.step([2, vote(1, 0, 1)], [0, vote(1, 0, 1)], [1, vote(1, 0, 1)]);
    expect(lone.host.learner.slots.get(1)?.senders).toEqual([0, 1, 2]);
  });

  test('decides only if it has the batch, from its own vote with the chosen ballot and digest', () => {
    const lone = new LoneReplica();
    lone.step([0, accept(1, 0, 0, a)], [0, vote(2, 0, 0, a)], [2, vote(2, 0, 0, a)]);
    expect(lone.host.executor.opsComplete).toBe(0);
    lone.step([0, accept(2, 0, 0, b)], [0, vote(2, 0, 0, a)]);
    expect(lone.host.executor.opsComplete).toBe(0);
    lone.take(0, { tag: 'batchSupply', ballot: ballot(2, 0), opn: 0, batch: a });
    expect(lone.host.executor.log.get(0)).toEqual(a);
  });

  test('accepts a supplied batch only for an empty slot of its ballot, and only with the right digest', () => {
    const lone = new LoneReplica();
    const supply = { tag: 'batchSupply', ballot: ballot(2, 0), opn: 1, batch: a } as const;
    expect(lone.ignores(0, supply)).toBe(true);
    lone.take(0, vote(2, 0, 1, a));
    expect(lone.ignores(0, { ...supply, batch: b })).toBe(true);
    expect(lone.ignores(0, { ...supply, ballot: ballot(1, 0) })).toBe(true);
    lone.take(2, supply);
    expect(lone.host.learner.slots.get(1)?.batch).toEqual(a);
    expect(lone.ignores(2, supply)).toBe(true);
  });

  test('asks the voters in turn, and not itself, for a batch that it lacks', () => {
    const lone = new LoneReplica({ retransmitPeriodMs: 50 });
    lone.at(100_000);
    lone.step([2, vote(1, 0, 0, a)], [1, vote(1, 0, 0, a)]);
    const asked = (): unknown => {
      const io = lone.at(lone.host.timers.nextProgressCheckMs);
      expect(messagesOf('batchRequest', io.sent)).toEqual([{ tag: 'batchRequest', ballot: ballot(1, 0), opn: 0 }]);
      const target = io.sent.find((p) => p.message.tag === 'batchRequest')?.target;
      const fetchFrom = lone.host.learner.slots.get(0)?.senders.find((i) => replicaAt(i) === target);
      expect(io.actions).toContainEqual({ action: 'checkProgress', witness: { fetchFrom, askFrom: null } });
      return fetchFrom;
    };
    expect([asked(), asked()]).toEqual([2, 2]);
    lone.take(0, vote(1, 0, 0, a));
    expect([asked(), asked(), asked()]).toEqual([0, 2, 0]);
    lone.take(0, { tag: 'batchSupply', ballot: ballot(1, 0), opn: 0, batch: a });
    expect(messagesOf('batchRequest', lone.at(lone.nowMs + 1_000_000).sent)).toEqual([]);
  });
});

describe('the election', () => {
  const owing = (parameters = {}): LoneReplica => {
    const lone = new LoneReplica({ viewTimeoutMs: 100, ...parameters });
    lone.take(clientAt(0), { tag: 'open', token: 1, ordered: false, opener: '' });
    return lone;
  };

  test('suspects the view if a request from one epoch is still pending at the end of the next', () => {
    const lone = owing();
    lone.at(100);
    expect(lone.host.election.suspectors).toEqual([]);
    const io = lone.at(200);
    expect(lone.host.election.suspectors).toEqual([1]);
    expect(messagesOf('heartbeat', io.sent)[0]?.suspicious).toBe(true);
  });

  test('withdraws its suspicion at the end of an epoch without pending requests', () => {
    const lone = owing();
    lone.at(100);
    lone.at(200);
    lone.decide(0, open(1));
    expect(lone.host.election.waiting.size).toBe(0);
    lone.at(300);
    expect(lone.host.election.suspectors).toEqual([]);
  });

  test('does not suspect a view for a request whose session ended or whose client moved on', () => {
    const lone = new LoneReplica({ viewTimeoutMs: 100, sessionsMax: 2, sessionIdleMs: 0 });
    lone.decide(0, open(0), open(1));
    lone.step([clientAt(0), request(1)], [clientAt(1), request(1, { session: 1 })]);
    lone.at(100);
    expect(lone.host.election.waiting.size).toBe(2);
    lone.decideAt(1, execute(2, { session: 1, floor: 2 }), open(2));
    expect([...lone.host.executor.sessions.live.keys()]).toEqual([1, 2]);
    expect(lone.host.election.waiting.size).toBe(2);
    lone.at(200);
    expect(lone.host.election.waiting.size).toBe(0);
    expect(lone.host.election.suspectors).toEqual([]);
  });

  test("drops another replica's suspicion when it is withdrawn", () => {
    const lone = new LoneReplica();
    lone.take(0, heartbeat(ballot(1, 0), { suspicious: true }));
    lone.take(0, heartbeat(ballot(1, 0)));
    lone.take(2, heartbeat(ballot(1, 0), { suspicious: true }));
    expect(lone.host.election.suspectors).toEqual([2]);
    expect(lone.host.election.view).toEqual(ballot(1, 0));
  });

  test('moves to the successor of a view that a quorum suspects, with a longer epoch up to a bound', () => {
    const lone = new LoneReplica({ viewTimeoutMs: 100, viewTimeoutMsMax: 150 });
    const suspicion = heartbeat(ballot(1, 0), { suspicious: true });
    lone.take(0, suspicion);
    lone.take(0, suspicion);
    expect(lone.host.election.view).toEqual(ballot(1, 0));
    lone.take(2, suspicion);
    expect(lone.host.election.view).toEqual(ballot(1, 1));
    expect(lone.host.election.epochLengthMs).toBe(150);
    expect(lone.host.election.suspectors).toEqual([]);
    lone.at(150);
    expect(lone.host.election.epochLengthMs).toBe(100);
  });

  test('lengthens its epoch further only after views that left a request waiting', () => {
    const lengths = (lone: LoneReplica): number[] =>
      [2, 3, 4].map((seqno) => {
        lone.take(0, heartbeat(ballot(seqno, 0)));
        return lone.host.election.epochLengthMs;
      });
    expect(lengths(new LoneReplica({ viewTimeoutMs: 100 }))).toEqual([200, 200, 200]);
    expect(lengths(owing())).toEqual([200, 400, 800]);
  });

  test('cannot move a view alone, however long it suspects it', () => {
    const lone = owing();
    for (let ms = 100; ms < 20_000; ms += 100) lone.at(ms);
    expect(lone.host.election.suspectors).toEqual([1]);
    expect(lone.host.election.view).toEqual(ballot(1, 0));
  });

  test("adopts and announces a heartbeat's higher view with its suspicion, and ignores suspicions of a lower view", () => {
    const lone = new LoneReplica({ viewTimeoutMs: 100 });
    const io = lone.take(2, heartbeat(ballot(3, 0), { suspicious: true }));
    expect(lone.host.election.view).toEqual(ballot(3, 0));
    expect(lone.host.election.suspectors).toEqual([2]);
    expect(lone.host.election.epochLengthMs).toBe(200);
    expect(messagesOf('heartbeat', io.sent)[0]?.view).toEqual(ballot(3, 0));
    expect(lone.ignores(0, heartbeat(ballot(2, 0), { suspicious: true }))).toBe(true);
    lone.take(0, heartbeat(ballot(4, 0)));
    expect(lone.host.election.suspectors).toEqual([]);
  });

  test('stops rather than let a view pass into the next configuration', () => {
    const lone = new LoneReplica();
    const view = ballot(ballotSpan - 1, 2);
    lone.take(0, heartbeat(view, { suspicious: true }));
    expect(() => lone.take(2, heartbeat(view, { suspicious: true }))).toThrow('the views of a configuration end');
  });
});

describe('a replica', () => {
  const stranger = endPoint('10.9.9.9:999');
  const digest = digestOf(empty);
  const sessions = { tag: 'sessions', offset: 0 } as const;
  const messages: readonly RsmMessage[] = [
    { tag: 'opened', token: 1, session: 1, time: 0 },
    { tag: 'noRoom', token: 0, time: 0 },
    { tag: 'ended', session: 0, time: 0, high: null },
    { tag: 'reply', session: 0, seqno: 1, time: 0, value: Buffer.from('x') },
    { tag: 'refused', session: 0, seqno: 1, time: 0, reason: 'REQUEST_TOO_LARGE' },
    { tag: 'redirect', view: ballot(9, 0) },
    {
      tag: 'status',
      nonce: 1,
      view: ballot(9, 0),
      leading: true,
      opsComplete: 9,
      truncationPoint: 9,
      sessions: 1,
      belongs: true,
      members: [],
      awaited: null,
      limits: firstLimits(defaultParameters),
    },
    { tag: '1a', ballot: ballot(9, 0), sentMs: 0 },
    { tag: '1b', ballot: ballot(1, 1), sentMs: 0, time: 0, truncationPoint: 5, votes: [] },
    { tag: '2a', ballot: ballot(9, 0), opn: 0, batch: empty },
    { tag: '2b', ballot: ballot(9, 0), opn: 0, digest },
    { tag: 'batchRequest', ballot: ballot(1, 0), opn: 2 },
    { tag: 'batchSupply', ballot: ballot(1, 0), opn: 1, batch: empty },
    heartbeat(ballot(9, 0), { suspicious: true, opsComplete: 9 }),
    { tag: 'catchUpRequest', opn: 0 },
    { tag: 'catchUpSupply', opn: 1, batches: [empty], opsComplete: 9 },
    { tag: 'stateRequest', opn: 1, at: sessions },
    { tag: 'statePiece', opn: 9, at: sessions, bytes: empty, next: null, digest },
  ];

  /** Has in it what each of the messages would find. */
  const busy = (): LoneReplica => {
    const lone = new LoneReplica({ retainOpsMax: 0 });
    lone.decideBytes(0, batchOf(open()));
    lone.take(0, { tag: 'catchUpRequest', opn: 0 });
    lone.step([0, accept(9, 0, 2, empty)], [0, vote(9, 0, 1, empty)]);
    return lone;
  };

  test.each(messages)('ignores a $tag from an unauthorized sender', (message) => {
    expect(busy().ignores(stranger, message)).toBe(true);
  });

  test.each(messages.slice(0, 7))('ignores a $tag from another replica, which is not a client', (message) => {
    expect(busy().ignores(0, message)).toBe(true);
  });
});
