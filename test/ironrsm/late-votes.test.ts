import { expect, test } from 'vitest';
import { lateVotes } from '../../systems/ironrsm/late-votes.js';
import type { RsmMessage } from '../../systems/ironrsm/shared/messages.js';

const ballot = { seqno: 1, proposer: 0 };
const vote = (opn: number): RsmMessage => ({ tag: '2b', ballot, opn, digest: new Uint8Array(16) });
const replicaAt = (opsComplete: number) => ({ executor: { opsComplete } });

test('only a vote for a batch that has executed is obsolete', () => {
  const isObsolete = lateVotes({ host: replicaAt(5), state: () => undefined } as never);
  expect([4, 5, 6].map((opn) => isObsolete(vote(opn)))).toEqual([true, false, false]);
  // A leader that lags behind this replica still needs its vote.
  expect(isObsolete({ tag: '2a', ballot, opn: 4, batch: new Uint8Array() })).toBe(false);
});

test("the protocol's position decides, because a host stops once its understudy has taken over", () => {
  const isObsolete = lateVotes({ host: replicaAt(9), state: () => replicaAt(5) } as never);
  expect([4, 5].map((opn) => isObsolete(vote(opn)))).toEqual([true, false]);
});
