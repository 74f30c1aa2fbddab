/** The rules for compacting the log, and for sending and installing snapshots. */
import type { DecisionRule } from '../../../../src/checks/index.js';
import { equalValues } from '../../../../src/refinement/index.js';
import { termIn } from '../../refinement/history.js';
import { preferredCursor } from '../../shared/split-image.js';
import { contains, isFromVoter, type RaftStep, sentOf } from './journal.js';

const installs = ({ action, before, after }: RaftStep): boolean => action === 'install' && before.log !== after.log;

export const snapshotRules: readonly DecisionRule<RaftStep>[] = [
  {
    name: 'a server compacts only applied entries, and keeps the term of the last one',
    source: 'Ongaro, 2014, chapter 5',
    brokenBy: ({ action, before, after: { log } }) => {
      if (log.base === before.log.base || action === 'install') return false;
      const isSafe = log.base <= before.applied && log.baseTerm === termIn(before, log.base);
      return !(isSafe && log.last === before.log.last) && { base: log.base, applied: before.applied };
    },
  },
  {
    name: 'a snapshot names the index, the term and the members of the last applied entry',
    source: 'Ongaro, 2014, section 5.1',
    brokenBy: ({ before, after: { outbound } }) => {
      if (outbound === null || outbound === before.outbound) return false;
      const { applied, configs } = before;
      const found = [outbound.index, outbound.lastTerm, outbound.config];
      const expected = [applied, termIn(before, applied), configs.findLast(({ index }) => index <= applied)];
      return !equalValues(found, expected) && { found, expected };
    },
  },
  {
    name: 'a follower neither fetches nor installs a snapshot whose last entry it has',
    source: 'adapted from Ongaro, 2014, figure 5.3, step 6',
    brokenBy: (step) => {
      const { before, after } = step;
      const begun = after.inbound?.index === before.inbound?.index ? null : after.inbound;
      const snapshot = installs(step) ? before.inbound : begun;
      return snapshot !== null && contains(before, snapshot.index, snapshot.lastTerm) && { index: snapshot.index };
    },
  },
  {
    name: 'a follower fetches an offered snapshot, unless it can acknowledge its last entry',
    source: 'adapted from Ongaro, 2014, figure 5.3',
    isDuty: true,
    brokenBy: (step) => {
      const { received: m, before, after } = step;
      if (m?.tag !== 'snapshot' || m.term < before.term || !isFromVoter(step)) return false;
      // A follower that has discarded a copy puts the next one off.
      if (Array.isArray(step.witness)) return false;
      const fetched = after.inbound?.at === null ? after.inbound.index : sentOf(step, 'pull')?.index;
      return (sentOf(step, 'appended')?.match ?? fetched ?? -1) < m.index && { index: m.index };
    },
  },
  {
    name: "a follower assembles a snapshot from one leader's pieces, in order",
    source: 'Ongaro, 2014, figure 5.3',
    brokenBy: ({ received: m, journal, before: { inbound: was }, after: { inbound: is }, previous }) => {
      if (is === null || (is === was && journal === previous)) return false;
      const isNext =
        m?.tag === 'piece'
          ? journal === previous && equalValues([m.index, m.at, preferredCursor(m.next)], [was?.index, was?.at, is.at])
          : is.head.length === 0 && equalValues(is.at, { tag: 'head', offset: 0 });
      return !(isNext && journal.offers.has(is.index)) && { index: is.index, from: was?.at, to: is.at };
    },
  },
  {
    name: 'a complete snapshot replaces the log and the members with those of its offer',
    source: 'Ongaro, 2014, figure 5.3',
    brokenBy: (step) => {
      if (!installs(step)) return false;
      const { inbound } = step.before;
      const { log, applied, commit, configs } = step.after;
      const { index, lastTerm, config } = (inbound?.at === null ? step.journal.offers.get(inbound.index) : null) ?? {};
      const found = [log.base, log.last, applied, commit, log.baseTerm, configs];
      const expected = [index, index, index, index, lastTerm, [config]];
      return !equalValues(found, expected) && { found, expected };
    },
  },
];
