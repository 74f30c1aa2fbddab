/** The rules for deciding, executing, truncating, installing, changing members and reading. */
import type { DecisionRule } from '../../../../src/checks/simulator/checkers/decisions.js';
import { equalValues } from '../../../../src/refinement/values/index.js';
import { equalBytes } from '../../../../src/spec/bytes.js';
import { digestOf } from '../../shared/messages.js';
import { compare, isMajority, membershipIn, type PaxosStep, reconfigures } from './journal.js';

const reconfiguring = 'Lamport, Malkhi and Zhou, Reconfiguring a State Machine';
const reading = 'Ongaro, 2014, section 6.4';

/**
 * Whether the received packets justify truncating to `point`. A 2a can, because its proposer stays less than
 * `logLengthMax` ahead of its own truncation point.
 */
const mayTruncateTo = ({ before, received: m, journal }: PaxosStep, point: number): boolean => {
  if (m?.tag === '1b') return point <= m.truncationPoint;
  if (m?.tag === '2a') return point <= m.opn + 1 - before.constants.configuration.parameters.logLengthMax;
  return isMajority(before, (address) => (journal.positions.get(address) ?? 0) >= point);
};

const receivesNextPiece = ({ before: { transfer }, source, received: m }: PaxosStep): boolean => {
  if (m?.tag !== 'statePiece') return false;
  const { supplier = source, opn = m.opn, at = { tag: 'sessions', offset: 0 } } = transfer.inbound ?? {};
  return supplier === source && opn === m.opn && equalValues(at, m.at);
};

export const logRules: readonly DecisionRule<PaxosStep>[] = [
  {
    name: 'a replica decides only a batch that a majority voted for in one ballot, or that a peer has executed',
    source: 'Lamport, Paxos Made Simple, section 2.3',
    brokenBy: ({ before, after, journal, supplied }) => {
      const { decided, opsComplete: opn } = after.executor;
      if (decided === null || decided === before.executor.decided) return false;
      if (supplied.get(opn)?.some((batch) => equalBytes(batch, decided.batch))) return false;
      const digest = digestOf(decided.batch);
      const votes = journal.heard.get(opn)?.filter(({ vote }) => equalBytes(vote.digest, digest)) ?? [];
      const isChosen = votes.some(({ vote: { ballot } }) =>
        isMajority(before, (at) => votes.some(({ source, vote }) => source === at && !compare(vote.ballot, ballot))),
      );
      return !isChosen && { opn, votes: votes.map(({ source, vote }) => ({ source, ballot: vote.ballot })) };
    },
  },
  {
    name: 'a replica executes only the next operation, once it is decided',
    source: 'Lamport, Paxos Made Simple, section 3',
    brokenBy: ({ received, before: { executor: was }, after: { executor: is } }) => {
      if (is.opsComplete === was.opsComplete || received?.tag === 'statePiece') return false;
      const isNext = was.decided !== null && is.opsComplete === was.opsComplete + 1;
      return !isNext && { from: was.opsComplete, to: is.opsComplete };
    },
  },
  {
    name: 'an acceptor truncates only operations that a majority has executed',
    source: 'IronFleet RSL, Acceptor: IsLogTruncationPointValid',
    brokenBy: (step) => {
      const [from, to] = [step.before.acceptor.truncationPoint, step.after.acceptor.truncationPoint];
      if (from === to || reconfigures(step) || (from < to && mayTruncateTo(step, to))) return false;
      return { from, to, positions: Object.fromEntries(step.journal.positions) };
    },
  },
  {
    name: 'a heartbeat reports only operations that the replica has executed',
    source: 'IronFleet RSL, LogTruncationPoint: HeartbeatMessagesReflectOpsComplete',
    brokenBy: ({ sent, after: { executor } }) => {
      const heartbeat = sent.find((m) => m.tag === 'heartbeat' && m.opsComplete > executor.opsComplete);
      return heartbeat && { heartbeat, executed: executor.opsComplete };
    },
  },
  {
    name: "a replica assembles a state from one supplier's pieces, in order",
    source: 'src/replication/README.md, "statePiece"',
    brokenBy: (step) => {
      const [was, is] = [step.before.transfer.inbound, step.after.transfer.inbound];
      return is !== null && is.at !== was?.at && !receivesNextPiece(step) && { opn: is.opn, at: is.at };
    },
  },
  {
    name: 'a replica installs only a complete state that is ahead of its own',
    source: 'IronFleet RSL, Replica: LReplicaNextProcessAppStateSupply',
    brokenBy: (step) => {
      const [was, is, m] = [step.before.executor, step.after.executor, step.received];
      if (m?.tag !== 'statePiece' || was === is) return false;
      const isComplete = receivesNextPiece(step) && m.next === null;
      const isAhead = m.opn > was.opsComplete && is.opsComplete === m.opn && is.decided === null;
      return !(isComplete && isAhead) && { opn: m.opn, from: was.opsComplete, to: is.opsComplete };
    },
  },
  {
    name: 'members change only by an executed operation, with effect from the next one',
    source: reconfiguring,
    brokenBy: ({ before, after }) => {
      const [was, is] = [membershipIn(before), membershipIn(after)];
      if (was === is || (was.configuration === is.configuration && equalValues(was.members, is.members))) return false;
      const isLogged = is.since > before.executor.opsComplete && is.since <= after.executor.opsComplete;
      return (
        !(isLogged && is.configuration > was.configuration) && { configuration: is.configuration, since: is.since }
      );
    },
  },
  {
    name: 'a new configuration inherits no leadership, vote or report from the previous one',
    source: reconfiguring,
    brokenBy: (step) => {
      if (!reconfigures(step)) return false;
      const { proposer, acceptor, learner, election } = step.after;
      const inherited = {
        leadership: proposer.phase !== 'idle',
        votes: acceptor.votes.size + learner.slots.size > 0,
        truncationPoint: acceptor.truncationPoint !== membershipIn(step.after).since,
        reports: election.suspectors.length > 0 || acceptor.checkpoints.some((opn) => opn > 0),
      };
      return Object.values(inherited).includes(true) && inherited;
    },
  },
  {
    name: 'a read is answered only in the ballot in which it arrived',
    source: reading,
    brokenBy: ({ answered, journal }) => answered.includes(undefined) && { ballot: journal.led.ballot },
  },
  {
    name: 'a read waits for every operation that was proposed or reported before its arrival',
    source: reading,
    brokenBy: ({ answered, before: { executor } }) => {
      const read = answered.find((one) => one && executor.opsComplete < one.end);
      return read && { read, executed: executor.opsComplete };
    },
  },
  {
    name: 'a read waits for a majority to confirm a round that was first sent after its arrival',
    source: reading,
    brokenBy: ({ answered, before, journal }) => {
      const { confirmed } = journal.led;
      const read = answered.find((one) => one && !isMajority(before, (at) => (confirmed.get(at) ?? 0) > one.sentRound));
      return read && { read, confirmed: Object.fromEntries(confirmed) };
    },
  },
];
