/**
 * The ghost history of a Raft cluster: who led, what leaders wrote, and what is committed. It counts quorums itself,
 * from the packets, and shares no code with the protocol.
 */
import type { EndPoint, Packet } from '../../../src/protocol/index.js';
import type { Change } from '../../../src/refinement/index.js';
import type { WithRaft } from '../protocol/core.js';
import type { Raft } from '../protocol/state.js';
import { type Entry, isPeerMessage, type ServerId } from '../shared/messages.js';

/** The first leader of a term, and its log's end and voters after its last step in that role. */
interface TermRecord {
  readonly leader: ServerId;
  readonly last: number;
  readonly voters: readonly ServerId[];
}

/** An entry as its leader wrote it, and the term of the entry before it. */
export interface Written {
  readonly entry: Entry;
  readonly prevTerm: number;
}

/** A committed entry, and the term in which it became committed. */
export interface Committed {
  readonly entry: Entry;
  readonly inTerm: number;
}

/** It consists of plain records, so that the model checker can copy and compare it. */
export interface RaftHistory {
  readonly terms: Record<number, TermRecord>;
  /** By `entryName`. */
  readonly written: Record<string, Written>;
  /** The highest acknowledged index, by `serverName`. */
  readonly acknowledged: Record<string, number>;
  /** The first candidate that each server voted for, by `serverName`. */
  readonly votes: Record<string, ServerId>;
  /** The entry at index `i` is at `i - 1`. An entry is committed once a quorum or a commit index says so. */
  readonly committed: Committed[];
  /** The highest index of its own term that a leader's quorum has acknowledged, and that term. */
  counted: { readonly index: number; readonly term: number };
}

export const entryName = (index: number, term: number): string => `${index}/${term}`;

/** A server in a term. */
export const serverName = (term: number, address: EndPoint, life: number): string => `${term} ${address} ${life}`;

export const noHistory = (): RaftHistory => ({
  terms: {},
  written: {},
  acknowledged: {},
  votes: {},
  committed: [],
  counted: { index: 0, term: 0 },
});

export const copyHistory = (history: RaftHistory): RaftHistory => ({
  terms: { ...history.terms },
  written: { ...history.written },
  acknowledged: { ...history.acknowledged },
  votes: { ...history.votes },
  committed: [...history.committed],
  counted: history.counted,
});

/** The term of the entry at `index`, as the checks read it. */
export const termIn = ({ log }: Raft, index: number): number | undefined =>
  index === log.base ? log.baseTerm : log.entries.get(index)?.term;

/** The voters that a server uses. */
export const votersIn = ({ configs }: Raft): readonly ServerId[] => configs.at(-1)?.members.voters ?? [];

/** Commits the log that ends with the entry of `term` at `index`. */
const commitUpTo = ({ written, committed }: RaftHistory, index: number, term: number, inTerm: number): void => {
  const entries: Committed[] = [];
  for (let at = index, of = term; at > committed.length; at--) {
    const found = written[entryName(at, of)];
    // LogMatching reports an entry that no leader wrote.
    if (found === undefined) return;
    entries.push({ entry: found.entry, inTerm });
    of = found.prevTerm;
  }
  for (const one of entries.reverse()) committed.push(one);
};

/**
 * An entry is committed when its leader and a quorum have it, which is before the leader knows. Early replies rely on
 * that.
 */
const count = (history: RaftHistory, term: number): void => {
  const record = history.terms[term];
  if (record === undefined) return;
  const { leader, last, voters } = record;
  const held = voters.map(({ address, life }) =>
    address === leader.address && life === leader.life
      ? last
      : (history.acknowledged[serverName(term, address, life)] ?? 0),
  );
  const index = Math.min(last, held.sort((a, b) => b - a)[voters.length >> 1] ?? 0);
  if (index <= history.counted.index || history.written[entryName(index, term)] === undefined) return;
  history.counted = { index, term };
  commitUpTo(history, index, term, term);
};

const rememberLeader = (history: RaftHistory, leader: ServerId, before: Raft, after: Raft): void => {
  const { term, log } = after;
  if (before.role === 'leader' && before.log.last === log.last) return;
  for (let index = before.log.last + 1; index <= log.last; index++) {
    const written = { entry: log.entries.get(index) as Entry, prevTerm: termIn(after, index - 1) as number };
    history.written[entryName(index, term)] ??= written;
  }
  history.terms[term] = { leader: history.terms[term]?.leader ?? leader, last: log.last, voters: votersIn(after) };
  count(history, term);
};

const rememberPacket = (
  history: RaftHistory,
  { source, target, message: m }: Packet<{ readonly tag: string }>,
): void => {
  if (!isPeerMessage(m)) return;
  if (m.tag === 'voted')
    history.votes[serverName(m.term, source, m.life)] ??= { address: target, life: m.candidateLife };
  if (m.tag !== 'appended') return;
  const name = serverName(m.term, source, m.life);
  if (m.match <= (history.acknowledged[name] ?? 0)) return;
  history.acknowledged[name] = m.match;
  count(history, m.term);
};

/** An append that leaves before its step is durable may be the only trace of its entries. */
const rememberEarly = ({ written }: RaftHistory, { message: m }: Packet<{ readonly tag: string }>): void => {
  if (!isPeerMessage(m) || m.tag !== 'append') return;
  for (const [i, entry] of m.entries.entries())
    written[entryName(m.prevIndex + 1 + i, entry.term)] ??= { entry, prevTerm: m.entries[i - 1]?.term ?? m.prevTerm };
};

/** Updates the history after a change. */
export const rememberRaft = <S extends WithRaft, M extends { readonly tag: string }>(
  history: RaftHistory,
  { host, before, after, sends }: Change<S, M>,
): void => {
  if (host === undefined || before === undefined || after === undefined) return;
  const { raft, life } = after;
  if (before === after) for (const packet of sends) rememberEarly(history, packet);
  if (raft.role === 'leader') rememberLeader(history, { address: host, life }, before.raft, raft);
  if (raft.role === 'candidate') history.votes[serverName(raft.term, host, life)] ??= { address: host, life };
  for (const packet of sends) rememberPacket(history, packet);
  if (raft.commit > history.committed.length)
    commitUpTo(history, raft.commit, termIn(raft, raft.commit) ?? 0, raft.term);
};
