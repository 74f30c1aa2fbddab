/**
 * The safety argument of Raft. Most names are those of verdi-raft (Woos et al., CPP 2016). The first ones are about one
 * server and fail at the faulty step. The last ones are the properties of the Raft paper's figure 3.
 */
import { type EndPoint, holds, violated } from '../../../src/protocol/index.js';
import {
  type Cluster,
  type ClusterInvariant,
  type Evidence,
  equalValues,
  everyHost,
  everyStep,
  ofHistory,
  type StepInvariant,
  type Tagged,
} from '../../../src/refinement/index.js';
import type { WithRaft } from '../protocol/core.js';
import type { Raft } from '../protocol/state.js';
import { type Entry, isPeerMessage, type PeerMessage, type ServerId } from '../shared/messages.js';
import { entryName, type RaftHistory, serverName, termIn, votersIn } from './history.js';

const verdi = 'verdi-raft';
const paper = 'Ongaro and Ousterhout, 2014, figure 3';
const thesis = 'Ongaro, 2014, chapter 4';

/** A ghost history that includes Raft's. */
export interface WithHistory {
  readonly raft: RaftHistory;
}

type RaftCluster = Cluster<WithRaft, Tagged, WithHistory>;
type Invariant = ClusterInvariant<WithRaft, Tagged, WithHistory>;

const isSame = (a: ServerId | null | undefined, b: ServerId): boolean => a?.address === b.address && a.life === b.life;

const ofServer = (
  name: string,
  source: string,
  predicate: (r: Raft, me: ServerId, history: RaftHistory) => Evidence,
): Invariant =>
  everyHost(name, source, ({ raft, life }, address, { history }: RaftCluster) => {
    const evidence = predicate(raft, { address, life }, history.raft);
    return evidence && { host: address, term: raft.term, ...evidence };
  });

const ofStep = (name: string, source: string, predicate: (before: Raft, after: Raft) => Evidence): Invariant =>
  everyStep(name, source, ({ raft: before }: WithRaft, { raft: after }) =>
    before === after ? undefined : predicate(before, after),
  );

/** An invariant of each entry in each log, which a step can break only for the entries that it changed. */
const ofEntries = (
  name: string,
  source: string,
  holdsFor: (entry: Entry, index: number, r: Raft, history: RaftHistory) => boolean,
): Invariant => {
  const over = (host: EndPoint, r: Raft, indices: Iterable<number>, history: RaftHistory) => {
    for (const index of indices) {
      const entry = r.log.entries.get(index);
      if (entry !== undefined && !holdsFor(entry, index, r, history))
        return violated('INVARIANT', name, { host, index, term: entry.term });
    }
    return undefined;
  };
  return {
    name,
    source,
    check: ({ hosts, history }) =>
      [...hosts].map(([host, { raft }]) => over(host, raft, raft.log.entries.keys(), history.raft)).find(Boolean) ??
      holds,
    checkChange: ({ history }, { host, before, after }) => {
      if (host === undefined || before === undefined || after === undefined) return holds;
      if (before.raft.log === after.raft.log) return holds;
      return over(host, after.raft, after.raft.log.entries.diff(before.raft.log.entries), history.raft) ?? holds;
    },
  };
};

/** Whether the log has the committed entry at `index`, or has compacted it. */
const hasCommitted = (r: Raft, index: number, { committed }: RaftHistory): boolean =>
  index === 0 || index < r.log.base || termIn(r, index) === committed[index - 1]?.entry.term;

const voteStands = (before: Raft, after: Raft): Evidence =>
  after.term > before.term ||
  (after.term === before.term && (before.votedFor === null || isSame(after.votedFor, before.votedFor)))
    ? undefined
    : { term: before.term, votedFor: before.votedFor, nextTerm: after.term, nextVotedFor: after.votedFor };

const appliedStands = (before: Raft, after: Raft): Evidence =>
  after.applied >= before.applied && after.commit >= before.commit
    ? undefined
    : { applied: [before.applied, after.applied], commit: [before.commit, after.commit] };

const indicesInOrder = ({ log, applied, commit }: Raft): Evidence =>
  log.base <= applied && applied <= commit && commit <= log.last && log.entries.size === log.last - log.base
    ? undefined
    : { base: log.base, applied, commit, last: log.last, entries: log.entries.size };

/** What a running node checks on each of its steps. */
export const raftStepInvariants: readonly StepInvariant<WithRaft>[] = (
  [
    ['VotesCorrect', voteStands],
    ['AppliedEntriesMonotonic', appliedStands],
    ['MaxIndexSanity', (_: Raft, after: Raft) => indicesInOrder(after)],
  ] as const
).map(([name, predicate]) => ({
  name,
  source: verdi,
  check: ({ raft: before }, { raft: after }) => {
    const evidence = before === after ? undefined : predicate(before, after);
    return evidence === undefined ? holds : violated('STEP_INVARIANT', name, evidence);
  },
}));

/** A server votes once in a term: in its state, and in every packet that it sends. */
const votesCorrect: Invariant = {
  name: 'VotesCorrect',
  source: verdi,
  check: () => holds,
  checkChange: ({ history }, { host, before, after, sends }) => {
    if (host === undefined || before === undefined || after === undefined) return holds;
    const second = sends.find(
      ({ target: address, message: m }) =>
        isPeerMessage(m) &&
        m.tag === 'voted' &&
        !isSame(history.raft.votes[serverName(m.term, host, m.life)], { address, life: m.candidateLife }),
    );
    const evidence = second === undefined ? voteStands(before.raft, after.raft) : { secondVoteFor: second.target };
    return evidence === undefined ? holds : violated('INVARIANT', 'VotesCorrect', { host, ...evidence });
  },
};

/** Every vote that a candidate counts was cast for it in this term, once. A leader had a quorum of them. */
const croniesCorrect = (r: Raft, me: ServerId, history: RaftHistory): Evidence => {
  const isElected = r.lead !== null && r.log.last === r.lead.start;
  if (r.role !== 'candidate' && !isElected) return undefined;
  const voters = votersIn(r);
  const cronies = voters.filter(({ address, life }) => isSame(history.votes[serverName(r.term, address, life)], me));
  const counted = cronies.filter(({ address }) => r.votes.includes(address));
  const isCorrect = isElected ? 2 * cronies.length > voters.length : counted.length === r.votes.length;
  return isCorrect ? undefined : { votes: r.votes, cronies: cronies.map(({ address }) => address) };
};

/** `configs` are the configurations of the log, from the last applied one on. */
const configsFollowLog = (r: Raft, _: ServerId, { committed }: RaftHistory): Evidence => {
  const [first, ...later] = r.configs;
  const applied = committed.findLastIndex(({ entry }, i) => i < r.applied && entry.members !== null) + 1;
  const pending: unknown[] = [];
  for (let index = r.applied + 1; index <= r.log.last; index++) {
    const members = r.log.entries.get(index)?.members ?? null;
    if (members !== null) pending.push({ index, members });
  }
  const isFirstRight =
    first?.index === applied && (applied === 0 || equalValues(first.members, committed[applied - 1]?.entry.members));
  return isFirstRight && equalValues(later, pending)
    ? undefined
    : { configs: r.configs.map(({ index }) => index), applied };
};

const ofOneServer: readonly Invariant[] = [
  votesCorrect,
  ofStep('AppliedEntriesMonotonic', verdi, appliedStands),
  ofServer('MaxIndexSanity', verdi, indicesInOrder),
  ofServer('CroniesCorrect', verdi, croniesCorrect),
  ofEntries('TermSanity', verdi, (entry, _, r) => entry.term <= r.term),
  ofEntries('Sorted', verdi, (entry, index, r) => (termIn(r, index - 1) ?? Infinity) <= entry.term),
  ofServer('MatchIndexSanity', verdi, ({ lead, term, log }, _, { acknowledged }) => {
    const peer = lead?.peers.find(
      ({ address, life, match }) => match > Math.min(log.last, acknowledged[serverName(term, address, life)] ?? 0),
    );
    return peer && { follower: peer.address, match: peer.match };
  }),
  ofServer('NextIndexSafety', verdi, ({ lead, log }) => {
    const peer = lead?.peers.find(({ next }) => next <= log.base || next > log.last + 1);
    return peer && { follower: peer.address, next: peer.next, base: log.base, last: log.last };
  }),
];

/** A leader appends a configuration only after the previous one and an entry of its own term are committed. */
const oneChangeAtATime = (before: Raft, after: Raft): Evidence => {
  if (after.role !== 'leader' || after.configs.length <= before.configs.length) return undefined;
  const [was, is] = [votersIn(before), votersIn(after)];
  const lacking = (from: readonly ServerId[], all: readonly ServerId[]): number =>
    from.filter((voter) => !all.some((other) => isSame(other, voter))).length;
  const changed = lacking(was, is) + lacking(is, was);
  const previous = before.configs.at(-1)?.index ?? 0;
  const isReady = previous <= before.commit && termIn(before, before.commit) === before.term;
  return isReady && changed <= 1 ? undefined : { term: after.term, changed, previous, commit: before.commit };
};

/** No server that lacks a committed entry could win an election now, whichever packets are delivered next. */
const electability = ({ hosts, history: { raft: history } }: RaftCluster): Evidence => {
  const index = history.committed.length;
  for (const [host, { raft: r, life }] of hosts) {
    if (hasCommitted(r, index, history)) continue;
    if (!r.configs.some(({ members }) => members.voters.some((voter) => isSame(voter, { address: host, life }))))
      continue;
    const lastTerm = termIn(r, r.log.last) ?? 0;
    const willing = votersIn(r).filter((voter) => {
      const other = hosts.get(voter.address);
      if (other?.life !== voter.life) return false;
      const theirs = termIn(other.raft, other.raft.log.last) ?? 0;
      return lastTerm > theirs || (lastTerm === theirs && r.log.last >= other.raft.log.last);
    });
    if (2 * willing.length > votersIn(r).length) return { host, index, voters: willing.map(({ address }) => address) };
  }
  return undefined;
};

const ofCommitment: readonly Invariant[] = [
  ofServer('CommitRecordedCommitted', verdi, ({ commit }, _, { counted }) =>
    commit <= counted.index ? undefined : { commit, acknowledgedByQuorum: counted.index },
  ),
  ofStep('OneChangeAtATime', thesis, oneChangeAtATime),
  ofHistory('Electability', 'Ongaro and Ousterhout, 2014, section 5.4.3', electability),
];

/** Two logs that have the same term at an index are equal up to it, so the last entry stands for all before it. */
const leaderCompleteness = ({ hosts, history: { raft: history } }: RaftCluster): Evidence => {
  for (const [leader, { raft: r }] of hosts) {
    if (r.role !== 'leader') continue;
    const index = history.committed.findLastIndex(({ inTerm }) => inTerm <= r.term) + 1;
    if (!hasCommitted(r, index, history)) return { leader, term: r.term, index };
  }
  return undefined;
};

const ofThePaper: readonly Invariant[] = [
  ofServer('OneLeaderPerTerm', paper, ({ role, term }, me, { terms }) =>
    role !== 'leader' || isSame(terms[term]?.leader, me) ? undefined : { first: terms[term]?.leader.address },
  ),
  ofStep('LeaderAppendOnly', paper, (before, after) => {
    if (before.role !== 'leader' || after.role !== 'leader' || before.log === after.log) return undefined;
    const index = after.log.entries.diff(before.log.entries).find((i) => i > after.log.base && i <= before.log.last);
    return index === undefined ? undefined : { term: after.term, index };
  }),
  ofEntries('LogMatching', paper, (entry, index, r, { written }) => {
    const first = written[entryName(index, entry.term)];
    return first !== undefined && first.prevTerm === termIn(r, index - 1) && equalValues(first.entry, entry);
  }),
  ofHistory('LeaderCompleteness', paper, leaderCompleteness),
  ofServer('StateMachineSafety', paper, (r, _, history) =>
    hasCommitted(r, r.commit, history) && r.commit <= r.log.last ? undefined : { index: r.commit },
  ),
];

const ofConfigs: Invariant = (() => {
  const invariant = ofServer('ConfigsFollowLog', thesis, configsFollowLog);
  return {
    ...invariant,
    checkChange: (cluster, change) => {
      const [before, after] = [change.before?.raft, change.after?.raft];
      const isUnchanged = before?.configs === after?.configs && before?.log === after?.log;
      return isUnchanged ? holds : invariant.checkChange(cluster, change);
    },
  };
})();

/** Whether a packet may leave a server whose disk holds `r`, whichever later steps a crash erases. */
const restsOnDisk = (r: Raft, m: PeerMessage, { written }: RaftHistory): boolean => {
  if (m.tag === 'appended') {
    const isOfLeader = written[entryName(m.match, m.term)] !== undefined && m.match >= r.log.base;
    return m.term === r.term && m.match <= r.log.last && (!isOfLeader || termIn(r, m.match) === m.term);
  }
  if (m.tag !== 'append') return true;
  const keepsMembers = m.entries.every(({ members }, i) => members === null || m.prevIndex + 1 + i <= r.log.last);
  return r.role === 'leader' && m.term === r.term && m.commit <= r.log.last && keepsMembers;
};

/** An early packet appears as a change that leaves its sender's durable state as it is. */
const earlyPacketsRestOnDisk: Invariant = {
  name: 'EarlyPacketsRestOnDisk',
  source: 'Ongaro, 2014, section 10.2.1',
  check: () => holds,
  checkChange: ({ history }, { host, before, after, sends }) => {
    if (after === undefined || before !== after) return holds;
    const { raft: r } = after;
    const sent = sends.find(({ message: m }) => isPeerMessage(m) && !restsOnDisk(r, m, history.raft));
    if (sent === undefined) return holds;
    return violated('INVARIANT', 'EarlyPacketsRestOnDisk', {
      host,
      tag: sent.message.tag,
      term: r.term,
      last: r.log.last,
    });
  },
};

/** All invariants, for any state that contains a `Raft` and any history that contains Raft's. */
export const raftInvariants = <
  S extends WithRaft,
  M extends Tagged,
  G extends WithHistory,
>(): readonly ClusterInvariant<S, M, G>[] =>
  [
    ...ofOneServer,
    ...ofThePaper,
    ...ofCommitment,
    ofConfigs,
    earlyPacketsRestOnDisk,
  ] as unknown as readonly ClusterInvariant<S, M, G>[];
