/** The acceptor, which holds this replica's promise and votes (IronFleet, SOSP 2015, section 5.1.2). */

import type { Members } from '../../../src/replication/host/members.js';
import {
  type Measurement,
  measuredSince,
  measuredVersion,
  type SeenBatch,
} from '../../../src/replication/shared/measured-time.js';
import { equalBytes } from '../../../src/spec/bytes.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { add } from '../../../src/spec/nat.js';
import {
  type Ballot,
  ballotOrd,
  digestOf,
  type Message,
  managedVersion,
  type ReportedVote,
  stampOf,
} from '../shared/messages.js';
import { actions } from './action.js';
import type { Cluster, StepScope } from './service.js';

/** The estimate loses 1 ms per period, so that the leader's stamps overtake a follower's fast clock. */
const lagPeriodMs = 2048;

/** A vote for a batch, with the digest that names it. */
export interface Vote {
  readonly ballot: Ballot;
  readonly batch: Uint8Array;
  readonly digest: Uint8Array;
}

/** The acceptor's mutable state and message handlers. */
export class Acceptor {
  maxBal: Ballot = { seqno: 0, proposer: 0 };
  truncationPoint = 0;
  /** By replica, the highest `opsComplete` that it reported. */
  checkpoints: number[];
  /** By operation number; none below the truncation point. */
  readonly votes = new Map<number, Vote>();
  /** A log time, and the local time at which it arrived (README.md, "The log's clock"). */
  clock: { stamp: number; atMs: number; lastBatch?: SeenBatch } = { stamp: 0, atMs: 0 };
  /** The total size of the batches in `votes`. */
  voteBytes = 0;
  /** The minimum and maximum of `checkpoints`. */
  lowestCheckpoint = 0;
  highestCheckpoint = 0;
  /**
   * The position that a majority is known to have executed. It is cached, like the two above, because every scheduler
   * round reads it but `checkpoints` rarely changes.
   */
  quorumCheckpoint = 0;
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #members: Members;

  constructor(cluster: Cluster, scope: StepScope, members: Members) {
    this.#members = members;
    this.#cluster = cluster;
    this.#scope = scope;
    this.checkpoints = cluster.replicas.map(() => 0);
  }

  /** This replica's estimate of the log's current time. */
  logTime(): number {
    const elapsedMs = this.#scope.now - this.clock.atMs;
    return add(this.clock.stamp, elapsedMs - Math.floor(elapsedMs / lagPeriodMs));
  }

  /**
   * Returns the time measurement for a batch that this replica proposes now, and starts the next measurement. Returns
   * `undefined` before protocol version 3.
   */
  measure(stamp: number): Measurement | undefined {
    if (this.#members.version < measuredVersion) return undefined;
    const measured = measuredSince(this.clock.lastBatch, this.#scope.now);
    this.#measureFrom(stamp);
    return measured;
  }

  #measureFrom(stamp: number): void {
    this.clock = { stamp: this.clock.stamp, atMs: this.clock.atMs, lastBatch: { stamp, atMs: this.#scope.now } };
    this.#scope.touch('acceptor');
  }

  /** A proposer asks for a promise. */
  on1a(sender: number, message: Message<'1a'>): void {
    const { ballot, sentMs } = message;
    if (ballot.proposer !== sender || !this.#mayVoteIn(ballot)) return;
    const order = ballotOrd.compare(ballot, this.maxBal);
    // A vote in this ballot shows that the proposer already has its quorum of promises.
    if (order < 0 || (order === 0 && this.#votedIn(ballot))) return;
    if (order > 0) this.#raise(ballot);
    this.#scope.send(this.#cluster.replicas[sender] as EndPoint, {
      tag: '1b',
      ballot,
      sentMs,
      time: this.logTime(),
      truncationPoint: this.truncationPoint,
      votes: this.#reportedVotes(),
    });
  }

  /** A proposer asks for a vote. */
  on2a(sender: number, message: Message<'2a'>): void {
    const { ballot, opn, batch } = message;
    if (ballot.proposer !== sender || opn < this.truncationPoint || !this.#mayVoteIn(ballot)) return;
    const order = ballotOrd.compare(ballot, this.maxBal);
    // A vote below the promised ballot could let a second value be chosen.
    if (order < 0) return;
    if (order > 0) this.#raise(ballot);
    // A proposer stays less than `logLengthMax` ahead of its truncation point. The proposal therefore proves that a
    // quorum has executed everything below this point.
    this.truncateTo(opn - this.#cluster.parameters.logLengthMax + 1);
    const digest = digestOf(batch);
    const before = this.votes.get(opn);
    this.votes.set(opn, { ballot, batch, digest });
    this.voteBytes += batch.length - (before === undefined ? 0 : before.batch.length);
    this.#scope.touch('acceptor.votes', opn);
    // A delayed proposal must not set the estimate back.
    const stamp = stampOf(batch);
    if (stamp > this.logTime()) this.clock = { ...this.clock, stamp, atMs: this.#scope.now };
    const { version } = this.#members;
    // Restarting the measurement at a repeated proposal would make TTLs end late if this replica became the leader.
    const isRepeated = version >= managedVersion && before !== undefined && equalBytes(before.digest, digest);
    if (version >= measuredVersion && sender !== this.#cluster.myIndex && !isRepeated) this.#measureFrom(stamp);
    this.#scope.touch('acceptor');
    this.#tell({ tag: '2b', ballot, opn, digest });
  }

  /** With a quorum of two, a follower decides from the proposer's vote and its own, so it needs no other follower's. */
  #tell(vote: Message<'2b'>): void {
    const { replicas, me, myIndex, quorum } = this.#cluster;
    const { proposer } = vote.ballot;
    if (proposer === myIndex || quorum > 2) {
      this.#scope.sendToAll(vote);
    } else {
      this.#scope.send(replicas[proposer] as EndPoint, vote);
      this.#scope.send(me, vote);
    }
  }

  /** Supplies a batch to a replica that has seen only its digest. */
  onBatchRequest(source: EndPoint, { ballot, opn }: Message<'batchRequest'>): void {
    const vote = this.votes.get(opn);
    if (vote === undefined || !ballotOrd.equals(vote.ballot, ballot)) return;
    this.#scope.send(source, { tag: 'batchSupply', ballot, opn, batch: vote.batch });
  }

  /** A replica reports how many operations it executed. Reports arrive in any order, so only a higher one counts. */
  reported(sender: number, opsComplete: number): void {
    if (opsComplete <= (this.checkpoints[sender] as number)) return;
    this.checkpoints[sender] = opsComplete;
    this.quorumCheckpoint = quorumCheckpointOf(this.checkpoints, this.#cluster.quorum);
    this.lowestCheckpoint = Math.min(...this.checkpoints);
    if (opsComplete > this.highestCheckpoint) this.highestCheckpoint = opsComplete;
    this.#scope.touch('acceptor');
  }

  /** Action: drop the votes of operations that a quorum, and this replica, have executed. */
  truncate(opsComplete: number): boolean {
    // Keep the votes that this replica has not executed. They provide the batches once it learns they were chosen.
    const point = Math.min(opsComplete, this.quorumCheckpoint);
    if (point <= this.truncationPoint) return false;
    this.#scope.record(actions.truncate);
    this.truncateTo(point);
    return true;
  }

  /** Drops the votes below `point`, if that is above the truncation point. */
  truncateTo(point: number): void {
    const from = this.truncationPoint;
    if (point <= from) return;
    this.truncationPoint = point;
    this.#scope.touch('acceptor');
    // The point may jump by more operations than the log ever held.
    if (point - from > this.votes.size) {
      for (const opn of this.votes.keys()) if (opn < point) this.#dropVote(opn);
    } else {
      for (let opn = from; opn < point; opn++) this.#dropVote(opn);
    }
  }

  /** Resets the acceptor for a configuration that starts at position `since`. Earlier votes are void. */
  enter(first: Ballot, since: number): void {
    for (const opn of this.votes.keys()) this.#scope.touch('acceptor.votes', opn);
    this.votes.clear();
    this.voteBytes = 0;
    this.maxBal = first;
    this.truncationPoint = since;
    this.checkpoints = this.#cluster.replicas.map(() => 0);
    this.lowestCheckpoint = 0;
    this.quorumCheckpoint = 0;
    this.highestCheckpoint = 0;
    this.#scope.touch('acceptor');
  }

  /** The first position that does not fit in the log. */
  logEnd(): number {
    return add(this.truncationPoint, this.#cluster.parameters.logLengthMax);
  }

  #dropVote(opn: number): void {
    const vote = this.votes.get(opn);
    if (vote === undefined) return;
    this.votes.delete(opn);
    this.voteBytes -= vote.batch.length;
    this.#scope.touch('acceptor.votes', opn);
  }

  // Vote only in the current configuration, because the log that precedes another may be missing. That configuration
  // must list this incarnation: an earlier one may have made promises that are now lost.
  #mayVoteIn(ballot: Ballot): boolean {
    return this.#members.includeMe && this.#members.hold(ballot);
  }

  #raise(ballot: Ballot): void {
    this.maxBal = ballot;
    this.#scope.touch('acceptor');
  }

  #votedIn(ballot: Ballot): boolean {
    for (const vote of this.votes.values()) if (ballotOrd.equals(vote.ballot, ballot)) return true;
    return false;
  }

  #reportedVotes(): ReportedVote[] {
    const opns = [...this.votes.keys()].sort((a, b) => a - b);
    return opns.map((opn) => {
      const { ballot, batch } = this.votes.get(opn) as Vote;
      return { opn, ballot, batch };
    });
  }
}

/** The operation number up to which a quorum has executed: the quorum-th highest checkpoint. */
const quorumCheckpointOf = (checkpoints: readonly number[], quorum: number): number =>
  [...checkpoints].sort((a, b) => b - a)[quorum - 1] as number;
