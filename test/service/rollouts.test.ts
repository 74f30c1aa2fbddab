/** Versions, edits and timers of a service through failovers, on a scripted cluster. */
import { describe, expect, it } from 'vitest';
import { S, service } from '../../src/index.js';
import { scriptedCluster } from '../../src/vitest/index.js';

const n = S.int(0, 1e6);

const sumOf = (factor: number) =>
  service({
    name: 'sum',
    init: 0,
    requests: { add: { args: { n }, returns: S.nat, apply: (sum, { n }) => [sum + factor * n, sum + factor * n] } },
  });

const v1 = sumOf(1);

const secondOf = (migrate: (sum: number) => { cents: number }) =>
  service({
    name: 'sum',
    init: { cents: 0 },
    upgrade: { from: v1, migrate },
    requests: {
      add: { args: { n }, returns: S.nat, apply: ({ cents }, { n }) => [{ cents: cents + 100 * n }, cents / 100 + n] },
      later: {
        args: { ms: n },
        timed: true,
        apply: (state, { ms }, { schedule }) => {
          schedule('t', ms, { tag: 'add', n: 1 });
          return [state, 'ok'];
        },
      },
      spin: {
        timed: true,
        apply: (state, _, { schedule }) => {
          schedule('spin', 0, { tag: 'spin' });
          return [state, 'ok'];
        },
      },
      cents: { returns: S.nat, read: ({ cents }) => cents },
    },
  });

const v2 = secondOf((sum) => ({ cents: 100 * sum }));

describe.each(['ironrsm', 'raft'] as const)('on %s', (engine) => {
  it('a rollout survives a migration that throws and a rollback, and then locks out the old code', async () => {
    const broken = secondOf(() => {
      throw new Error('too rich');
    });
    const old = await scriptedCluster(v1, { engine });
    expect(old.ask('add', { n: 987 })).toBe(987);

    old.deploy(broken, 'a', 'b');
    for (const id of 'ab') expect(old.status(id)).toMatchObject({ active: 1, supported: 2, obstacle: undefined });
    old.deploy(broken, 'c');
    expect(old.status(old.leader())).toMatchObject({ active: 1, obstacle: expect.stringContaining('too rich') });
    old.deploy(v1, 'a');
    expect(old.ask('add', { n: 1 })).toBe(988);

    old.deploy(v2, 'a', 'b');
    expect(old.status('c').active).toBe(1);
    const next = old.deploy(v2, 'c');
    expect([old.ask('add', { n: 1 }), next.ask('cents')]).toEqual([989, 98_900]);
    expect(() => old.deploy(v1, 'c')).toThrow('Node c cannot start: the cluster has switched to version 2 of sum');
    old.deploy(v2, 'c').start('c');
    old.kill('a');
    expect(old.ask('add', { n: 1 })).toBe(990);
  });

  it('a new cluster starts at the latest version, and fires a timer once across a failover', async () => {
    const cluster = await scriptedCluster(v2, { engine });
    expect(cluster.ask('cents')).toBe(0);
    const leader = cluster.leader();
    cluster.ask('later', { ms: 5000 });
    cluster.kill(leader);
    cluster.advance(3000);
    expect(cluster.ask('cents')).toBe(0);
    cluster.advance(10_000);
    expect(cluster.ask('cents')).toBe(100);

    cluster.ask('spin');
    cluster.ask('later', { ms: 50 });
    cluster.advance(50);
    expect(cluster.ask('add', { n: 0 })).toBe(2);
  });

  it.each(['a', 'c'])('a fix is deployed while %s is down, which does not bring the old code back', async (down) => {
    const cluster = await scriptedCluster(v1, { engine });
    const others = ['a', 'b', 'c'].filter((id) => id !== down);
    expect(cluster.ask('add', { n: 1 })).toBe(1);
    cluster.kill();
    cluster.deploy(sumOf(10), ...others).start(...others);
    expect(cluster.ask('add', { n: 1 })).toBe(11);
    cluster.start(down);
    // Each node with the fix fails in turn, so the one without it wins an election.
    for (const [i, id] of others.entries()) {
      cluster.stabilize();
      cluster.kill(id);
      expect(cluster.ask('add', { n: 1 })).toBe(21 + 10 * i);
      cluster.start(id);
    }
  });
});
