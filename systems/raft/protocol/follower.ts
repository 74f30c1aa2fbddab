/** A follower's side of replication, and the application of committed entries (README.md, "Replication"). */
import type { EndPoint } from '../../../src/protocol/index.js';
import type { Entry, Peered } from '../shared/messages.js';
import { steppedDown, withNewTimer } from './election.js';
import { termAt, truncatedAfter, withEntry } from './log.js';
import { type Context, clockAfter, type Effect, measuringFrom, type Raft, replying, silent } from './state.js';

/** A message from the leader of the current term restarts the election timer. */
export const following = (c: Context, r: Raft, leader: EndPoint, nowMs: number): Raft =>
  r.leader === leader ? { ...r, heardMs: nowMs } : { ...withNewTimer(c, steppedDown(c, r, nowMs), nowMs), leader };

/** Whether the log has the leader's entry at `index`. Compacted entries are committed, so every leader has them. */
export const hasEntry = ({ log }: Raft, index: number, term: number): boolean =>
  index < log.base || termAt(log, index) === term;

/** The last entry that can match: entries of later terms than the leader's `prevTerm` cannot. */
const rejection = (c: Context, { term, log }: Raft, m: Peered<'append'>): Peered<'rejected'> => {
  let hintIndex = Math.min(m.prevIndex, log.last);
  while (hintIndex > log.base && (termAt(log, hintIndex) as number) > m.prevTerm) hintIndex--;
  const hintTerm = termAt(log, hintIndex) as number;
  return { tag: 'rejected', term, life: c.life, prevIndex: m.prevIndex, hintIndex, hintTerm };
};

/** The entry at the log's base is committed and gone, so it cannot be replaced. No correct leader sends another. */
const contradictsBase = ({ log }: Raft, { prevIndex, entries }: Peered<'append'>): boolean =>
  entries.some(({ term }, i) => prevIndex + 1 + i === log.base && term !== log.baseTerm);

export const onAppend = (c: Context, r: Raft, source: EndPoint, m: Peered<'append'>, nowMs: number): Effect => {
  if (!hasEntry(r, m.prevIndex, m.prevTerm)) return replying(c, r, source, rejection(c, r, m));
  if (contradictsBase(r, m)) return silent(r);
  const match = m.prevIndex + m.entries.length;
  // Only a conflict truncates the log. A delayed append must not remove entries that were acknowledged since.
  const firstNew = m.entries.findIndex((entry, i) => !hasEntry(r, m.prevIndex + 1 + i, entry.term));
  const added = firstNew < 0 ? [] : m.entries.slice(firstNew);
  let { log, configs, clock } = r;
  if (firstNew >= 0) {
    const kept = m.prevIndex + firstNew;
    if (kept < log.last) {
      log = truncatedAfter(log, kept);
      configs = configs.filter(({ index }, i) => i === 0 || index <= kept);
    }
    for (const entry of added) {
      log = withEntry(log, entry);
      if (entry.members !== null) configs = [...configs, { index: log.last, members: entry.members }];
      clock = clockAfter(clock, entry.stamp, nowMs);
    }
  }
  // Entries after `match` may be from an earlier leader, so the commit index must not pass it.
  const commit = Math.max(r.commit, Math.min(m.commit, match));
  const state = measuringFrom({ ...r, log, configs, clock, commit, stable: m.stable }, added, nowMs);
  return replying(c, state, source, { tag: 'appended', term: r.term, life: c.life, match, round: m.round });
};

/** The next entry for the state machine; `undefined` if all committed entries are applied. */
export const nextCommitted = (r: Raft): Entry | undefined =>
  r.applied < r.commit ? r.log.entries.get(r.applied + 1) : undefined;

/** The state machine has applied `nextCommitted`. */
export const appliedOne = (r: Raft): Raft => {
  const applied = r.applied + 1;
  const configs = r.configs[1]?.index === applied ? r.configs.slice(1) : r.configs;
  // Not simulated: rare; a follower must apply an earlier entry during a snapshot transfer.
  return { ...r, applied, configs, inbound: r.inbound !== null && r.inbound.index > applied ? r.inbound : null };
};
