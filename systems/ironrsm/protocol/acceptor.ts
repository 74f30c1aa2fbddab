/**
 * The acceptor's steps (README.md, "1a", "2a", "batchRequest", "truncate"; Lamport, Paxos Made Simple, phases 1b and
 * 2b).
 */

import { clockAfter, clockAt } from '../../../src/replication/protocol/log-clock.js';
import { measuredVersion } from '../../../src/replication/shared/measured-time.js';
import { equalBytes } from '../../../src/spec/bytes.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { Ord } from '../../../src/spec/prelude.js';
import {
  type Ballot,
  ballotOrd,
  digestOf,
  type Message,
  managedVersion,
  type ReportedVote,
  stampOf,
  versionOf,
} from '../shared/messages.js';
import { isCurrent, isMember } from './configurations.js';
import {
  type Acceptor,
  acceptorWith,
  addressOf,
  type Effect,
  indexOf,
  type LogClock,
  membershipOf,
  nothing,
  packetTo,
  quorumOf,
  type Replica,
  toAll,
  type Vote,
  withRoles,
} from './state.js';

const { equals } = ballotOrd;
const lt = Ord.lt(ballotOrd);

/** Drops the votes below `point`, if that lies above the truncation point. */
export const truncatedTo = (a: Acceptor, point: number): Acceptor => {
  if (point <= a.truncationPoint) return a;
  let { voteBytes } = a;
  const votes = a.votes.withMutations((draft) => {
    const drop = (opn: number): void => {
      const vote = draft.get(opn);
      if (vote === undefined) return;
      voteBytes -= vote.batch.length;
      draft.delete(opn);
    };
    // Iterate over the truncated positions or over the stored votes, whichever are fewer.
    if (point - a.truncationPoint <= a.votes.size) for (let opn = a.truncationPoint; opn < point; opn++) drop(opn);
    else for (const opn of a.votes.keys()) if (opn < point) drop(opn);
  });
  return acceptorWith(a, { votes, voteBytes, truncationPoint: point });
};

/** This replica's estimate of the log's time at `now`. */
export const estimated = ({ clock }: Acceptor, now: number): number => clockAt(clock, now);

/** Whether the replica's proposals carry measurements. */
export const measuresTime = (s: Replica): boolean => versionOf(membershipOf(s)) >= measuredVersion;

/** Returns the clock with `batch` as the start of the next time measurement. */
export const withLastBatch = ({ stamp, atMs }: LogClock, batch: Uint8Array, now: number): LogClock => ({
  stamp,
  atMs,
  lastBatch: { stamp: stampOf(batch), atMs: now },
});

const reported = (a: Acceptor): readonly ReportedVote[] =>
  [...a.votes].map(([opn, vote]) => ({ opn, ballot: vote.ballot, batch: vote.batch })).sort((x, y) => x.opn - y.opn);

/**
 * A replica votes only in its current configuration, because it may lack the log that precedes another. That
 * configuration must list this incarnation: an earlier one may have cast votes that are now lost.
 */
const mayVoteIn = (s: Replica, ballot: Ballot): boolean => isMember(s) && isCurrent(s, ballot);

const promise = (s: Replica, a: Acceptor, to: EndPoint, { sentMs }: Message<'1a'>, now: number): Effect['sends'] => {
  const { maxBal: ballot, truncationPoint } = a;
  const time = estimated(a, now);
  return [packetTo(s, to, { tag: '1b', ballot, sentMs, time, truncationPoint, votes: reported(a) })];
};

export const process1a = (s: Replica, sender: number, source: EndPoint, m: Message<'1a'>, now: number): Effect => {
  const a = s.acceptor;
  if (!mayVoteIn(s, m.ballot)) return nothing(s);
  if (m.ballot.proposer !== sender || lt(m.ballot, a.maxBal)) return nothing(s);
  if (equals(m.ballot, a.maxBal)) {
    // A retransmitted 1a. Ignore it after a vote in this ballot: the proposer already has its quorum, and a 1b may
    // report only earlier ballots.
    for (const vote of a.votes.values()) if (equals(vote.ballot, a.maxBal)) return nothing(s);
    return { state: s, sends: promise(s, a, source, m, now) };
  }
  const promised: Acceptor = acceptorWith(a, { maxBal: m.ballot });
  return { state: withRoles(s, { acceptor: promised }), sends: promise(s, promised, source, m, now) };
};

/** With a quorum of two, a follower decides from the proposer's vote and its own, so it needs no other follower's. */
const toLearners = (s: Replica, vote: Message<'2b'>): Effect['sends'] => {
  const { proposer } = vote.ballot;
  if (indexOf(s) === proposer || quorumOf(s) > 2) return toAll(s, vote);
  return [addressOf(s, proposer), s.constants.me].map((hearer) => packetTo(s, hearer, vote));
};

/** Before version 4, every proposal counts as new. The WALs of those versions must replay to the same clock. */
const isRepeated = (s: Replica, earlier: Vote | undefined, vote: Vote): boolean =>
  earlier !== undefined && versionOf(membershipOf(s)) >= managedVersion && equalBytes(earlier.digest, vote.digest);

export const process2a = (s: Replica, sender: number, m: Message<'2a'>, now: number): Effect => {
  const a = s.acceptor;
  const { ballot, opn, batch } = m;
  const tooLate = lt(ballot, a.maxBal) || opn < a.truncationPoint;
  if (ballot.proposer !== sender || tooLate || !mayVoteIn(s, ballot)) return nothing(s);
  const { logLengthMax } = s.constants.configuration.parameters;
  const room = truncatedTo(a, opn - logLengthMax + 1);
  const vote: Vote = { ballot, batch, digest: digestOf(batch) };
  const voteBytes = room.voteBytes + batch.length - (room.votes.get(opn)?.batch.length ?? 0);
  const maxBal = equals(ballot, a.maxBal) ? a.maxBal : ballot;
  const observed = clockAfter(a.clock, stampOf(batch), now);
  // A leader notes its own batches when it proposes them, and a repeated proposal must not restart the measurement.
  const isNew = measuresTime(s) && sender !== indexOf(s) && !isRepeated(s, a.votes.get(opn), vote);
  const clock = isNew ? withLastBatch(observed, batch, now) : observed;
  const { truncationPoint, checkpoints } = room;
  const acceptor = { maxBal, votes: room.votes.set(opn, vote), voteBytes, truncationPoint, checkpoints, clock };
  return { state: withRoles(s, { acceptor }), sends: toLearners(s, { tag: '2b', ballot, opn, digest: vote.digest }) };
};

export const processBatchRequest = (s: Replica, source: EndPoint, { ballot, opn }: Message<'batchRequest'>): Effect => {
  const vote = s.acceptor.votes.get(opn);
  if (vote === undefined || !equals(vote.ballot, ballot)) return nothing(s);
  return { state: s, sends: [packetTo(s, source, { tag: 'batchSupply', ballot, opn, batch: vote.batch })] };
};

/**
 * The highest checkpoint that `count` replicas have reached. It runs in every scheduler round, so it avoids sorting.
 */
const reachedBy = (count: number, checkpoints: readonly number[]): number =>
  checkpoints.reduce(
    (highest, one) =>
      one > highest && checkpoints.reduce((n, other) => n + Number(other >= one), 0) >= count ? one : highest,
    0,
  );

/**
 * Drops the votes for operations that a quorum and this replica have executed. Returns `undefined` if the truncation
 * point would not advance.
 */
export const truncated = (s: Replica): Effect | undefined => {
  const quorumCheckpoint = reachedBy(quorumOf(s), s.acceptor.checkpoints);
  const point = Math.min(quorumCheckpoint, s.executor.opsComplete);
  if (point <= s.acceptor.truncationPoint) return undefined;
  return nothing(withRoles(s, { acceptor: truncatedTo(s.acceptor, point) }));
};
