/** The commands of the scripted cluster. */
import { describe, expect, it } from 'vitest';
import { S, service } from '../../src/index.js';
import { scriptedCluster } from '../../src/vitest/index.js';
import { campaignOnly } from '../campaign-size.js';

const dayMs = 24 * 3_600_000;

/** Adds `step`, and schedules `times` further rings. */
const ringing = (step: number) => ({
  args: { ms: S.nat, times: S.nat },
  timed: true,
  apply: (sum, { ms, times }, { schedule }) => {
    if (times > 0) schedule('t', ms, { tag: 'ring', ms, times: times - 1 });
    return [sum + step, 'ok'];
  },
});

const api = service({
  name: 'tally',
  init: 0,
  requests: {
    add: {
      args: { n: S.nat },
      returns: S.nat,
      apply: (sum, { n }) => (n === 0 ? { error: 'zero' } : [sum + n, sum + n]),
    },
    later: ringing(0),
    ring: ringing(1),
    sum: { returns: S.nat, read: (sum) => sum },
    draw: { returns: S.list(S.nat, 2), read: () => [Date.now(), Math.floor(Math.random() * 1e9)] },
  },
  invariants: { 'the sum is not 13': (sum) => sum !== 13 },
});

describe.each(['ironrsm', ...campaignOnly('raft')] as const)('a scripted cluster of %s', (engine) => {
  it('keeps its data through the loss of its leader, of a disk, and of all processes', async () => {
    const cluster = await scriptedCluster(api, { engine });
    expect([cluster.ask('add', { n: 5 }), cluster.ask('add', { n: 0 })]).toEqual([5, { error: 'zero' }]);
    const first = cluster.leader();
    cluster.wipe(first);
    expect(cluster.ask('add', { n: 1 })).toBe(6);
    cluster.start(first);
    cluster.kill(cluster.leader());
    expect(cluster.ask('add', { n: 1 })).toBe(7);
    cluster.kill();
    cluster.start();
    expect(cluster.ask('sum')).toBe(7);
  });

  it('serves only with a connected majority', async () => {
    const cluster = await scriptedCluster(api, { engine });
    const first = cluster.leader();
    cluster.partition(first);
    expect(cluster.ask('add', { n: 1 })).toBe(1);
    const second = cluster.leader();
    expect(second).not.toBe(first);
    cluster.kill(second);
    expect(() => cluster.leader()).toThrow('no majority');
    expect(() => cluster.ask('sum')).toThrow('sum has no reply');
    cluster.heal();
    expect(cluster.ask('sum')).toBe(1);
  });

  it.each([50, 2000, 30 * dayMs])('fires a timer after %i ms, and not earlier', async (ms) => {
    const cluster = await scriptedCluster(api, { engine });
    cluster.ask('later', { ms, times: 3 });
    cluster.advance(0.6 * ms);
    expect(cluster.ask('sum')).toBe(0);
    cluster.advance(0.4 * ms);
    expect(cluster.ask('sum')).toBe(1);
    cluster.advance(3 * ms);
    expect(cluster.ask('sum')).toBe(3);
  });
});

it("a seed repeats a service's random values, and its clock follows the cluster's", async () => {
  const drawn = async (seed: number) => {
    const cluster = await scriptedCluster(api, { nodes: 1, seed });
    cluster.advance(dayMs);
    return cluster.ask('draw');
  };
  const first = await drawn(1);
  expect(new Date(first[0]).toISOString()).toMatch(/^2026-01-02T00:00/);
  expect(await drawn(1)).toEqual(first);
  expect((await drawn(2))[1]).not.toBe(first[1]);
});

it('a broken invariant fails the call, and every later one', async () => {
  const cluster = await scriptedCluster(api, { nodes: 1 });
  expect(() => cluster.ask('add', { n: 13 })).toThrow('the sum is not 13');
  expect(() => cluster.advance(1)).toThrow('the sum is not 13');
});

it('bad arguments get an error that says what to change', async () => {
  await expect(scriptedCluster('./system.ts')).rejects.toThrow('the result of service()');
  await expect(scriptedCluster(api, { engine: 'lock' })).rejects.toThrow('ironrsm or raft');
  await expect(scriptedCluster(api, { nodes: 0 })).rejects.toThrow('from 1 to 7');
  await expect(scriptedCluster(api, { parameters: { speed: 1 } })).rejects.toThrow('speed');
  const cluster = await scriptedCluster(api, { nodes: 1 });
  expect(() => cluster.kill('b')).toThrow('There is no node "b": use a.');
  expect(() => cluster.advance(-1)).toThrow('whole milliseconds');
  expect(() => cluster.ask('pay')).toThrow('pay');
  expect(() => cluster.ask('add', { n: -1 })).toThrow('"n"');
  const other = service({ name: 'other', init: 0, requests: { get: { returns: S.nat, read: (n) => n } } });
  expect(() => cluster.deploy(other)).toThrow('runs tally');
  cluster.kill();
  expect(() => cluster.status('a')).toThrow('not running');
});
