/** Each invariant of Raft fails on a cluster that breaks it. */
import { describe, expect, it } from 'vitest';
import { E, type EndPoint, endPoint } from '../../src/protocol/index.js';
import { SentPackets } from '../../src/protocol/sent-packets.js';
import type { ClusterInvariant } from '../../src/refinement/index.js';
import { withEntry } from '../../systems/raft/protocol/log.js';
import { newProgress } from '../../systems/raft/protocol/quorum.js';
import { initReplica } from '../../systems/raft/protocol/replica.js';
import { initRaft, type Raft } from '../../systems/raft/protocol/state.js';
import { noHistory, type RaftHistory } from '../../systems/raft/refinement/history.js';
import { raftInvariants } from '../../systems/raft/refinement/invariants.js';
import { machineCluster } from '../../systems/raft/refinement/machine-cluster.js';
import { replicaCluster } from '../../systems/raft/refinement/replica-cluster.js';
import type { Entry } from '../../systems/raft/shared/messages.js';
import { defaultParameters } from '../../systems/raft/shared/replica.js';
import { vardMachine } from '../../systems/vard/machine.js';

const nodes = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:7000`));
const [a, b] = nodes as [EndPoint, EndPoint];
const fresh = initRaft(nodes);
const entry = (term: number): Entry => ({ term, stamp: 0, data: new Uint8Array(), members: null });
const logOf = (...terms: number[]) => terms.map(entry).reduce(withEntry, fresh.log);
const lead = { start: 1, firstRound: 1, peers: [], handover: null };
const leader: Partial<Raft> = { term: 2, role: 'leader', lead, log: logOf(2) };
const committed = [{ entry: entry(1), inTerm: 1 }];
const twoConfigs = [...fresh.configs, { index: 1, members: { voters: [], learners: [], former: [] } }];

/** Whether `invariant` accepts a step of node a between these states. */
const accepts = (
  invariant: unknown,
  before: object,
  after: object,
  history: Partial<RaftHistory> = {},
  sends: readonly object[] = [],
): boolean => {
  const hosts = new Map(nodes.map((node) => [node, node === a ? after : { life: 0, raft: fresh }]));
  const cluster = {
    hosts,
    sent: new SentPackets(() => new Uint8Array()),
    history: { raft: { ...noHistory(), ...history } },
  };
  const change = { host: a, before, after, consumed: undefined, sends };
  return E.isRight((invariant as ClusterInvariant<object, never, unknown>).checkChange(cluster as never, change));
};

type Case = readonly [name: string, before: Partial<Raft>, after: Partial<Raft>, history?: Partial<RaftHistory>];

const cases: readonly Case[] = [
  ['VotesCorrect', { votedFor: { address: b, life: 0 } }, {}],
  ['AppliedEntriesMonotonic', { applied: 1 }, {}],
  ['MaxIndexSanity', {}, { commit: 1 }],
  ['CroniesCorrect', {}, { role: 'candidate', votes: [b] }],
  ['TermSanity', {}, { log: logOf(1) }],
  ['Sorted', {}, { term: 2, log: logOf(2, 1) }],
  ['MatchIndexSanity', {}, { ...leader, lead: { ...lead, peers: [{ ...newProgress(b, 2), match: 1 }] } }],
  ['NextIndexSafety', {}, { ...leader, lead: { ...lead, peers: [newProgress(b, 3)] } }],
  ['OneLeaderPerTerm', {}, leader, { terms: { 2: { leader: { address: b, life: 0 }, last: 1, voters: [] } } }],
  ['LeaderAppendOnly', leader, { ...leader, log: fresh.log }],
  ['LogMatching', {}, { log: logOf(1) }, { written: { '1/1': { entry: { ...entry(1), stamp: 9 }, prevTerm: 0 } } }],
  ['LeaderCompleteness', {}, leader, { committed }],
  ['StateMachineSafety', {}, { log: logOf(2), commit: 1 }, { committed }],
  ['CommitRecordedCommitted', {}, { log: logOf(1), commit: 1 }],
  ['OneChangeAtATime', leader, { ...leader, configs: twoConfigs }],
  ['Electability', {}, {}, { committed }],
  ['ConfigsFollowLog', {}, { configs: twoConfigs }],
];

const named = (invariants: readonly { readonly name: string }[], name: string) =>
  invariants.find((one) => one.name === name);

describe('the invariants of Raft', () => {
  const serverWith = (parts: Partial<Raft>) => ({ life: 0, raft: { ...fresh, ...parts } });

  it('all have a case here', () => {
    expect([...cases.map(([name]) => name), 'EarlyPacketsRestOnDisk']).toEqual(
      raftInvariants().map(({ name }) => name),
    );
  });

  it.each(cases.map((one) => [one[0], one] as const))(
    '%s holds at first, and can fail',
    (name, [, before, after, history]) => {
      const invariant = named(raftInvariants(), name);
      expect(accepts(invariant, serverWith({}), serverWith({}))).toBe(true);
      expect(accepts(invariant, serverWith(before), serverWith(after), history)).toBe(false);
    },
  );

  const append = { tag: 'append', term: 2, prevIndex: 1, entries: [entry(2)], commit: 1 };
  const appended = { tag: 'appended', term: 2, match: 1 };
  it.each([
    ['an append of a term that the disk does not lead', append, { term: 3 }],
    ['a commit index beyond the disk', append, { commit: 2 }],
    ['an unsynced configuration', append, { entries: [{ ...entry(2), members: twoConfigs[1]?.members }] }],
    ['an acknowledgment in an unsynced term', appended, { term: 3 }],
    ['an acknowledgment beyond the disk', appended, { match: 2 }],
  ])('EarlyPacketsRestOnDisk fails for %s', (_, message, wrong) => {
    const [invariant, disk] = [named(raftInvariants(), 'EarlyPacketsRestOnDisk'), serverWith(leader)];
    expect(accepts(invariant, disk, disk, {}, [{ message }])).toBe(true);
    expect(accepts(invariant, disk, disk, {}, [{ message: { ...message, ...wrong } }])).toBe(false);
  });

  it('StateMachineCorrect fails after a snapshot with the wrong state', () => {
    const { invariants } = machineCluster(vardMachine, { nodes, parameters: defaultParameters });
    const installing = { raft: { inbound: { at: null } } };
    const installed = (app: unknown) => ({ raft: fresh, machine: { app, time: 0, count: 0 } });
    const invariant = named(invariants, 'StateMachineCorrect');
    expect(accepts(invariant, installing, installed(vardMachine.initial))).toBe(true);
    expect(accepts(invariant, installing, installed(vardMachine.initial.set('a', '1')))).toBe(false);
  });

  it('VotersAreMembers and QueuesAreBounded can fail', () => {
    const app = { ...vardMachine, piece: () => undefined, join: () => E.left('no pieces') };
    const configuration = { replicas: nodes.slice(0, 2), app, parameters: defaultParameters };
    const { invariants } = replicaCluster(configuration);
    const s = initReplica(configuration, a);
    const overfull = { ...s, requests: { queue: { items: { size: defaultParameters.requestsHeldMax + 1 } } } };
    for (const [name, broken] of Object.entries({
      VotersAreMembers: { ...s, raft: fresh },
      QueuesAreBounded: overfull,
    })) {
      expect(accepts(named(invariants, name), s, s)).toBe(true);
      expect(accepts(named(invariants, name), s, broken)).toBe(false);
    }
  });
});
