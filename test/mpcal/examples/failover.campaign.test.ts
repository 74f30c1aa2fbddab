import { expect, it } from 'vitest';
import { measureFailover } from '../../../bench/raftkvs/failover.js';

it('raftkvs stays linearizable while a follower and then the leader is killed and restarted', async () => {
  // The log is short, so the follower returns through a snapshot. The leader's failover then depends on that follower.
  const result = await measureFailover({
    clients: 8,
    connections: 2,
    records: 20,
    valueBytes: 1000,
    durable: false,
    logMax: 16,
    warmUpSeconds: 0,
    phaseSeconds: 0,
    phaseRequests: 200,
  });
  expect(result).toMatchObject({ history: 'linearizable', violations: 0 });
  expect(result.events).toHaveLength(4);
  expect(result.replyTimes.length).toBeGreaterThanOrEqual(1000);
});
