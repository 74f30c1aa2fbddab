/** When a gateway may reveal what its node has executed. */
import { expect, test } from 'vitest';
import { CommitWait } from '../../src/node/judged-steps.js';
import { GroupCommit } from '../../src/node/storage/group-commit.js';

test('a gateway waits for held packets, and for a sync of its own only if a vote may be in no packet', () => {
  const turns: (() => void)[] = [];
  const afterStep = (callback: () => void): void => void turns.push(callback);
  let syncs = 0;
  const sync = (done: (error: undefined) => void): void =>
    afterStep(() => {
      syncs++;
      done(undefined);
    });
  const gate = new GroupCommit({ sync }, { afterStep, nowMs: () => 0, waits: false }, () => undefined);
  const commits = new CommitWait(afterStep);
  const syncsAwaited = (sendsEveryVote: boolean, sends = false): number | undefined => {
    const seen: number[] = [];
    syncs = 0;
    commits.stepped(sendsEveryVote);
    commits.wait(gate, () => seen.push(syncs));
    if (sends) gate.hold(() => undefined);
    while (turns.length > 0) turns.shift()?.();
    return seen[0];
  };
  expect({
    alone: syncsAwaited(false),
    addsMember: syncsAwaited(true),
    countsSentVotes: syncsAwaited(true),
    votes: syncsAwaited(true, true),
    aloneAgain: syncsAwaited(false),
  }).toEqual({ alone: 1, addsMember: 1, countsSentVotes: 0, votes: 1, aloneAgain: 1 });
});
