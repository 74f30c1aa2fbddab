/** A follower lets its vote for a long batch leave before it executes (README.md, "What the host adds"). */
import { describe, expect, test } from 'vitest';
import { afterOthers } from '../../src/host/host.js';
import { defaultSizes } from '../../src/replication/shared/sizes.js';
import { defaultParameters } from '../../systems/ironrsm/shared/configuration.js';
import { messagesOf } from './lone-replica.js';
import { replicaAt } from './recorder.js';
import { administrator, ready, type TestCluster } from './test-cluster.js';

const long = 'x'.repeat(defaultSizes.longBatchBytes);

/** Every replica has just sent a heartbeat. */
const busy = (size = 3): TestCluster => {
  const cluster = ready(size, {}, 8);
  cluster.nowMs += defaultParameters.quietHeartbeatPeriodMs;
  cluster.settle();
  return cluster;
};

/** The leader proposes a client's request; the tags of what replica 1 sends in its next step. */
const propose = (cluster: TestCluster, client: number, text: string): string[] => {
  cluster.request(client, 1, text, [0]);
  cluster.step(0);
  return cluster.step(1).sent.map(({ message }) => message.tag);
};

describe('a follower', () => {
  test('votes for a long batch, and executes it in a step that follows at once', () => {
    const cluster = busy();
    expect(propose(cluster, 0, long)).toEqual(['2b']);
    expect([cluster.executed(1), cluster.host(1).wakeAtMs()]).toEqual([[], afterOthers]);
    cluster.step(0);
    expect(cluster.replies(0, 1)).toEqual(['1']);
    cluster.step(1);
    expect(cluster.executed(1)).toEqual([long]);
    expect(cluster.host(1).wakeAtMs()).toBeGreaterThan(cluster.nowMs);
  });

  test('executes a short batch in the step of its vote', () => {
    const cluster = busy();
    expect(propose(cluster, 0, 'a')).toContain('2b');
    expect(cluster.executed(1)).toEqual(['a']);
  });

  test('defers nothing when a heartbeat is due', () => {
    const cluster = busy();
    cluster.nowMs = cluster.host(1).timers.nextHeartbeatMs;
    expect(propose(cluster, 0, long)).toEqual(expect.arrayContaining(['2b', 'heartbeat']));
    expect(cluster.executed(1)).toEqual([long]);
  });

  test('lags by no more than the pipeline holds, if every step brings a proposal and nothing else', () => {
    const cluster = busy();
    cluster.network = (packet) => (packet.message.tag === 'stateDigest' ? [] : [packet]);
    const executed = [0, 1, 2, 3, 4, 5].map((client) => {
      propose(cluster, client, long);
      return cluster.executed(1).length;
    });
    expect([defaultParameters.pipelineMax, executed]).toEqual([4, [0, 0, 0, 0, 5, 5]]);
  });

  test("executes a deferred membership change before it handles the new leader's 1a", () => {
    const cluster = busy();
    const add = { address: replicaAt(3), key: '' };
    const message = { tag: 'change', configuration: 1, add, remove: null, limits: null } as const;
    cluster.request(0, 1, long, [0]);
    cluster.send({ source: administrator, target: replicaAt(0), message });
    const sent = [0, 1, 0, 1].map((i) => cluster.step(i).sent.map((packet) => packet.message.tag));
    expect(sent.slice(1)).toEqual([['2b'], expect.arrayContaining(['1a']), expect.arrayContaining(['1b'])]);
  });

  test('takes no extra step if its vote does not decide the batch', () => {
    const cluster = busy(5);
    expect(propose(cluster, 0, long)).toContain('2b');
    expect(cluster.host(1).wakeAtMs()).toBeGreaterThan(cluster.nowMs);
  });
});

test('a leader defers nothing, whatever another replica proposes', () => {
  const cluster = busy();
  cluster.request(0, 1, long, [0]);
  const [proposal] = messagesOf('2a', cluster.step(0).sent);
  if (proposal === undefined) throw new Error('nothing was proposed');
  cluster.step(1);
  cluster.deliver({ source: replicaAt(2), target: replicaAt(0), message: proposal });
  cluster.step(0);
  expect(cluster.replies(0, 1)).toEqual(['1']);
});
