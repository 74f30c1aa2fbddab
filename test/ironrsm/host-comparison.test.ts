/** Replicas that compare what they executed (README.md, "Replicas compare themselves"). */
import { describe, expect, test } from 'vitest';
import type { AnyApplication } from '../../src/replication/shared/application.js';
import { StateDiffers } from '../../systems/ironrsm/host/host.js';
import { anyRecorder } from './recorder.js';
import { TestCluster } from './test-cluster.js';

/** The recorder as it would be on a machine where something else was drawn when it was loaded. */
const drawing = (drawn: number, shows: boolean): AnyApplication => ({
  ...anyRecorder,
  apply: (state, operation, timeMs) => {
    const { state: next, reply } = anyRecorder.apply(state, operation, timeMs);
    const recorded = next as readonly string[];
    return shows ? { state: next, reply: Buffer.from(`${drawn}`) } : { state: recorded.with(-1, `${drawn}`), reply };
  },
});

/** The recorder with a state of more entries than one batch pays for; the last of them is `drawn`. */
const holding = (drawn: number): AnyApplication => ({
  ...anyRecorder,
  initial: [...Array.from({ length: 5000 }, () => ''), `${drawn}`],
});

/** Has requests executed until a replica stops; which one, with its error. */
const firstToStop = (cluster: TestCluster): { readonly index: number; readonly error: unknown } | undefined => {
  for (let seqno = 1; seqno <= 40; seqno++) {
    cluster.request(0, seqno, `r${seqno}`);
    for (let i = 0; i < cluster.hosts.length; i++) {
      try {
        cluster.step(i);
      } catch (error) {
        return { index: i, error };
      }
    }
    cluster.nowMs += 20;
  }
  return undefined;
};

describe('replicas that compare their states', () => {
  test('continue if their states are equal, after really comparing them', () => {
    const cluster = new TestCluster(3);
    cluster.openSessions(1);
    expect(firstToStop(cluster)).toBe(undefined);
    expect(cluster.taken.has('tellDigest')).toBe(true);
  });

  test.each([true, false])('find the replica that differs from the others (in its replies: %s)', (shows) => {
    const cluster = new TestCluster(3, {}, (i) => (i === 1 ? drawing(7, shows) : drawing(1, shows)));
    cluster.openSessions(1);
    const stopped = firstToStop(cluster);
    expect(stopped?.index).toBe(1);
    expect(stopped?.error).toBeInstanceOf(StateDiffers);
    expect(String(stopped?.error)).toMatch(/STATE_DIFFERS: after \d+ batches/);
  });

  test('find a difference in a large state, though no more batches come', () => {
    const cluster = new TestCluster(3, {}, (i) => holding(i === 1 ? 7 : 1));
    // One batch, which begins the digest.
    expect(() => {
      cluster.openSessions(1);
      cluster.advance(1000);
    }).toThrow(StateDiffers);
    expect(cluster.hosts.map(({ executor }) => executor.opsComplete)).toEqual([1, 1, 1]);
  });

  test('answer before the digest of a large state is complete', () => {
    const cluster = new TestCluster(3, {}, () => holding(1));
    cluster.openSessions(1);
    cluster.advance(1000);
    cluster.taken.clear();
    cluster.request(0, 1, 'r1');
    cluster.settle();
    expect([cluster.replies(0, 1).length > 0, cluster.taken.has('tellDigest')]).toEqual([true, false]);
    cluster.advance(1000);
    expect(cluster.taken.has('tellDigest')).toBe(true);
  });

  test('stop if no majority agrees', () => {
    const cluster = new TestCluster(2, {}, (i) => drawing(i, false));
    cluster.openSessions(1);
    expect(firstToStop(cluster)?.error).toBeInstanceOf(StateDiffers);
  });

  test('skip a replica that received a state transfer since the last comparison', () => {
    const cluster = new TestCluster(3, { logLengthMax: 8, retainOpsMax: 2, batchRequestsMax: 1 });
    cluster.openSessions(1);
    for (let seqno = 1; seqno <= 30; seqno++) {
      cluster.request(0, seqno, `r${seqno}`, [0]);
      cluster.advance(30, [2]);
    }
    let pieces = 0;
    cluster.network = (packet) => {
      if (packet.message.tag === 'statePiece') pieces++;
      return [packet];
    };
    cluster.advance(3000);
    for (let seqno = 31; seqno <= 60; seqno++) {
      cluster.request(0, seqno, `r${seqno}`, [0]);
      cluster.advance(30);
    }
    expect(pieces).toBeGreaterThan(0);
    expect(cluster.executed(2)).toHaveLength(60);
  });
});
