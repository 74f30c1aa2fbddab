/** The acceptor: what this replica promised and voted for (IronFleet, SOSP 2015, section 5.1.2). */

import type { Members } from '../../../src/replication/host/members.js';
import {
  type Measurement,
  measuredSince,
  measuredVersion,
  type SeenBatch,
} from '../../../src/replication/shared/measured-time.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { add } from '../../../src/spec/nat.js';
import { type Ballot, ballotOrd, digestOf, type Message, type ReportedVote, stampOf } from '../shared/messages.js';
import { actions } from './action.js';
import type { Cluster, StepScope } from './service.js';

/** One millisecond in so many is left out, so that the leader's clock overtakes a faster one. */
const lagPeriodMs = 2048;

/** A vote for a batch, with the digest that names it. */
export interface Vote {
  readonly ballot: Ballot;
  readonly batch: Uint8Array;
  readonly digest: Uint8Array;
}

/** The acceptor's native state and its reactions. */
export class Acceptor {
  maxBal: Ballot = { seqno: 0, proposer: 0 };
  truncationPoint = 0;
  /** By replica, the highest `opsComplete` that it reported. */
  checkpoints: number[];
  /** By operation number; none below the truncation point. */
  readonly votes = new Map<number, Vote>();
  /** A time of the log, and this replica's clock when it heard of it (README.md, "The log's clock"). */
  clock: { stamp: number; atMs: number; lastBatch?: SeenBatch } = { stamp: 0, atMs: 0 };
  /** The lengths of all batches in `votes` together. */
  voteBytes = 0;
  /** The fewest operations that any replica is known to have executed, and the most. */
  lowestCheckpoint = 0;
  highestCheckpoint = 0;
  /**
   * What a majority is known to have executed. As those above it follows from `checkpoints`: asked for in every
   * round, changed by heartbeats only.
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

  /** What the log's time is now, as this replica knows it. */
  logTime(): number {
    const elapsedMs = this.#scope.now - this.clock.atMs;
    return add(this.clock.stamp, elapsedMs - Math.floor(elapsedMs / lagPeriodMs));
  }

  /** The measurement for a batch that this replica proposes now; `undefined` before version 3. Starts the next one. */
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
    // Once it has voted in the ballot, the proposer is past needing this promise.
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
    // A vote below what was promised could make a second value chosen.
    if (order < 0) return;
    if (order > 0) this.#raise(ballot);
    // The proposer stays within its own log, so it knows that a quorum executed everything below this point.
    this.truncateTo(opn - this.#cluster.parameters.logLengthMax + 1);
    const digest = digestOf(batch);
    const before = this.votes.get(opn);
    this.votes.set(opn, { ballot, batch, digest });
    this.voteBytes += batch.length - (before === undefined ? 0 : before.batch.length);
    this.#scope.touch('acceptor.votes', opn);
    // A proposal that took long says less than this replica has counted since the one before.
    const stamp = stampOf(batch);
    if (stamp > this.logTime()) this.clock = { ...this.clock, stamp, atMs: this.#scope.now };
    if (this.#members.version >= measuredVersion && sender !== this.#cluster.myIndex && before?.digest !== digest)
      this.#measureFrom(stamp);
    this.#scope.touch('acceptor');
    this.#tell({ tag: '2b', ballot, opn, digest });
  }

  /** A follower among three replicas decides by the proposer's vote and its own: no other follower needs to hear. */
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

  /** A replica lacks the batch of a vote that it heard of. */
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
    // What this replica lacks may be served from its own votes, once it hears that they were chosen.
    const point = Math.min(opsComplete, this.quorumCheckpoint);
    if (point <= this.truncationPoint) return false;
    this.#scope.record(actions.truncate);
    this.truncateTo(point);
    return true;
  }

  /** Forgets the votes below `point`; nothing where `point` is not above the truncation point. */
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

  /** Begins anew in a configuration that starts at operation `since`: what was voted for in earlier ones is void. */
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

  /** The end of the log: the operation number that does not fit any more. */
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

  // Elsewhere it may lack what was decided before; in a place that was another life's, what that one promised.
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
