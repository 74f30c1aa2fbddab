/** What a monitor concludes from the reports of one poll. */
import { expect, it } from 'vitest';
import { groupTable } from '../../../src/cli/commands/status/group-table.js';
import { nodeTable } from '../../../src/cli/commands/status/node-table.js';
import { quorumAdvice } from '../../../src/cli/commands/status/quorum-advice.js';
import { isUnsettled } from '../../../src/cli/commands/status/verdict-line.js';
import type { ReportedState } from '../../../src/operations/admin/reports/report.js';
import type { NodeAnswer } from '../../../src/operations/admin/reports/report-client.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { groupAddress } from '../../../src/spec/groups.js';
import { healthOf, requestRateOf } from '../../../src/tools/status/cluster-health.js';
import { nodesOf, nodeViews, type Poll, rosterIn } from '../../../src/tools/status/node-views.js';
import { ratesOf } from '../../../src/tools/status/rates.js';
import { layoutAfter, layoutOf, summaryOf } from '../../../src/tools/status/sections.js';
import { verdictOf } from '../../../src/tools/status/verdict.js';

const [a, b, c, d] = [1, 2, 3, 4].map((port) => endPoint(`127.0.0.1:${port}`)) as [
  EndPoint,
  EndPoint,
  EndPoint,
  EndPoint,
];
const founders = [a, b, c].map((address, i) => ({ id: 'abc'.charAt(i), address }));
const listed = [...founders, { id: 'd', address: d, joined: true }];
const none = { counts: [], sumMs: 0 };

const state = (health: ReportedState['health'], more: Partial<ReportedState> = {}): ReportedState => ({
  run: 1,
  release: '0.2.0',
  uptimeMs: 1000,
  phase: 'serving',
  unready: undefined,
  gatewayLoading: undefined,
  protocolVersion: 2,
  steps: 0,
  stepsChecked: 0,
  violations: 0,
  cpuMs: 0,
  memoryBytes: 0,
  storageBytes: undefined,
  quota: undefined,
  understudy: undefined,
  peers: [],
  times: { command: none, step: none, judge: none, sync: none },
  health,
  ...more,
});

const replica = (leader: EndPoint, applied: number, health: ReportedState['health'] = {}): ReportedState =>
  state({
    members: [a, b, c],
    configuration: 1,
    quorum: 2,
    leader: { view: '1', address: leader },
    applied: { value: applied, unit: 'entries' },
    ...health,
  });

const viewOf = (states: readonly (readonly [EndPoint, ReportedState])[], config: Poll['nodes'] = listed) => {
  const answers = new Map<EndPoint, NodeAnswer>(
    states.map(([address, one]) => [address, { tag: 'report', report: { state: one, events: [] }, roundTripMs: 1 }]),
  );
  const roster = rosterIn(answers, {});
  const nodes = nodeViews({ nodes: nodesOf(config, roster), answers, roster, before: new Map() }, () => true);
  return { nodes, ...healthOf(nodes, roster, undefined) };
};

it('believes the leader that a quorum follows, and measures lag against the most advanced member', () => {
  const { nodes, health } = viewOf([
    [a, replica(a, 5)],
    [b, replica(b, 9, { size: { value: 1, unit: 'keys' } })],
    [c, replica(b, 8)],
  ]);
  expect(health).toBe('healthy');
  const rows = nodes.map((view) => ({ view, fields: { opsComplete: 9 }, waitsFor: undefined }));
  expect(nodeTable(rows, false)).toBe(
    `id  address      state         role                   release  protocol  lag        size
a   127.0.0.1:1  up            leader without quorum  0.2.0    2         4 entries
b   127.0.0.1:2  up            leader                 0.2.0    2         0 entries  1 key
c   127.0.0.1:3  up            follower               0.2.0    2         1 entry
d   127.0.0.1:4  not a member
`,
  );
  expect(nodeTable(rows, true)).toContain('size   opsComplete\n');
});

it('takes the members from the newest configuration, including one that the file does not list', () => {
  const changed = { members: [a, b, d], configuration: 2 };
  const { nodes, health, problems } = viewOf(
    [
      [a, replica(a, 5, changed)],
      [b, replica(a, 4)],
    ],
    founders,
  );
  expect(nodes.map(({ id, state }) => `${id} ${state}`)).toEqual(['a up', 'b up', 'c removed', `${d} down`]);
  expect([health, problems]).toEqual(['degraded', [`node ${d} does not answer`]]);
});

it('does not take a node with another role for a removed one if the members never change', () => {
  const fixed = state({ members: [a, b], quorum: 2 });
  const { nodes, problems } = viewOf(
    [
      [a, fixed],
      [c, fixed],
    ],
    founders,
  );
  expect(nodes.map((node) => node.state)).toEqual(['up', 'down', 'up']);
  expect(problems[0]).toBe('no quorum: 1 of 2 members are serving, and 2 are needed');
});

it('reports no quorum when members are down, rejoining, or cut off from each other', () => {
  const cutOff = (me: EndPoint): readonly [EndPoint, ReportedState] => {
    const peers = [a, b, c].filter((peer) => peer !== me).map((address) => ({ address, answers: false }));
    return [me, { ...replica(a, 1), peers }];
  };
  const rejoining = viewOf([
    [a, replica(a, 1)],
    [b, state(undefined, { phase: 'joining' })],
  ]);
  expect([rejoining, viewOf([a, b, c].map(cutOff))].map(({ health, problems }) => [health, problems[0]])).toEqual([
    ['unavailable', 'no quorum: 1 of 3 members are serving, and 2 are needed'],
    ['unavailable', 'no quorum: no node can reach 2 members'],
  ]);
});

it('advises a restore only if the nodes that are down cannot be started either', () => {
  const view = viewOf([
    [a, replica(a, 1)],
    [b, state(undefined, { phase: 'joining' })],
  ]);
  expect(quorumAdvice({ ...view, cluster: 'x', system: 'raft', timeMs: 0, events: [] }, true)).toEqual([
    expect.stringMatching(/Start c, or restart b .* If neither is possible, restore /),
  ]);
});

it('derives rates and percentiles from two reports of one process, and none across a restart', () => {
  const before = state({ requests: 100 });
  const command = { counts: [0, 0, 98, 0, 0, 2], sumMs: 50 };
  const now = state({ requests: 700 }, { uptimeMs: 3000, cpuMs: 500, times: { ...before.times, command } });
  expect(ratesOf(before, now)).toEqual({
    requestsPerSecond: 300,
    stepsCheckedPerSecond: 0,
    cpuShare: 0.25,
    latency: { command: { count: 100, meanMs: 0.5, p50Ms: 0.004, p99Ms: 0.032 } },
  });
  expect(ratesOf(before, { ...now, run: 2 })).toEqual({});
});

it('counts a replicated request once, and adds up the requests of shards', () => {
  const nodes = founders.map((node, i) => ({ ...node, state: 'up' as const, requestsPerSecond: 10 + i }));
  expect([requestRateOf(nodes, { quorum: 2 }, 'b'), requestRateOf(nodes, {})]).toEqual([11, 33]);
});

const [g1, g2] = [groupAddress('g1'), groupAddress('g2')];

/** The view of a cluster whose group g1 is a, b and c, and whose added group g2 is d. */
const groupsViewOf = (states: readonly (readonly [EndPoint, ReportedState])[]) => {
  const answers = new Map<EndPoint, NodeAnswer>(
    states.map(([address, one]) => [address, { tag: 'report', report: { state: one, events: [] }, roundTripMs: 1 }]),
  );
  const layout = layoutAfter(
    layoutOf(listed.map((node) => ({ ...node, group: node.id === 'd' ? 'g2' : 'g1' }))),
    answers,
  );
  return summaryOf(layout, { answers, before: new Map(), obstacle: undefined, canAsk: () => true });
};

it('gives each group its own leader, lag and quorum', () => {
  const groups = { members: [g1, g2], configuration: 2 };
  const alone = replica(d, 900, { members: [d], quorum: 1, configuration: 7, groups });
  const view = groupsViewOf([
    [a, replica(b, 4)],
    [b, replica(b, 5)],
    [d, alone],
  ]);
  expect(view.nodes.map(({ lag }) => lag?.value)).toEqual([1, 0, undefined, 0]);
  expect([view.health, view.problems]).toEqual(['degraded', ['group g1: node c does not answer']]);
  expect(groupTable(view)).toBe(
    `group  state     members  up      leader
g1     degraded  a, b, c  2 of 3  b
g2     healthy   d        1 of 1  d
`,
  );
  const electing = groupsViewOf([...[a, b, c].map((node) => [node, replica(d, 4)] as const), [d, alone]]);
  expect([electing.health, electing.problems]).toEqual(['degraded', ['group g1: no leader is elected']]);
  const outage = groupsViewOf([
    [a, replica(b, 4)],
    [d, alone],
  ]);
  expect([outage.health, outage.problems[0]]).toEqual([
    'unavailable',
    'group g1: no quorum: 1 of 3 members are serving, and 2 are needed',
  ]);
});

it.each([
  [{ members: [g1] }, 'not a member', []],
  [{ members: [g1], removed: [g2] }, 'removed', []],
  [{ members: [g1, groupAddress('g3')] }, 'not a member', ['the configuration does not list group g3: add its nodes']],
])('does not miss a silent group if the cluster has the groups %j', (groups, expected, problems) => {
  const view = groupsViewOf([a, b, c].map((node) => [node, replica(a, 1, { groups })]));
  expect([view.groups?.[1]?.state, view.nodes[3]?.state, view.problems]).toEqual([expected, expected, problems]);
});

it('reports the outages that a count of the members does not show', () => {
  const up = (id: string, more = {}) => ({ id, address: id, state: 'up', release: '1', ...more }) as const;
  const outage = (nodes, facts = {}) =>
    verdictOf({ health: 'degraded', problems: [], nodes }, { hasQuorum: false, ...facts }).problems[0];
  const isolated = [up('a', { unreachable: ['c'] }), up('b', { unreachable: ['c'] }), up('c')];
  expect(outage(isolated, { needsEveryNode: true })).toContain('no progress without c');
  expect(outage(isolated)).toBeUndefined();
  expect(outage([up('a', { problem: 'no leader' }), up('b', { problem: 'no leader' })])).toContain('no node is ready');
  expect(outage([up('a', { problem: 'no leader' }), up('b')])).toBeUndefined();
  const moving = (lo: string) => ({ ranges: [{ lo, owner: null }], moves: [{ from: 'a', to: 'b' }] });
  expect(outage([up('a')], { shards: moving('k'), overdue: new Set(['k']) })).toContain('move from a to b');
  expect(outage([up('a')], { shards: moving('m'), overdue: new Set(['k']) })).toBeUndefined();
  expect(outage([up('a', { unreachable: ['b'] }), up('b')], { shards: moving('k') })).toContain('move from a to b');
  const owned = { ranges: [{ lo: '', owner: 'a' }], moves: [] };
  expect(outage([up('a', { problem: 'the disk stalls' }), up('b')], { shards: owned })).toContain('keys of node a');
  expect(outage([up('a'), up('b', { problem: 'the disk stalls' })], { shards: owned })).toBeUndefined();
});

it('lets status look again only if a problem may have passed already', () => {
  const up = (id: string, more = {}) => ({ id, address: id, state: 'up', ...more });
  const looksAgain = (nodes, running = []) => isUnsettled({ health: 'degraded', nodes }, running);
  const missesB = up('a', { unreachable: ['b'] });
  expect(looksAgain([missesB, up('b')])).toBe(true);
  expect(looksAgain([missesB, up('b', { state: 'down' })])).toBe(false);
  expect(looksAgain([up('a'), up('b', { state: 'down' })], [{ address: 'b' }])).toBe(true);
  expect(looksAgain([up('a', { understudy: {} }), up('b')])).toBe(false);
});
