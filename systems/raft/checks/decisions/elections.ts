/** The rules for terms, votes and elections. "Ongaro, 2014" is the dissertation. */
import type { DecisionRule } from '../../../../src/checks/index.js';
import { equalValues } from '../../../../src/refinement/index.js';
import type { Raft } from '../../protocol/state.js';
import { termIn } from '../../refinement/history.js';
import type { Peered } from '../../shared/messages.js';
import { isFromVoter, isMajority, nameOf, type RaftStep, sentOf } from './journal.js';

/** The sender's term. A pre-vote names a term that has not begun. */
const senderTerm = ({ received: m }: RaftStep): number | undefined =>
  m === undefined || m.tag === 'preVote' || m.tag === 'preVoted' || !('term' in m) ? undefined : m.term;

const lastOf = (r: Raft) => ({ lastTerm: termIn(r, r.log.last) ?? 0, lastIndex: r.log.last });

const isBehind = (candidate: Peered<'preVote' | 'requestVote'>, voter: Raft): boolean =>
  (candidate.lastTerm - lastOf(voter).lastTerm || candidate.lastIndex - voter.log.last) < 0;

const campaigns = ({ before, after }: RaftStep): boolean =>
  after.role === 'candidate' && (before.role !== 'candidate' || before.term !== after.term);

const isElected = ({ before, after }: RaftStep): boolean =>
  after.role === 'leader' && (before.role !== 'leader' || before.term !== after.term);

const hasHeardLeader = ({ previous: { heard }, source, nowMs, parameters }: RaftStep): boolean =>
  heard !== undefined && heard.leader !== source && nowMs - heard.atMs < parameters.electionTimeoutMs;

const grants = (step: RaftStep): boolean => (sentOf(step, 'voted') ?? sentOf(step, 'preVoted')) !== undefined;

export const electionRules: readonly DecisionRule<RaftStep>[] = [
  {
    name: 'a server adopts a higher term, and stops leading',
    source: 'Ongaro, 2014, section 3.3',
    brokenBy: (step) => {
      const { before, after, received: m } = step;
      const term = senderTerm(step) ?? 0;
      if (term <= before.term || !isFromVoter(step) || (m?.tag === 'requestVote' && !m.forced)) return false;
      return (after.term < term || after.role === 'leader') && { seen: term, term: after.term, role: after.role };
    },
  },
  {
    name: "a term changes only to a sender's higher term, or by a campaign",
    source: 'Ongaro, 2014, sections 3.3 and 9.6',
    brokenBy: (step) => {
      const [from, to] = [step.before.term, step.after.term];
      if (from === to && !campaigns(step)) return false;
      return to !== Math.max(from, senderTerm(step) ?? 0) + Number(campaigns(step)) && { from, to };
    },
  },
  {
    name: 'a message of an earlier term has no effect',
    source: 'Ongaro, 2014, section 3.3',
    brokenBy: (step) => {
      const { before, after, sent, received } = step;
      if ((senderTerm(step) ?? Infinity) >= before.term) return false;
      const isIgnored = equalValues(before, after) && sent.every(({ message }) => message.tag === 'outdated');
      return !isIgnored && { kind: received?.tag, seen: senderTerm(step), term: before.term };
    },
  },
  {
    name: 'a request of an earlier term is answered with the current term',
    source: 'Ongaro, 2014, figure 3.1',
    isDuty: true,
    brokenBy: (step) => {
      const { received: m, before } = step;
      const isRequest = m?.tag === 'append' || m?.tag === 'snapshot' || m?.tag === 'requestVote';
      const isStale = m?.tag === 'preVote' ? m.term <= before.term : isRequest && m.term < before.term;
      return isStale && isFromVoter(step) && sentOf(step, 'outdated')?.term !== before.term && { kind: m?.tag };
    },
  },
  {
    name: 'a restart keeps the term, the vote and the log',
    source: 'Ongaro, 2014, section 3.8',
    brokenBy: ({ action, before, after }) => {
      if (action !== 'reboot') return false;
      const lost = (['term', 'votedFor', 'log', 'configs'] as const).find((f) => !equalValues(before[f], after[f]));
      return lost && { lost };
    },
  },
  {
    name: 'a follower times out only after an election timeout without its leader',
    source: 'Ongaro, 2014, section 3.4',
    brokenBy: (step) => step.action === 'timeout' && hasHeardLeader(step) && { ...step.previous.heard },
  },
  {
    name: "a pre-vote changes neither the voter's vote nor its timer",
    source: 'implied by Ongaro, 2014, section 9.6',
    brokenBy: ({ received, before, after }) => {
      if (received?.tag !== 'preVote') return false;
      const changed = (['votedFor', 'role', 'heardMs'] as const).find((f) => !equalValues(before[f], after[f]));
      return changed && { changed };
    },
  },
  {
    name: "a server campaigns only with a majority of pre-votes, or at its leader's request",
    source: 'Ongaro, 2014, sections 3.10 and 9.6',
    brokenBy: (step) => {
      const { me, before, after, received, previous } = step;
      if (!campaigns(step) || received?.tag === 'timeoutNow') return false;
      const isBacked = !after.forced && isMajority(before, me, (name) => previous.preVotes.has(name));
      return !isBacked && { preVotes: [...previous.preVotes], forced: after.forced };
    },
  },
  {
    name: 'a learner or a removed server does not campaign',
    source: 'implied by Ongaro, 2014, sections 4.2.1 and 4.2.2',
    brokenBy: (step) => {
      if (!campaigns(step)) return false;
      const voters = step.before.configs.flatMap(({ members }) => members.voters.map(nameOf));
      return !voters.includes(nameOf(step.me)) && { voters };
    },
  },
  {
    name: 'a candidate reports its own last entry',
    source: 'Ongaro, 2014, section 3.6.1',
    brokenBy: (step) => {
      const m = sentOf(step, 'requestVote') ?? sentOf(step, 'preVote');
      if (m === undefined) return false;
      const last = lastOf(step.after);
      return (m.lastIndex !== last.lastIndex || m.lastTerm !== last.lastTerm) && { request: m, ...last };
    },
  },
  {
    name: 'a server votes only for a log that is at least as up to date as its own',
    source: 'Ongaro, 2014, section 3.6.1',
    brokenBy: (step) => {
      const { received: m, before } = step;
      if (!grants(step)) return false;
      const isAllowed = (m?.tag === 'requestVote' || m?.tag === 'preVote') && !isBehind(m, before);
      return !isAllowed && { request: m, ...lastOf(before) };
    },
  },
  {
    name: 'a server records its first vote of a term, and casts no other',
    source: 'Ongaro, 2014, section 3.4',
    brokenBy: (step) => {
      const { before, after, journal } = step;
      if (before.votedFor === after.votedFor && !campaigns(step) && !sentOf(step, 'voted')) return false;
      const recorded = after.votedFor === null ? undefined : nameOf(after.votedFor);
      return recorded !== journal.vote && { recorded, first: journal.vote };
    },
  },
  {
    name: 'a server with a working leader ignores other candidates',
    source: 'Ongaro, 2014, section 4.2.3',
    brokenBy: (step) => {
      const { received: m, before, after, source } = step;
      if (m?.tag !== 'preVote' && (m?.tag !== 'requestVote' || m.forced)) return false;
      const hasLeader = before.role === 'leader' || hasHeardLeader(step);
      return hasLeader && (grants(step) || after.term > before.term) && { candidate: source };
    },
  },
  {
    name: 'a server that is free to vote grants its vote to an up-to-date candidate',
    source: 'Ongaro, 2014, figure 3.1 and section 4.1',
    isDuty: true,
    brokenBy: (step) => {
      const { received: m, before, journal } = step;
      if (m?.tag !== 'preVote' && m?.tag !== 'requestVote') return false;
      const isVote = m.tag === 'requestVote';
      const isFree = m.term > before.term || (isVote && m.term === before.term && journal.vote === undefined);
      const listens = (isVote && m.forced) || before.leader === null;
      return isFree && listens && isFromVoter(step) && !isBehind(m, before) && !grants(step) && { request: m };
    },
  },
  {
    name: 'a candidate leads only with the votes of a majority in its term',
    source: 'Ongaro, 2014, section 3.4',
    brokenBy: (step) => {
      const { votes } = step.journal;
      return isElected(step) && !isMajority(step.before, step.me, (name) => votes.has(name)) && { votes: [...votes] };
    },
  },
  {
    name: 'a new leader appends an entry of its own term',
    source: 'Ongaro, 2014, section 6.4',
    isDuty: true,
    brokenBy: (step) => isElected(step) && lastOf(step.after).lastTerm !== step.after.term && lastOf(step.after),
  },
];
