/** The history of IronRSM: which operations the votes chose, and their fold. */
import { describe, expect, it } from 'vitest';
import { specOf } from '../../src/replication/refinement/history/history.js';
import { RsmHistory } from '../../systems/ironrsm/refinement/history/history.js';
import { digestOf, joined } from '../../systems/ironrsm/shared/messages.js';
import { membershipOf } from './recorder.js';
import {
  all,
  ballot,
  batchOf,
  configuration,
  empty,
  execute,
  from,
  honest,
  later,
  opening,
  value,
} from './two-operations.js';

describe('the history', () => {
  it('folds chosen operations in their order, whatever the order of the votes', () => {
    const history = new RsmHistory(configuration);
    history.remember(
      [...honest].reverse().sort((a, b) => Number(a.message.tag === '2b') - Number(b.message.tag === '2b')),
    );
    expect(history.steps.map((taken) => taken.map(({ step }) => step.tag))).toEqual([
      ['advance', 'open'],
      ['advance', 'execute'],
    ]);
    expect(specOf(history)).toMatchObject({ app: 1, nextSession: 1, replyBytes: 12 });
  });

  it("folds a request's operations in order, and treats a malformed list as empty", () => {
    const folded = (asked: Uint8Array) => {
      const batch = batchOf(5, { ...execute, value: asked });
      const history = new RsmHistory(configuration);
      history.remember(
        [opening, batch].flatMap((bytes, opn) => [
          from(0, { tag: '2a', ballot, opn, batch: bytes }),
          ...all.map((i) => from(i, { tag: '2b', ballot, opn, digest: digestOf(bytes) })),
        ]),
      );
      return { app: history.folds[2]?.app, reply: specOf(history).executed.get('0.1')?.reply };
    };
    const counts = [1, 2, 3].map((n) => Uint8Array.of(0, 0, 0, 0, 0, 0, 0, n));
    expect(folded(joined([value, value, value]))).toEqual({ app: 3, reply: joined(counts) });
    expect(folded(Uint8Array.of(1))).toEqual({ app: 0, reply: new Uint8Array() });
  });

  it('chooses nothing on the votes of a minority, nor on votes of different ballots or digests', () => {
    const history = new RsmHistory(configuration);
    const digest = digestOf(opening);
    history.remember([
      from(0, { tag: '2a', ballot, opn: 0, batch: opening }),
      from(0, { tag: '2b', ballot, opn: 0, digest }),
      from(0, { tag: '2b', ballot, opn: 0, digest }),
      from(1, { tag: '2b', ballot: later, opn: 0, digest }),
      from(2, { tag: '2b', ballot, opn: 0, digest: digestOf(empty) }),
    ]);
    expect([history.chosenDigests.size, history.folds.length]).toEqual([0, 1]);
  });

  const votedBy = (opn: number, seqno: number, batch: Uint8Array) => [
    from(0, { tag: '2a', ballot: { seqno, proposer: 0 }, opn, batch }),
    ...all.map((i) => from(i, { tag: '2b', ballot: { seqno, proposer: 0 }, opn, digest: digestOf(batch) })),
  ];
  const change = batchOf(1, { tag: 'replace', configuration: 1, member: 2, life: 7 });

  it('omits values that a configuration chose after it had ended', () => {
    const history = new RsmHistory(configuration);
    history.remember([...votedBy(1, 1, empty), ...votedBy(0, 1, change), ...votedBy(1, 2 ** 32 + 1, opening)]);
    expect([history.chosenConflict, history.folds.length, history.chosen.get(1)]).toEqual([undefined, 3, opening]);
    expect(history.folds[2]?.membership).toEqual(membershipOf([0, 0, 7], 2, 1));
  });

  it('reports a value that a configuration chose before its first position', () => {
    for (const packets of [
      votedBy(0, 2 ** 32 + 1, opening),
      [...votedBy(0, 1, change), ...votedBy(0, 2 ** 32, empty)],
    ]) {
      const history = new RsmHistory(configuration);
      history.remember(packets);
      expect(history.chosenConflict).toMatchObject({ what: 'chosen in a configuration that begins later', opn: 0 });
    }
  });
});
