/**
 * Invariants on sent messages (IronFleet's RSL proof, CommonProof and Message1b, 2a, 2b files; Paxos Made Simple,
 * section 2.2).
 */

import {
  type ClusterInvariant,
  type Evidence,
  everyPacket,
  ofHistory,
} from '../../../../src/refinement/cluster/cluster.js';
import { namedServiceInvariants } from '../../../../src/replication/refinement/invariants/invariants.js';
import { equalBytes } from '../../../../src/spec/bytes.js';
import { holds, violated } from '../../../../src/spec/check.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import type { Replica } from '../../protocol/protocol.js';
import type { Ballot, Message, RsmMessage } from '../../shared/messages.js';
import {
  type Ballotted,
  ballotOrder,
  ballotText,
  configurationIn,
  type Promised,
  type RsmCluster,
  type RsmHistory,
} from '../history/history.js';

type Invariant = ClusterInvariant<Replica, RsmMessage, RsmHistory>;

const before = (a: Ballot, b: Ballot): boolean => ballotOrder(a, b) < 0;

/** A packet's source, or `undefined` if it is not a replica. The invariants do not constrain other senders. */
const senderOf = (p: Packet<unknown>, c: RsmCluster): EndPoint | undefined =>
  c.hosts.has(p.source) ? p.source : undefined;

/** The index of a packet's source in its ballot's configuration, or `undefined` if it is not a replica. */
const indexOf = (p: Packet<{ readonly ballot: Ballot }>, c: RsmCluster): number | undefined =>
  c.hosts.has(p.source) ? c.history.indexAt(p.message.ballot, p.source) : undefined;

const ballotsNameTheirProposer: Invariant = everyPacket(
  "a 1a's ballot carries its sender's index",
  'IronFleet RSL, MaxBallotISent1a: MaxBallotISent1aHasMeAsProposer',
  '1a',
  (p, c) => {
    const sender = indexOf(p, c);
    return sender === undefined || p.message.ballot.proposer === sender
      ? undefined
      : { sender, ballot: p.message.ballot };
  },
);

const voteBetween = (
  votes: Iterable<Ballotted>,
  sender: number,
  above: Ballot | undefined,
  below: Ballot,
): Ballotted | undefined => {
  for (const v of votes) {
    const isOfSame = configurationIn(v.ballot) === configurationIn(below);
    const inside = isOfSame && before(v.ballot, below) && (above === undefined || before(above, v.ballot));
    if (inside && v.senders.has(sender)) return v;
  }
  return undefined;
};

/**
 * Finds a vote that a 1b hides: its sender cast it in a lower ballot of the same configuration, but the 1b reports an
 * older vote for that operation, or none.
 */
const hiddenVote = (promised: Promised, opn: number, history: RsmHistory): Evidence => {
  const { sender, message } = promised;
  if (opn < message.truncationPoint) return undefined;
  const report = message.votes.find((v) => v.opn === opn)?.ballot;
  const hidden = voteBetween(history.votes.get(opn) ?? [], sender, report, message.ballot);
  return hidden && { sender, opn, ballot: message.ballot, hidden: hidden.ballot, reported: report ?? 'none' };
};

const promisesConstrainVotes: Invariant = everyPacket(
  "a 1b reports its sender's votes below its ballot",
  'IronFleet RSL, Message1b: 1bMessageWithOpnImplicationsFor2b, 1bMessageWithoutOpnImplicationsFor2b',
  '1b',
  (p, c) => {
    const sender = indexOf(p, c);
    if (sender === undefined) return undefined;
    for (const opn of c.history.votes.keys()) {
      const evidence = hiddenVote({ sender, message: p.message }, opn, c.history);
      if (evidence !== undefined) return evidence;
    }
    return undefined;
  },
);

const votesRespectPromises: Invariant = everyPacket(
  'no acceptor votes below a ballot that it promised, unless the 1b reports the vote',
  'IronFleet RSL, Message1b: 1bMessageWithOpnImplicationsFor2b, 1bMessageWithoutOpnImplicationsFor2b',
  '2b',
  (p, c) => {
    const sender = indexOf(p, c);
    if (sender === undefined) return undefined;
    for (const promises of c.history.promises.values()) {
      for (const promised of promises) {
        if (promised.sender !== sender) continue;
        const evidence = hiddenVote(promised, p.message.opn, c.history);
        if (evidence !== undefined) return evidence;
      }
    }
    return undefined;
  },
);

const reportedVotesWereProposed: Invariant = everyPacket(
  'a vote that a 1b reports is of an earlier ballot and had its 2a',
  'IronFleet RSL, Message1b invariants: 1b vote has valid ballot and a 2a',
  '1b',
  (p, c) => {
    if (senderOf(p, c) === undefined) return undefined;
    for (const vote of p.message.votes) {
      const proposed = c.history.proposed(vote.opn, vote.ballot);
      const backed = proposed !== undefined && equalBytes(proposed.batch, vote.batch);
      if (!backed || !before(vote.ballot, p.message.ballot))
        return { ballot: p.message.ballot, opn: vote.opn, voteBallot: vote.ballot, backed };
    }
    return undefined;
  },
);

const oneValueForABallot: Invariant = ofHistory(
  "one value for each ballot and operation in the 2a's",
  'IronFleet RSL, Message2a invariants: 2a messages from the same ballot and operation match',
  (c) => c.history.proposalConflict && { ...c.history.proposalConflict },
);

const votesHaveProposals: Invariant = everyPacket(
  'a 2b has a 2a with its ballot, operation number and digest',
  'IronFleet RSL, Message2b invariants: 2b message has a corresponding 2a; votes by digest: README.md, "Messages"',
  '2b',
  (p, c) => {
    if (senderOf(p, c) === undefined) return undefined;
    const { ballot, opn, digest } = p.message;
    const proposed = c.history.proposed(opn, ballot);
    return proposed !== undefined && equalBytes(proposed.digest, digest)
      ? undefined
      : { ballot, opn, proposed: proposed === undefined ? 'nothing' : 'another batch' };
  },
);

/** Whether some majority of these promises allows the proposal `m`. */
const permits = (promises: readonly Promised[], replicas: number, m: Message<'2a'>): boolean => {
  const usable = promises.filter((p) => p.message.truncationPoint <= m.opn);
  // A set of promises permits `m` if it has no vote for the operation, or if its highest vote has the value of `m`. So
  // try each vote for that value as the highest, and count the promises that have no higher vote.
  const voteOf = (p: Promised) => p.message.votes.find((v) => v.opn === m.opn);
  const senders = (among: readonly Promised[]): number => new Set(among.map((p) => p.sender)).size;
  const silent = usable.filter((p) => voteOf(p) === undefined);
  if (2 * senders(silent) > replicas) return true;
  return usable.some((bound) => {
    const highest = voteOf(bound);
    if (highest === undefined || !equalBytes(highest.batch, m.batch)) return false;
    const within = usable.filter((p) => {
      const vote = voteOf(p);
      return vote === undefined || ballotOrder(vote.ballot, highest.ballot) <= 0;
    });
    return 2 * senders(within) > replicas;
  });
};

const proposalsArePermitted: Invariant = everyPacket(
  "a 2a has a quorum of 1b's that permits it",
  'IronFleet RSL, Message2a invariants: 2a has a valid 1b quorum; Paxos Made Simple, P2c',
  '2a',
  (p, c) => {
    if (senderOf(p, c) === undefined) return undefined;
    const { ballot, opn } = p.message;
    const promises = c.history.promises.get(ballotText(ballot)) ?? [];
    if (permits(promises, c.history.membersAt(ballot).length, p.message)) return undefined;
    return { ballot, opn, promises: promises.map((x) => x.sender) };
  },
);

// Checked per step, because the sender may lose its state later. For an early request, `after` is the durable state.
const proposalsFitTheLog: Invariant = {
  name: "a 2a lies within its sender's log, so its receivers truncate only what a quorum has executed",
  source: 'src/REDUCTION.md, "Early requests"',
  check: () => holds,
  checkChange: (_, { after, sends }) => {
    if (after === undefined) return holds;
    const logEnd = after.acceptor.truncationPoint + after.constants.configuration.parameters.logLengthMax;
    for (const { message } of sends)
      if (message.tag === '2a' && message.opn >= logEnd)
        return violated('INVARIANT', proposalsFitTheLog.name, { opn: message.opn, logEnd });
    return holds;
  },
};

const chosenQuorumsMatch: Invariant = ofHistory(
  'the digests that quorums chose for an operation agree, and name one batch',
  'IronFleet RSL, Chosen: ChosenQuorumsMatchValue; votes by digest: README.md, "Messages"',
  (c) => c.history.chosenConflict && { ...c.history.chosenConflict },
);

const suppliedBatchesWereProposed: Invariant = everyPacket(
  'a batch that an acceptor supplies is that of the ballot and operation',
  'votes by digest: README.md, "batchRequest"',
  'batchSupply',
  (p, c) => {
    if (senderOf(p, c) === undefined) return undefined;
    const { ballot, opn, batch } = p.message;
    const proposed = c.history.proposed(opn, ballot);
    return proposed !== undefined && equalBytes(proposed.batch, batch)
      ? undefined
      : { ballot, opn, proposed: proposed === undefined ? 'nothing' : 'another batch' };
  },
);

const service = namedServiceInvariants<Replica, RsmMessage, RsmHistory>();

/** Ordered so that the first violation is the most informative. */
export const messageInvariants: readonly Invariant[] = [
  ballotsNameTheirProposer,
  reportedVotesWereProposed,
  promisesConstrainVotes,
  votesRespectPromises,
  oneValueForABallot,
  proposalsArePermitted,
  votesHaveProposals,
  chosenQuorumsMatch,
  suppliedBatchesWereProposed,
  service.suppliedOperationsWereChosen,
  service.piecesAreOfTheFold,
  proposalsFitTheLog,
];
