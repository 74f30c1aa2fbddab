/**
 * Invariants about the replicas' states (IronFleet's RSL proof: Quorum, LearnerState, LogTruncationPoint, Execution,
 * StateMachine files).
 */

import { type ClusterInvariant, everyEntry, everyHost, everyStep } from '../../../../src/refinement/cluster/cluster.js';
import { namedServiceInvariants } from '../../../../src/replication/refinement/invariants/invariants.js';
import { reachedBy } from '../../../../src/replication/refinement/invariants/states.js';
import { equalBytes } from '../../../../src/spec/bytes.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import { quorumOf, type Replica } from '../../protocol/protocol.js';
import type { RsmMessage } from '../../shared/messages.js';
import { ballotOrder, ballotText, type RsmCluster, type RsmHistory, sameBallot } from '../history/history.js';

type Invariant = ClusterInvariant<Replica, RsmMessage, RsmHistory>;

const quorumsIntersect: Invariant = everyHost(
  'any two quorums intersect',
  'IronFleet RSL, Quorum: QuorumIndexOverlap',
  (s) => {
    const members = s.executor.machine.membership.members.length;
    const quorum = quorumOf(s);
    return 2 * quorum > members ? undefined : { members, quorum };
  },
);

const ballotsNeverDecrease: Invariant = everyStep(
  "a replica's ballots never decrease",
  "IronFleet RSL, CommonProof: MaxBallotISent1a and acceptors' MaxBal are monotonic",
  (before, after) => {
    const of = (s: Replica) => ({
      proposed: s.proposer.ballot,
      promised: s.acceptor.maxBal,
      seen: s.learner.maxBal,
      view: s.election.view,
    });
    const was = of(before);
    const is = of(after);
    for (const name of ['proposed', 'promised', 'seen', 'view'] as const) {
      if (ballotOrder(was[name], is[name]) > 0) return { ballot: name, was: was[name], is: is[name] };
    }
    return undefined;
  },
);

const positionsOnlyGrow: Invariant = everyStep(
  'executed operations and the truncation point only grow',
  'IronFleet RSL, LogTruncationPoint: OpsCompleteMonotonic; LogTruncationPointMonotonic',
  (before, after) => {
    const was = [before.executor.opsComplete, before.acceptor.truncationPoint] as const;
    const is = [after.executor.opsComplete, after.acceptor.truncationPoint] as const;
    return is[0] >= was[0] && is[1] >= was[1] ? undefined : { was, is };
  },
);

const countedPromisesWereSent: Invariant = everyEntry(
  "the 1b's that a proposer counts are for its ballot, from distinct replicas",
  'IronFleet RSL, MaxBallotISent1a: Received1bPacketsAreFromMaxBallotISent1a',
  (s: Replica) => s.proposer.promises,
  (_promise, sender, s, _host, c: RsmCluster) => {
    const sent = c.history.promises.get(ballotText(s.proposer.ballot)) ?? [];
    return sent.some((p) => p.sender === sender) ? undefined : { sender, ballot: s.proposer.ballot };
  },
);

const votesAreBelowMaxBal: Invariant = everyEntry(
  "a vote's ballot does not exceed the acceptor's maxBal",
  'IronFleet RSL, MaxBallot: VotePrecedesMaxBal',
  (s: Replica) => s.acceptor.votes,
  (vote, opn, s) =>
    ballotOrder(vote.ballot, s.acceptor.maxBal) <= 0 && opn >= s.acceptor.truncationPoint
      ? undefined
      : { opn, vote: vote.ballot, maxBal: s.acceptor.maxBal, truncationPoint: s.acceptor.truncationPoint },
);

const votesWereProposed: Invariant = everyEntry(
  "an acceptor's vote holds the batch of its 2a, and its digest",
  'IronFleet RSL, Message2b: votes have a corresponding 2a; votes by digest: README.md, "2a"',
  (s: Replica) => s.acceptor.votes,
  (vote, opn, _s, _host, c: RsmCluster) => {
    const proposed = c.history.proposed(opn, vote.ballot);
    const same = proposed !== undefined && equalBytes(proposed.batch, vote.batch);
    return same && equalBytes(proposed.digest, vote.digest) ? undefined : { opn, ballot: vote.ballot, same };
  },
);

const truncatedWasExecuted: Invariant = everyHost(
  'a quorum has executed past every truncation point within a configuration',
  'IronFleet RSL, LogTruncationPoint: LogTruncationPointInvariant',
  (s, _host, c: RsmCluster) => {
    const { truncationPoint } = s.acceptor;
    const { since, members } = s.executor.machine.membership;
    if (truncationPoint === since) return undefined;
    const past = members.filter(({ address }) => reachedBy(address, c) >= truncationPoint).length;
    return 2 * past > members.length ? undefined : { truncationPoint, past };
  },
);

const checkpointsWereExecuted: Invariant = everyHost(
  'no replica believes that another one executed more than it did',
  'IronFleet RSL, LogTruncationPoint: checkpoints are those that heartbeats reported',
  (s, _host, c: RsmCluster) => {
    const { members } = s.executor.machine.membership;
    for (const [i, believed] of s.acceptor.checkpoints.entries()) {
      const opsComplete = reachedBy(members[i]?.address as EndPoint, c);
      if (believed > opsComplete) return { replica: i, believed, opsComplete };
    }
    return undefined;
  },
);

const slotsAreBacked: Invariant = everyEntry(
  "a learner's slot is backed by 2b's that were sent, and its batch has their digest",
  'IronFleet RSL, LearnerState: Received2bMessageSendersAlwaysValidReplicas, GetSent2bMessageFromLearnerState',
  (s: Replica) => s.learner.slots,
  (slot, opn, s, _host, c: RsmCluster) => {
    const { maxBal } = s.learner;
    const votes = c.history.votes.get(opn) ?? [];
    const matching = votes.find((v) => sameBallot(v.ballot, maxBal) && equalBytes(v.digest, slot.digest));
    const distinct = new Set(slot.senders).size === slot.senders.length;
    const backed = distinct && slot.senders.every((sender) => matching?.senders.has(sender));
    const proposed = slot.batch === null ? undefined : c.history.proposed(opn, maxBal);
    const sameBatch = slot.batch === null || (proposed !== undefined && equalBytes(proposed.batch, slot.batch));
    if (backed && sameBatch) return undefined;
    return { opn, ballot: maxBal, counted: slot.senders, sent: [...(matching?.senders ?? [])], sameBatch };
  },
);

const service = namedServiceInvariants<Replica, RsmMessage, RsmHistory>();

/** The invariants on replicas' states, the weakest first. */
export const replicaInvariants: readonly Invariant[] = [
  quorumsIntersect,
  ballotsNeverDecrease,
  positionsOnlyGrow,
  countedPromisesWereSent,
  votesAreBelowMaxBal,
  votesWereProposed,
  checkpointsWereExecuted,
  truncatedWasExecuted,
  slotsAreBacked,
  service.decidedWasChosen,
  service.suppliedWereChosen,
  service.logEntriesWereChosen,
  service.logIsWhole,
  service.statesAreFolds,
];
