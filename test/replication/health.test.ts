/** When a replica reports that it is catching up. */
import { expect, test } from 'vitest';
import { type HealthParts, healthFrom } from '../../src/replication/refinement/health.js';
import type { Membership } from '../../src/replication/shared/messages.js';
import { isStarting } from '../../systems/raft/refinement/health.js';

const replica: HealthParts = {
  membership: { configuration: 1, members: [], former: [], awaited: null } as Partial<Membership> as Membership,
  view: { seqno: 1, proposer: 0 },
  owed: 0,
  opsComplete: 100,
  logStart: 0,
  highestCheckpoint: 100,
  truncationPoint: 0,
  isAsking: false,
  uses: 0,
  sessions: 0,
};

test.each([
  ['whose last catch-up request needed no answer', undefined, { isAsking: true }],
  ['with a few batches in flight', undefined, { highestCheckpoint: 103 }],
  ['that asks for a few batches', 3, { isAsking: true, highestCheckpoint: 103 }],
  ['that lags and has not asked yet', 50, { highestCheckpoint: 150 }],
  ['that receives a state before any heartbeat', 2, { isAsking: true, highestCheckpoint: 0, inboundOpn: 102 }],
])('a replica %s is behind by %s', (_, behind, parts) => {
  expect(healthFrom({ ...replica, ...parts }).behind).toBe(behind);
});

test("a Raft server is starting until it reaches its first or its current leader's position", () => {
  const follower = (reportedCommit: number) => ({ lead: null, applied: 5, reportedCommit });
  expect([isStarting(follower(-1)), isStarting(follower(9), 6)]).toEqual([true, true]);
  expect([isStarting(follower(9), 5), isStarting(follower(5), 9)]).toEqual([false, false]);
});
