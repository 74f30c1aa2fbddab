/** The learner, which counts the votes of the highest ballot it has seen (IronFleet, SOSP 2015, section 5.1.2). */
import { TurnoverMap } from '../../../src/host/turnover-map.js';
import { insertAscending } from '../../../src/replication/host/cluster.js';
import { equalBytes } from '../../../src/spec/bytes.js';
import { type Ballot, ballotOrd, digestOf, type Message } from '../shared/messages.js';
import type { Vote } from './acceptor.js';
import type { Cluster, StepScope } from './service.js';

/** The votes that one operation has in the learner's ballot. */
export interface Slot {
  readonly digest: Uint8Array;
  /** Indices of the voters, ascending. Grows in place. */
  readonly senders: number[];
  /** Null unless a peer supplied it. The batch usually comes from this replica's own vote instead. Set in place. */
  batch: Uint8Array | null;
}

/** The learner's mutable state and message handlers. */
export class Learner {
  maxBal: Ballot = { seqno: 0, proposer: 0 };
  /** By operation number. */
  readonly slots = new TurnoverMap<number, Slot>();
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #votes: ReadonlyMap<number, Vote>;

  /** `votes` are those of this replica's acceptor. */
  constructor(cluster: Cluster, scope: StepScope, votes: ReadonlyMap<number, Vote>) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#votes = votes;
  }

  /** An acceptor voted for an operation that is still to be decided here. */
  on2b(sender: number, { ballot, opn, digest }: Message<'2b'>): void {
    const order = ballotOrd.compare(ballot, this.maxBal);
    if (order < 0) return;
    // Votes from different ballots must not add up to a quorum.
    if (order > 0) this.#startBallot(ballot);
    const slot = this.slots.get(opn);
    if (slot === undefined) this.slots.set(opn, { digest, senders: [sender], batch: null });
    else if (!equalBytes(slot.digest, digest) || !insertAscending(slot.senders, sender)) return;
    this.#scope.touch('learner.slots', opn);
  }

  /** Drops the votes of earlier configurations. `first` is the new configuration's first ballot. */
  enter(first: Ballot): void {
    this.#startBallot(first);
  }

  /** Stores a supplied batch if it matches the digest that was voted for. */
  onBatchSupply({ ballot, opn, batch }: Message<'batchSupply'>): void {
    const slot = this.slots.get(opn);
    if (slot === undefined || slot.batch !== null || !ballotOrd.equals(ballot, this.maxBal)) return;
    // Not simulated: only a faulty peer fails this check.
    if (!equalBytes(slot.digest, digestOf(batch))) return;
    slot.batch = batch;
    this.#scope.touch('learner.slots', opn);
  }

  /** The votes for `opn`, once a quorum voted for it in the learner's ballot. */
  chosen(opn: number): Slot | undefined {
    const slot = this.slots.get(opn);
    return slot !== undefined && slot.senders.length >= this.#cluster.quorum ? slot : undefined;
  }

  /** The batch chosen for `opn`, if this replica has it from its own vote or from a peer. */
  batchOf(opn: number): Uint8Array | undefined {
    const slot = this.chosen(opn);
    if (slot === undefined) return undefined;
    const vote = this.#votes.get(opn);
    // A vote from another ballot may be for another batch. The protocol requires both ballot and digest to match.
    const mine =
      vote !== undefined && ballotOrd.equals(vote.ballot, this.maxBal) && equalBytes(vote.digest, slot.digest);
    return mine ? vote.batch : (slot.batch ?? undefined);
  }

  /** Forgets the votes for `opn`. */
  drop(opn: number): void {
    if (this.slots.delete(opn)) this.#scope.touch('learner.slots', opn);
  }

  /** Forgets the votes for every operation below `opn`. */
  dropBelow(opn: number): void {
    for (const key of this.slots.keys()) if (key < opn) this.drop(key);
  }

  #startBallot(ballot: Ballot): void {
    this.maxBal = ballot;
    this.#scope.touch('learner.maxBal');
    for (const opn of this.slots.keys()) this.#scope.touch('learner.slots', opn);
    this.slots.clear();
  }
}
