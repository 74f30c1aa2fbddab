/**
 * The inverse of the abstraction function: loads a recovered protocol state into the host. Host-only state starts
 * fresh, such as the peers asked last, their digests, and which peers have been in contact.
 */
import { ascending, fill, restoreService } from '../../../src/replication/abstraction/restore.js';
import type { ReplicaHost } from '../host/host.js';
import { itemsOf, type Promised, type Replica } from '../protocol/protocol.js';
import type { ReportedVote } from '../shared/messages.js';

const votesOf = ({ votes }: Promised): ReportedVote[] => ascending(votes).map(([opn, vote]) => ({ opn, ...vote }));

const restoreAcceptor = ({ acceptor }: ReplicaHost, { acceptor: a }: Replica): void => {
  acceptor.maxBal = a.maxBal;
  acceptor.truncationPoint = a.truncationPoint;
  acceptor.clock = a.clock;
  acceptor.voteBytes = a.voteBytes;
  fill(acceptor.votes, a.votes);
  acceptor.checkpoints = a.checkpoints.map(() => 0);
  for (const [replica, opsComplete] of a.checkpoints.entries()) acceptor.reported(replica, opsComplete);
};

const restoreProposer = ({ proposer }: ReplicaHost, { proposer: p }: Replica): void => {
  proposer.phase = p.phase;
  proposer.ballot = p.ballot;
  proposer.nextOpn = p.nextOpn;
  proposer.ahead = p.ahead;
  for (const [replica, promised] of p.promises) {
    const { truncationPoint, ahead } = promised;
    proposer.promises.set(replica, { truncationPoint, ahead, votes: votesOf(promised) });
  }
  proposer.resume(p.queue.first, itemsOf(p.queue));
};

const restoreElection = ({ election }: ReplicaHost, { election: e }: Replica): void => {
  election.view = e.view;
  election.suspectors = [...e.suspectors];
  election.epochEndMs = e.epochEndMs;
  election.epochLengthMs = e.epochLengthMs;
  fill(election.fresh, e.fresh);
  fill(election.waiting, e.waiting);
};

const restoreReads = ({ reads }: ReplicaHost, { reads: r }: Replica): void => {
  reads.round = r.round;
  reads.confirmed = [...r.confirmed];
  reads.queue = reads.queue.emptyAt(r.queue.first);
  for (const read of itemsOf(r.queue)) reads.queue.push(read);
};

/** `host` must not have taken a step. It takes ownership of the contents of `s`. */
export const restore = (host: ReplicaHost, s: Replica): void => {
  restoreService(host, s);
  restoreAcceptor(host, s);
  host.learner.maxBal = s.learner.maxBal;
  fill(
    host.learner.slots,
    [...s.learner.slots].map(([opn, slot]) => [opn, { ...slot, senders: [...slot.senders] }]),
  );
  restoreProposer(host, s);
  restoreElection(host, s);
  restoreReads(host, s);
  Object.assign(host.timers, s.timers);
};
