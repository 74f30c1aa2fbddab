/**
 * Known bugs of Raft implementations, planted in the core that VarD runs. The plants with the same numbers that need
 * reads or membership changes are in systems/raft/checks/plants.
 */
import type { Hunt, Patch, Plant } from '../../src/checks/index.js';

const inProtocol = (file: string, find: string, replace: string): Patch => ({
  file: `systems/raft/protocol/${file}.js`,
  find,
  replace,
});

const inHost = (file: string, find: string, replace: string): Patch => ({
  file: `systems/raft/host/${file}.js`,
  find,
  replace,
});

/** These bugs need no disk, and a run without one is much cheaper. */
const hunt: Hunt = { runs: 100, steps: 1000, faults: ['loss', 'duplicate', 'delay', 'reorder', 'partition', 'clog'] };

/** Isolated leaders keep appending, so logs diverge. */
const diverging: Hunt = {
  ...hunt,
  nodes: 3,
  faults: ['partition'],
  strengths: 2,
  parameters: {
    electionTimeoutMs: 20,
    heartbeatPeriodMs: 8,
    inflightEntriesMax: 1,
    retainOpsMax: 1024,
    requestsHeldMax: 256,
  },
};

/** Answers arrive several terms late. A shorter timeout ends every election before a vote is synced and returned. */
const delayed: Hunt = {
  ...hunt,
  nodes: 3,
  faults: ['delay', 'duplicate', 'loss'],
  strengths: 1.5,
  parameters: { electionTimeoutMs: { from: 8, to: 14 }, heartbeatPeriodMs: 3 },
};

/** A short log makes followers need snapshots. */
const compacting: Hunt = { ...hunt, parameters: { retainOpsMax: 1, pieceBytesMax: 1 << 17 } };

const both = 'protocol and host';

const countsOlderTerms: readonly Patch[] = [
  inProtocol('leader', 'commit > r.commit && commit >= r.lead.start', 'commit > r.commit'),
  inHost('replication', 'index <= s.commit || s.log.termAt(index) !== s.term', 'index <= s.commit'),
];

const acceptsEarlier = (tag: string): readonly Patch[] => [
  inProtocol('core', 'if (m.term < r.term) {', `if (m.term < r.term && m.tag !== '${tag}') {`),
  inHost('consensus', 'if (m.term < s.term) {', `if (m.term < s.term && m.tag !== '${tag}') {`),
];

const ofElections: readonly Plant[] = [
  {
    id: 'V2',
    title: 'a vote is lost at a restart',
    seenIn: 'folklore: votedFor is not persisted',
    planted: both,
    checks: ['INV'],
    patches: [
      inProtocol('election', 'seed, inbound: null }', 'seed, inbound: null, votedFor: null }'),
      inHost('elections', 's.seed = seed;', 's.seed = seed; s.votedFor = null;'),
    ],
    hunt: { ...hunt, faults: ['partition', 'restart'] },
  },
  {
    id: 'V3',
    title: 'a duplicate vote is counted',
    seenIn: 'folklore: votes are counted, not collected',
    planted: both,
    checks: ['INV'],
    patches: [
      inProtocol('election', '&& !r.votes.includes(source) ?', '?'),
      inHost('elections', '|| s.votes.includes(voter)', ''),
    ],
    hunt: { ...hunt, nodes: 5 },
  },
  {
    id: 'V4',
    title: 'a vote of an earlier term is counted',
    seenIn: "folklore: a reply's term is not checked",
    planted: both,
    checks: ['INV'],
    patches: acceptsEarlier('voted'),
    hunt: delayed,
  },
  {
    id: 'V5',
    title: 'a vote is cleared within its term',
    seenIn: 'camunda 5356, CCF 8094',
    planted: both,
    checks: ['INV'],
    patches: [
      inProtocol('election', "role: 'follower', leader: null,", "role: 'follower', leader: null, votedFor: null,"),
      inHost(
        'server',
        'if (this.lead !== null) this.restartTimer();',
        'if (this.lead !== null) this.restartTimer(); this.votedFor = null;',
      ),
    ],
    hunt,
  },
  {
    id: 'V6',
    title: 'the longer log wins an election, whatever its last term',
    seenIn: 'folklore: only the last index is compared',
    planted: both,
    checks: ['INV'],
    patches: [
      inProtocol(
        'election',
        'm.lastTerm > lastTermOf(log) || (m.lastTerm === lastTermOf(log) && m.lastIndex >= log.last)',
        'm.lastIndex >= log.last',
      ),
      inHost('elections', 'lastTerm === log.lastTerm ?', 'true ?'),
    ],
    hunt: { ...delayed, faults: ['loss', 'partition'], strengths: 2 },
  },
  {
    id: 'V15',
    title: 'with pre-vote, a higher term never spreads',
    seenIn: 'etcd 8243, 8501',
    planted: both,
    checks: ['LIVE'],
    patches: [
      inProtocol('core', 'return isRequest ?', 'return false ?'),
      inProtocol('election', "return replying(c, r, source, { tag: 'outdated', term: r.term });", 'return silent(r);'),
      inHost('consensus', "s.send(source, { tag: 'outdated', term: s.term });", '{}'),
      inHost('elections', "s.send(source, { tag: 'outdated', term: s.term });", '{}'),
    ],
    // A leadership transfer skips the pre-vote, so a successor that is cut off as it campaigns raises its term alone.
    // Runs are short, because the next election would bring the others up to that term.
    hunt: {
      runs: 600,
      steps: 120,
      nodes: 3,
      clients: 1,
      faults: ['partition'],
      strengths: { partition: 0 },
      triggers: [{ after: 'election started', fault: 'isolate', chance: 0.7 }],
      handOvers: true,
      parameters: { electionTimeoutMs: 40, heartbeatPeriodMs: 30 },
    },
  },
];

const ofReplication: readonly Plant[] = [
  {
    id: 'V1',
    title: 'an entry of an earlier term is committed by counting',
    seenIn: 'Ongaro and Ousterhout, 2014, figure 8; nats-server 7955',
    planted: both,
    checks: ['INV'],
    patches: countsOlderTerms,
    hunt,
  },
  {
    id: 'V7',
    title: 'a delayed append truncates matching entries',
    seenIn: 'folklore: the log is cut at every append',
    planted: both,
    checks: ['INV'],
    patches: [
      inProtocol('follower', '(entry, i) => !hasEntry(', '(entry, i) => m.prevIndex + i >= r.commit || !hasEntry('),
      inHost('appends', 'log.matches(++match, entry.term)', 'log.matches(++match, entry.term) && match <= s.commit'),
    ],
    hunt,
  },
  {
    id: 'V8',
    title: 'a follower commits beyond the prefix that matches',
    seenIn: 'copycat 265, scylladb 9965',
    planted: both,
    checks: ['INV'],
    patches: [
      inProtocol('follower', 'Math.min(m.commit, match)', 'Math.min(m.commit, log.last)'),
      inHost('appends', 'Math.min(m.commit, match)', 'Math.min(m.commit, log.last)'),
    ],
    hunt: diverging,
  },
  {
    id: 'V9',
    title: 'an acknowledgement of an earlier term is counted',
    seenIn: "folklore: a reply's term is not checked",
    planted: both,
    checks: ['INV'],
    patches: acceptsEarlier('appended'),
    hunt: delayed,
  },
  {
    id: 'V10',
    title: 'a retried request is executed twice',
    seenIn: 'folklore: retries are recognized only when they arrive',
    planted: both,
    checks: ['REF', 'INV'],
    patches: [
      inProtocol('machine', 'seqno <= (replies.get(client)?.seqno ?? -1)', 'false'),
      inProtocol('machine', 'equalBytes(entry.data, data)', 'false'),
      inHost('machine-host', 'last !== undefined && seqno <= last.seqno', 'false'),
      inHost('machine-host', 'equalBytes(log.at(index).data, data)', 'false'),
    ],
    hunt,
  },
];

const ofSnapshots: readonly Plant[] = [
  {
    id: 'V12',
    title: 'a stale snapshot is installed',
    seenIn: 'etcd 1763, openraft 543',
    planted: both,
    checks: ['INV'],
    patches: [
      inProtocol('snapshots', 'if (hasEntry(r, index, lastTerm))', 'if (false)'),
      inProtocol('snapshots', 'hasEntry(r, index, lastTerm) ? undefined', 'false ? undefined'),
      inProtocol('follower', 'r.inbound !== null && r.inbound.index > applied ? r.inbound : null', 'r.inbound'),
      inHost('snapshots', 'if (s.log.matches(index, lastTerm)) {', 'if (false) {'),
      inHost('snapshots', 'if (s.log.matches(index, lastTerm)) return;', ''),
      inHost('consensus', 's.inbound !== null && s.inbound.index <= s.applied', 'false'),
    ],
    hunt: {
      ...hunt,
      nodes: 5,
      strengths: 1,
      parameters: { ...compacting.parameters, electionTimeoutMs: 300, heartbeatPeriodMs: 10 },
    },
  },
  {
    id: 'V13',
    title: 'a compacted entry is treated as a conflict',
    seenIn: 'openraft 511',
    planted: both,
    checks: ['INV'],
    patches: [
      inProtocol(
        'follower',
        '!hasEntry(r, m.prevIndex + 1 + i, entry.term)',
        'termAt(r.log, m.prevIndex + 1 + i) !== entry.term',
      ),
      inHost('appends', 'log.matches(++match, entry.term)', 'log.termAt(++match) === entry.term'),
    ],
    hunt: compacting,
  },
];

const control: Plant = {
  id: 'VC1',
  title: 'a leader that sends each new commit index at once',
  seenIn: '',
  planted: 'host',
  checks: [],
  patches: [inHost('replication', 's.now >= this.noticeAtMs', 'true')],
  hunt: { ...hunt, runs: 10 },
};

/** The corpus for VarD. */
export const plants: readonly Plant[] = [...ofElections, ...ofReplication, ...ofSnapshots, control];
