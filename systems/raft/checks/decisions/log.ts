/** The rules for appending, truncating, committing and reading. */
import type { DecisionRule } from '../../../../src/checks/index.js';
import { termIn } from '../../refinement/history.js';
import type { Peered } from '../../shared/messages.js';
import { contains, isFromVoter, isMajority, nameOf, type RaftStep, sentOf } from './journal.js';

/** The received append, if it is of the current term and continues the follower's log. */
const matchingAppend = ({ received: m, before, after }: RaftStep): Peered<'append'> | undefined =>
  m?.tag === 'append' && m.term === after.term && contains(before, m.prevIndex, m.prevTerm) ? m : undefined;

const endOf = (m: Peered<'append'>): number => m.prevIndex + m.entries.length;

const leaderCommits = ({ before, after }: RaftStep): boolean => after.role === 'leader' && after.commit > before.commit;

export const logRules: readonly DecisionRule<RaftStep>[] = [
  {
    name: "an append carries the leader's own entries and commit index",
    source: 'Ongaro, 2014, section 3.5',
    brokenBy: ({ before: r, sent }) => {
      for (const { message: m } of sent) {
        if (m.tag !== 'append') continue;
        const isOwn = m.entries.every(({ term }, i) => termIn(r, m.prevIndex + 1 + i) === term);
        if (r.role !== 'leader' || !isOwn || termIn(r, m.prevIndex) !== m.prevTerm || m.commit > r.commit)
          return { role: r.role, prevIndex: m.prevIndex, prevTerm: m.prevTerm, commit: m.commit };
      }
      return false;
    },
  },
  {
    name: 'a follower changes its log only for an append whose previous entry matches',
    source: 'Ongaro, 2014, section 3.5',
    brokenBy: (step) => {
      const { action, before, after } = step;
      if (before.log === after.log || after.role === 'leader' || action === 'compact' || action === 'install')
        return false;
      return matchingAppend(step) === undefined && { last: [before.log.last, after.log.last] };
    },
  },
  {
    name: 'a follower truncates its log at the first conflict, and nowhere else',
    source: 'Ongaro, 2014, figure 3.1',
    brokenBy: (step) => {
      const { before, after } = step;
      const m = matchingAppend(step);
      if (m === undefined || before.log === after.log) return false;
      const hasNews = m.entries.some(({ term }, i) => !contains(before, m.prevIndex + 1 + i, term));
      const expected = hasNews ? endOf(m) : before.log.last;
      return after.log.last !== expected && { last: after.log.last, expected };
    },
  },
  {
    name: "a follower acknowledges only the entries and the round of its leader's message",
    source: 'Ongaro, 2014, sections 3.5 and 6.4',
    brokenBy: (step) => {
      const { after, journal, received } = step;
      const ack = sentOf(step, 'appended');
      if (ack === undefined) return false;
      if (received?.tag !== 'append') {
        const offer = journal.offers.get(ack.match);
        return !(offer && contains(after, offer.index, offer.lastTerm) && ack.round === 0) && { ack };
      }
      const m = matchingAppend(step);
      const isStored = m?.entries.every(({ term }, i) => contains(after, m.prevIndex + 1 + i, term));
      return !(m && isStored && ack.match <= endOf(m) && ack.round <= m.round) && { ack, end: endOf(received) };
    },
  },
  {
    name: 'a follower accepts an append that matches, and rejects any other',
    source: 'Ongaro, 2014, figure 3.1',
    isDuty: true,
    brokenBy: (step) => {
      const { received: m, before } = step;
      if (m?.tag !== 'append' || m.term < before.term || !isFromVoter(step)) return false;
      const expected = matchingAppend(step) ? 'appended' : 'rejected';
      return !(sentOf(step, expected) && step.after.role === 'follower') && { expected, prevIndex: m.prevIndex };
    },
  },
  {
    name: 'a leader credits a follower only with what that incarnation acknowledged in this term',
    source: 'Ongaro, 2014, figure 3.1 and section 3.8',
    brokenBy: ({ before, after, journal }) => {
      if (before.lead === after.lead) return false;
      const peer = after.lead?.peers.find((one, i) => {
        if (one === before.lead?.peers[i]) return false;
        const { match = 0, round = 0 } = journal.acknowledged.get(nameOf(one)) ?? {};
        return one.match > match || one.round > round;
      });
      return peer && { peer, acknowledged: journal.acknowledged.get(nameOf(peer)) };
    },
  },
  {
    name: 'an answer to a probe or a snapshot ends it, or moves the probe back',
    source: 'Ongaro, 2014, section 3.5',
    isDuty: true,
    brokenBy: (step) => {
      const { received: m, source, before, after } = step;
      if ((m?.tag !== 'appended' && m?.tag !== 'rejected') || m.term !== before.term) return false;
      const [was, is] = [before, after].map(({ lead }) => lead?.peers.find(({ address }) => address === source));
      if (was === undefined || is === undefined || is.mode === 'stream' || !isFromVoter(step)) return false;
      if (m.tag === 'appended') return m.match >= was.next - 1 && { peer: is, answer: m };
      const isCurrent = is.mode === 'probe' && m.prevIndex === was.next - 1 && m.prevIndex > is.match;
      return isCurrent && is.next >= was.next && { peer: is, answer: m };
    },
  },
  {
    name: 'a leader commits only what a majority has acknowledged in its term',
    source: 'Ongaro, 2014, sections 3.5 and 4.2.2',
    brokenBy: (step) => {
      const { me, after, journal } = step;
      if (!leaderCommits(step)) return false;
      const isStored = isMajority(after, me, (name) => (journal.acknowledged.get(name)?.match ?? 0) >= after.commit);
      return !isStored && { commit: after.commit, acknowledged: Object.fromEntries(journal.acknowledged) };
    },
  },
  {
    name: 'a leader commits by counting only an entry of its own term',
    source: 'Ongaro, 2014, section 3.6.2',
    brokenBy: (step) => {
      const { commit, term } = step.after;
      return leaderCommits(step) && termIn(step.after, commit) !== term && { commit, term };
    },
  },
  {
    name: "a follower commits no further than its leader's commit index and the end of the append",
    source: 'Ongaro, 2014, figure 3.1',
    brokenBy: (step) => {
      const { action, before, after } = step;
      if (after.commit <= before.commit || after.role === 'leader' || action === 'install') return false;
      const m = matchingAppend(step);
      const allowed = m === undefined ? before.commit : Math.min(m.commit, endOf(m));
      return after.commit > allowed && { commit: after.commit, allowed };
    },
  },
  {
    name: 'a server applies only the next committed entry',
    source: 'Ongaro, 2014, figure 3.1',
    brokenBy: ({ action, before, after: { applied } }) =>
      applied !== before.applied &&
      action !== 'install' &&
      (applied !== before.applied + 1 || applied > before.commit) && { applied, commit: before.commit },
  },
  {
    name: 'a read is answered only by the leader of the term in which it arrived',
    source: 'Ongaro, 2014, section 6.4',
    brokenBy: ({ answered, before: { role, term } }) =>
      answered.length > 0 && (role !== 'leader' || answered.includes(undefined)) && { role, term },
  },
  {
    name: "a read waits for an entry of the leader's term, and for the commit index at its arrival",
    source: 'Ongaro, 2014, section 6.4, steps 1, 2 and 4',
    brokenBy: ({ answered, before }) => {
      const { applied, term } = before;
      const read = answered.find((one) => one && (applied < one.commit || termIn(before, applied) !== term));
      return read && { read, applied, term };
    },
  },
  {
    name: 'a read waits for a majority to confirm a round that was first sent after its arrival',
    source: 'Ongaro, 2014, section 6.4, step 3',
    brokenBy: ({ me, answered, before, journal: { acknowledged } }) => {
      const read = answered.find(
        (one) => one && !isMajority(before, me, (name) => (acknowledged.get(name)?.round ?? 0) > one.sentRound),
      );
      return read && { read, acknowledged: Object.fromEntries(acknowledged) };
    },
  },
];
