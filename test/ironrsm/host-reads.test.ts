/** One replica alone: what it answers without the log, and when (README.md, "Reads"). */
import { describe, expect, test } from 'vitest';
import type { AnyApplication } from '../../src/replication/shared/application.js';
import { type Message, parted } from '../../systems/ironrsm/shared/messages.js';
import {
  ballot,
  batchOf,
  bytesOf,
  execute,
  heartbeat,
  LoneReplica,
  messagesOf,
  open,
  request,
  valueWith,
  votedFor,
} from './lone-replica.js';
import { anyRecorder, clientAt, replicaAt } from './recorder.js';
import type { RecordingIo } from './recording-io.js';

/** The recorder, which answers `count` with how much it recorded. */
const countable: AnyApplication = {
  ...anyRecorder,
  name: 'countable',
  apply: (state, operation, timeMs) =>
    Buffer.from(operation).toString() === 'count'
      ? { state, reply: bytesOf(String((state as readonly string[]).length)) }
      : anyRecorder.apply(state, operation, timeMs),
};

const read = (number: number, ...operations: readonly string[]): Message<'read'> => ({
  ...{ tag: 'read', reader: 7, number, value: valueWith(...operations) },
});

const confirmed = (round: number, of = ballot(1, 1)): Message<'confirmed'> => ({
  ...{ tag: 'confirmed', ballot: of, round },
});

/** What clients were answered: the number of the read and the replies, null where it is none. */
const answersIn = (io: RecordingIo) =>
  messagesOf('answer', io.sent).map(({ number, value }) => [
    number,
    value && parted(value).map((reply) => Buffer.from(reply).toString()),
  ]);

const leading = (promised: Partial<Message<'1b'>> = {}, parameters = {}): LoneReplica => {
  const lone = new LoneReplica(parameters, countable);
  lone.lead(promised);
  return lone;
};

/** Whom a step asked to confirm. */
const askedIn = (io: RecordingIo) =>
  io.sent.filter(({ message }) => message.tag === 'confirm').map(({ target }) => target);

describe('a leader under a steady read load', () => {
  test.each([
    [[0], 0],
    [[2], 2],
    [[2, 0], 0],
  ])('after confirmations from %j, asks only %i', (quick, asked) => {
    const lone = leading();
    lone.take(clientAt(0), read(1, 'count'));
    const io = lone.step(...quick.map((one) => [one, confirmed(1)] as const), [clientAt(1), read(2, 'count')]);
    expect(askedIn(io)).toEqual([replicaAt(asked)]);
    expect(answersIn(io)).toEqual([[1, ['0']]]);
    expect(answersIn(lone.take(asked, confirmed(2)))).toEqual([[2, ['0']]]);
  });

  test('asks all again once that replica is unresponsive, and continues with another', () => {
    const lone = leading();
    lone.take(clientAt(0), read(1, 'count'));
    lone.step([0, confirmed(1)], [clientAt(1), read(2, 'count')]);
    expect(askedIn(lone.take(clientAt(0), read(3, 'count')))).toEqual([replicaAt(0), replicaAt(2)]);
    const io = lone.step([2, confirmed(3)], [clientAt(2), read(4, 'count')]);
    expect(answersIn(io).map(([number]) => number)).toEqual([2, 3]);
    expect(askedIn(io)).toEqual([replicaAt(2)]);
  });

  test('asks all after a pause, in which any replica may have failed', () => {
    const lone = leading();
    lone.take(clientAt(0), read(1, 'count'));
    lone.take(0, confirmed(1));
    expect(askedIn(lone.take(clientAt(0), read(2, 'count')))).toEqual([replicaAt(0), replicaAt(2)]);
  });

  test('asks two others of five, and needs both', () => {
    const lone = new LoneReplica({}, countable, [0, 1, 2, 3, 4]);
    lone.lead();
    lone.take(3, { tag: '1b', ballot: ballot(1, 1), sentMs: 0, time: 0, truncationPoint: 0, votes: [] });
    lone.take(clientAt(0), read(1, 'count'));
    const io = lone.step([4, confirmed(1)], [3, confirmed(1)], [2, confirmed(1)], [clientAt(1), read(2, 'count')]);
    expect(askedIn(io)).toEqual([replicaAt(2), replicaAt(3)]);
    expect(answersIn(lone.take(2, confirmed(2)))).toEqual([]);
    expect(answersIn(lone.take(3, confirmed(2)))).toEqual([[2, ['0']]]);
  });
});

describe('a leader', () => {
  test('answers the reads since the last round once another replica has confirmed the next', () => {
    const lone = leading();
    const io = lone.step([clientAt(0), read(1, 'count')], [clientAt(1), read(1, 'count', 'count')]);
    expect(messagesOf('confirm', io.sent)).toEqual(
      [0, 2].map(() => ({ tag: 'confirm', ballot: ballot(1, 1), round: 1 })),
    );
    expect(answersIn(io)).toEqual([]);
    expect(answersIn(lone.take(2, confirmed(1)))).toEqual([
      [1, ['0']],
      [1, ['0', '0']],
    ]);
    expect(lone.ignores(0, confirmed(1))).toBe(false);
    expect(lone.ignores(0, confirmed(1))).toBe(true);
  });

  test('does not use a confirmation for a read that arrived after its round began', () => {
    const lone = leading();
    lone.take(clientAt(0), read(1, 'count'));
    expect(messagesOf('confirm', lone.take(clientAt(0), read(2, 'count')).sent)[0]?.round).toBe(2);
    expect(answersIn(lone.take(2, confirmed(1)))).toEqual([[1, ['0']]]);
    expect(answersIn(lone.take(0, confirmed(2)))).toEqual([[2, ['0']]]);
  });

  test('accepts a later round in place of a lost earlier round', () => {
    const lone = leading();
    lone.take(clientAt(0), read(1, 'count'));
    lone.take(clientAt(0), read(2, 'count'));
    expect(answersIn(lone.take(2, confirmed(2))).map(([number]) => number)).toEqual([1, 2]);
  });

  test('ignores confirmations of another ballot or an unstarted round, and duplicates from one replica', () => {
    const lone = new LoneReplica({}, countable, [0, 1, 2, 3, 4]);
    lone.lead();
    const noVotes = { sentMs: 0, time: 0, truncationPoint: 0, votes: [] };
    lone.take(3, { tag: '1b', ballot: ballot(1, 1), ...noVotes });
    lone.take(clientAt(0), read(1, 'count'));
    expect(lone.ignores(2, confirmed(1, ballot(1, 0)))).toBe(true);
    expect(lone.ignores(2, confirmed(2))).toBe(true);
    expect(answersIn(lone.step([2, confirmed(1)], [2, confirmed(1)]))).toEqual([]);
    expect(answersIn(lone.take(3, confirmed(1)))).toEqual([[1, ['0']]]);
  });

  test('first executes the operations that it had proposed when the read arrived', () => {
    const lone = leading();
    lone.take(clientAt(0), { tag: 'open', token: 0, ordered: false, opener: '' });
    votedFor(lone, 0);
    lone.take(clientAt(0), request(1));
    lone.take(clientAt(1), read(1, 'count'));
    expect(answersIn(lone.take(2, confirmed(1)))).toEqual([]);
    expect(answersIn(votedFor(lone, 1))).toEqual([[1, ['1']]]);
  });

  test('first executes the operations that its promises report, even if it could not propose them yet', () => {
    const votes = [open(), execute(1), execute(2)].map((one, opn) => ({
      ...{ opn, ballot: ballot(1, 0), batch: batchOf(one) },
    }));
    const lone = leading({ votes }, { pipelineMax: 1 });
    lone.take(clientAt(1), read(1, 'count'));
    expect(answersIn(lone.take(2, confirmed(1)))).toEqual([]);
    expect(answersIn(votedFor(lone, 0))).toEqual([]);
    expect(answersIn(votedFor(lone, 1))).toEqual([]);
    expect(answersIn(votedFor(lone, 2))).toEqual([[1, ['2']]]);
  });

  test('refers a write or a time-dependent read to the log, and changes nothing', () => {
    const lone = leading();
    lone.take(clientAt(0), read(1, 'count', 'write'));
    expect(answersIn(lone.take(2, confirmed(1)))).toEqual([[1, null]]);
    expect(lone.executed).toEqual([]);
    const timed = new LoneReplica({}, { ...countable, takesTime: true });
    timed.lead();
    timed.take(clientAt(0), read(1, 'count'));
    expect(answersIn(timed.take(2, confirmed(1)))).toEqual([[1, null]]);
  });

  test('does not count a read that it refers to the log as answered', () => {
    const lone = leading();
    lone.step([clientAt(0), read(1, 'write')], [clientAt(1), read(2, 'count')]);
    expect(answersIn(lone.take(2, confirmed(1)))).toHaveLength(2);
    expect(lone.host.executor.readsAnswered).toBe(1);
  });

  test('ignores reads that are too large, or too many', () => {
    const lone = leading({}, { requestBytesMax: 16, requestsHeldMax: 1 });
    expect(lone.ignores(clientAt(0), read(1, 'count', 'count'))).toBe(true);
    lone.take(clientAt(0), read(1, 'count'));
    expect(lone.ignores(clientAt(0), read(2, 'count'))).toBe(true);
  });

  test('ignores long reads, but not short reads, if too many bytes are queued', () => {
    const lone = leading({}, { requestsHeldMax: 10, heldBytesMax: 100 });
    const long = Array.from({ length: 6 }, () => 'count');
    lone.step([clientAt(0), read(1, ...long)], [clientAt(0), read(2, ...long)]);
    expect(lone.ignores(clientAt(0), read(3, ...long))).toBe(true);
    lone.take(clientAt(0), read(4, 'count'));
    lone.take(2, confirmed(2));
    expect(lone.ignores(clientAt(0), read(5, ...long))).toBe(false);
  });

  test('answers no more bytes at a time than a batch has', () => {
    const lone = leading({}, { batchBytesMax: 10 });
    lone.step(...[1, 2, 3, 4, 5].map((number) => [clientAt(0), read(number, 'count')] as const));
    const io = lone.take(2, confirmed(1));
    expect(answersIn(io)).toHaveLength(5);
    expect(io.actions.filter(({ action }) => action === 'answerReads')).toHaveLength(3);
  });

  test('redirects waiting reads to the next leader, and then ignores confirmations of its old ballot', () => {
    const lone = leading();
    lone.take(clientAt(0), read(1, 'count'));
    const io = lone.take(2, heartbeat(ballot(1, 2)));
    expect(io.sent).toContainEqual({
      ...{ source: replicaAt(1), target: clientAt(0), message: { tag: 'redirect', view: ballot(1, 2) } },
    });
    expect(lone.ignores(2, confirmed(1))).toBe(true);
  });

  test('stops if the application throws, and names the read', () => {
    const failing = { ...countable, name: 'failing', apply: () => expect.unreachable() };
    const lone = new LoneReplica({}, failing);
    lone.lead();
    lone.take(clientAt(3), read(1, 'count'));
    expect(() => lone.take(2, confirmed(1))).toThrow(`application failing failed on a read of client ${clientAt(3)}`);
  });
});

describe('another replica', () => {
  test('redirects to the leader, and stores nothing', () => {
    const lone = new LoneReplica({}, countable);
    expect(lone.take(clientAt(0), read(1, 'count')).sent).toEqual([
      { source: replicaAt(1), target: clientAt(0), message: { tag: 'redirect', view: ballot(1, 0) } },
    ]);
    expect(lone.host.reads.queue.length).toBe(0);
  });

  test('confirms the ballot that it promised last, to its proposer', () => {
    const lone = new LoneReplica();
    const ask = (proposer: number, seqno: number) =>
      ({ tag: 'confirm', ballot: ballot(seqno, proposer), round: 4 }) as const;
    expect(lone.ignores(0, ask(0, 1))).toBe(true);
    lone.take(0, { tag: '1a', ballot: ballot(1, 0), sentMs: 0 });
    expect(lone.ignores(2, ask(0, 1))).toBe(true);
    expect(lone.take(0, ask(0, 1)).sent).toEqual([
      { source: replicaAt(1), target: replicaAt(0), message: confirmed(4, ballot(1, 0)) },
    ]);
    lone.take(2, { tag: '1a', ballot: ballot(1, 2), sentMs: 0 });
    expect(lone.ignores(0, ask(0, 1))).toBe(true);
  });

  test('confirms its own round in a single-node cluster', () => {
    const lone = new LoneReplica({}, countable, [1]);
    lone.take(1, heartbeat(ballot(1, 0)));
    expect(answersIn(lone.take(clientAt(0), read(1, 'count')))).toEqual([[1, ['0']]]);
  });
});
