/** A gateway must sync if its leader may have committed an entry without a follower. */
import { expect, it } from 'vitest';
import { raftSystem } from '../../systems/raft/system.js';

it.each([
  ['two voters', true, 2, 5],
  ['one voter and a learner', false, 1, 5],
  ['an uncommitted configuration', false, 2, 4],
])('with %s, sendsEveryVote is %s', (_, expected, voters, commit) => {
  const configs = [{ index: 5, members: { voters: Array(voters).fill({}), learners: [{}] } }];
  const state = { raft: { configs, commit } };
  expect(raftSystem.parts.sendsEveryVote?.(state as never)).toBe(expected);
});
