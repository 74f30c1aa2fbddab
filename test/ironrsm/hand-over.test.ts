/** A leader that is about to stop hands over, by a step of the protocol (README.md, "Actions"). */
import { describe, expect, test } from 'vitest';
import { ballot, LoneReplica, messagesOf, open } from './lone-replica.js';
import { TestCluster } from './test-cluster.js';

describe('a leader that is asked to transfer leadership', () => {
  test('announces the next view to its peers and waiting clients, immediately and only once', () => {
    const lone = new LoneReplica();
    lone.lead();
    const { client, token, ordered, opener } = open();
    lone.take(client, { tag: 'open', token, ordered, opener });
    expect(lone.host.handOver()).toBe(true);
    const { sent } = lone.at(lone.nowMs);
    // Of the others it has heard replica 0 alone.
    const view = ballot(2, 0);
    expect(messagesOf('heartbeat', sent)).toMatchObject([{ view }, { view }]);
    expect(messagesOf('redirect', sent)).toEqual([{ tag: 'redirect', view }]);
    expect(lone.host.handOver()).toBe(false);
    expect(messagesOf('redirect', lone.at(lone.nowMs + 1).sent)).toEqual([]);
  });

  test('does nothing if another replica leads', () => {
    const lone = new LoneReplica();
    expect(lone.host.handOver()).toBe(false);
  });
});

test('clients are answered by the next leader long before an epoch ends', () => {
  const cluster = new TestCluster(3, { viewTimeoutMs: 60_000, viewTimeoutMsMax: 60_000 });
  cluster.openSessions(1);
  const leader = cluster.hosts.findIndex((host) => host.proposer.leading());
  expect(cluster.host(leader).handOver()).toBe(true);
  cluster.advance(20);
  const next = cluster.hosts.findIndex((host) => host.proposer.leading());
  expect([-1, leader]).not.toContain(next);
  cluster.request(0, 1, 'after', [next]);
  cluster.advance(20, [leader]);
  expect(cluster.executed(next)).toContain('after');
});
