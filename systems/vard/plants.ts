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

/** What plain `simulate` does. */
const defaults: Hunt = { runs: 2000, steps: 1000, mixed: true };

/** These bugs need no disk, and a run without one is much cheaper. */
const hunt: Hunt = { runs: 100, steps: 1000, faults: ['loss', 'duplicate', 'delay', 'reorder', 'partition', 'clog'] };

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
    hunt: defaults,
  },
  {
    id: 'V4',
    title: 'a vote of an earlier term is counted',
    seenIn: "folklore: a reply's term is not checked",
    planted: both,
    checks: ['INV'],
    patches: acceptsEarlier('voted'),
    hunt: defaults,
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
    hunt: defaults,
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
    hunt: defaults,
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
    hunt: defaults,
  },
  {
    id: 'V17',
    title: 'a late pre-vote is counted as a vote',
    seenIn: 'canonical/raft 196',
    planted: both,
    checks: ['INV'],
    patches: [
      inProtocol(
        'election',
        "r.role === 'preCandidate' && m.term === r.term + 1",
        "(r.role === 'preCandidate' && m.term === r.term + 1) || (r.role === 'candidate' && m.term === r.term)",
      ),
      inHost(
        'elections',
        "s.role === 'preCandidate' && m.term - 1 === s.term",
        "(s.role === 'preCandidate' && m.term - 1 === s.term) || (s.role === 'candidate' && m.term === s.term)",
      ),
    ],
    hunt: defaults,
  },
  {
    id: 'V18',
    title: 'a candidate does not record its vote for itself',
    seenIn: 'nebula 3415',
    planted: both,
    checks: ['INV'],
    patches: [
      inProtocol('election', 'votedFor: { address: c.me, life: c.life },', ''),
      inHost('elections', 's.votedFor = { address: s.me, life: s.life };', ''),
    ],
    hunt: defaults,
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
    hunt: defaults,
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
    hunt: defaults,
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
    hunt: defaults,
  },
  {
    id: 'V9',
    title: 'an acknowledgement of an earlier term is counted',
    seenIn: "folklore: a reply's term is not checked",
    planted: both,
    checks: ['INV'],
    patches: acceptsEarlier('appended'),
    hunt: defaults,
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
    hunt: defaults,
  },
  {
    id: 'V16',
    title: 'a follower acknowledges its last entry instead of the last one that matches',
    seenIn: 'ravendb 9330',
    planted: both,
    checks: ['INV', 'LIVE'],
    patches: [
      inProtocol('follower', 'match, round: m.round', 'match: log.last, round: m.round'),
      inHost('appends', 'match, round: m.round', 'match: log.last, round: m.round'),
    ],
    hunt: defaults,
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
      parameters: { retainOpsMax: 1, pieceBytesMax: 1 << 17, electionTimeoutMs: 300, heartbeatPeriodMs: 10 },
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
    hunt: defaults,
  },
  {
    id: 'V19',
    title: 'a follower refuses a snapshot that ends within its conflicting log',
    seenIn: 'RedisLabs/raft 49',
    planted: both,
    checks: ['LIVE'],
    patches: [
      inProtocol(
        'snapshots',
        'if (r.inbound !== null && r.inbound.index >= index)',
        'if (index < r.log.last) return silent(r); if (r.inbound !== null && r.inbound.index >= index)',
      ),
      inHost(
        'snapshots',
        'if (s.inbound === null || s.inbound.index < index)',
        'if (index < s.log.last) return; if (s.inbound === null || s.inbound.index < index)',
      ),
    ],
    hunt: defaults,
  },
  {
    id: 'V20',
    title: "a conflicting entry at a snapshot's last index survives the installation",
    seenIn: 'hashicorp/raft 697',
    planted: both,
    checks: ['INV', 'LIVE'],
    patches: [
      inProtocol('snapshots', 'emptyLogAt(index, lastTerm)', 'emptyLogAt(index, termAt(r.log, index) ?? lastTerm)'),
      inHost('snapshots', 'resetTo(index, lastTerm,', 'resetTo(index, s.log.termAt(index) ?? lastTerm,'),
    ],
    hunt: defaults,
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
