/** Postpones a replica's timers while the data that they wait for is in transit (README.md, "What the host adds"). */
import { Postponement } from '../../../src/host/postponement.js';
import { bulkBytesMin, largeRequestBytes } from '../../../src/network/links.js';
import type { InboundState } from '../../../src/replication/host/inbound-state.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Message } from '../shared/messages.js';
import type { Election } from './election.js';
import type { Roles } from './progress.js';
import type { Cluster, StepScope } from './service.js';
import type { Timers } from './timers.js';

type Replica = Roles & { readonly election: Election; readonly timers: Timers };

/** Volatile state, which only delays actions that the protocol allows. */
export class Transit {
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #replica: Replica;
  readonly #check = new Postponement();
  readonly #epoch = new Postponement();
  /** The last large proposal that arrived, and how many did since the last progress check. */
  #largeOpn = -1;
  #largeAtMs = -Infinity;
  #largeCount = 0;

  constructor(cluster: Cluster, scope: StepScope, replica: Replica) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#replica = replica;
  }

  /** When the progress check or the end of the epoch needs a step. */
  get wakeAtMs(): number {
    const { timers, election } = this.#replica;
    return Math.min(this.#check.wakeAtMs(timers.nextProgressCheckMs), this.#epoch.wakeAtMs(election.epochEndMs));
  }

  onProposal(source: EndPoint, { opn, batch }: Message<'2a'>): void {
    // A busy replica may get to a proposal after the hint has ended.
    if (batch.length <= largeRequestBytes && (batch.length < bulkBytesMin || !this.#isArrivingFrom(source))) return;
    // A leader that only repeats a proposal makes no progress.
    if (opn !== this.#largeOpn && !this.#replica.acceptor.votes.has(opn)) this.#largeAtMs = this.#scope.now;
    this.#largeOpn = opn;
    this.#largeCount++;
  }

  /** Whether the progress check would send, or ask for, a second copy of data in transit. */
  holdsProgressCheck(): boolean {
    const { timers, executor } = this.#replica;
    const { now } = this.#scope;
    if (now < timers.nextProgressCheckMs) return false;
    const isWaiting = executor.opsComplete === timers.opsAtLastCheck && (this.#isProposing || this.#isReceiving);
    if (this.#check.holds(timers.nextProgressCheckMs, now, isWaiting)) return true;
    this.#largeCount = 0;
    return false;
  }

  /** Whether catch-up has reached a proposal that is arriving. The leader's vote for it has overtaken it. */
  holdsCatchUp(): boolean {
    const { transfer, learner, executor } = this.#replica;
    return (
      transfer.source !== null && learner.slots.get(executor.opsComplete) !== undefined && this.#isProposalArriving
    );
  }

  /**
   * Whether the epoch, which is over, would end in suspicion of a leader that is busy sending. The requests that waited
   * behind a large proposal get a view timeout of their own.
   */
  holdsEpoch(): boolean {
    const { election, transfer } = this.#replica;
    const { now } = this.#scope;
    if (election.waiting.size === 0) return false;
    // The followers still have to store what the leader has sent.
    if (this.#isProposing) this.#largeAtMs = now;
    const isRecent = now < this.#largeAtMs + this.#cluster.parameters.viewTimeoutMs;
    // The view may pass to the receiver of a state. Waiting for its pieces would stop writes for the whole transfer.
    const isSending = this.#isSendingTo(this.#leader) && !transfer.outbound.has(this.#leader as EndPoint);
    const isBusy = isRecent || this.#isArrivingFrom(this.#leader) || isSending || this.#awaitsBusyNode;
    return this.#epoch.holds(election.epochEndMs, now, isBusy);
  }

  /** A follower waits for its leader, and the leader for its followers. */
  get #awaitsBusyNode(): boolean {
    const { me, others } = this.#cluster;
    const awaited = this.#leader === me ? others : [this.#leader ?? me];
    return awaited.some((node) => this.#scope.links?.isBusy?.(node) === true);
  }

  get #leader(): EndPoint | undefined {
    return this.#cluster.replicas[this.#replica.election.view.proposer];
  }

  /** Whether this replica's ballot waits for large promises to arrive, or for large proposals to leave. */
  get #isProposing(): boolean {
    const { proposer, acceptor, transfer } = this.#replica;
    const { others } = this.#cluster;
    if (proposer.settled()) return false;
    if (!proposer.leading()) return others.some((peer) => this.#isArrivingFrom(peer));
    return (
      acceptor.voteBytes >= bulkBytesMin &&
      others.some((peer) => !transfer.outbound.has(peer) && this.#isSendingTo(peer))
    );
  }

  /** Large messages arrive in order, so a later proposal shows that the awaited one was lost. */
  get #isProposalArriving(): boolean {
    return this.#largeOpn < this.#replica.executor.opsComplete && this.#isArrivingFrom(this.#leader);
  }

  get #isReceiving(): boolean {
    const { transfer, executor } = this.#replica;
    if (transfer.inbound !== undefined)
      return !this.#mustRenew(transfer.inbound) && this.#isSupplying(transfer.inbound.supplier);
    const hasAsked = transfer.askedOpn === executor.opsComplete;
    return this.#isProposalArriving || (hasAsked && this.#cluster.others.some((peer) => this.#isSupplying(peer)));
  }

  /**
   * Before protocol version 5, a supplier drops its state after an epoch without a request. The retries therefore go on
   * while a piece arrives, further apart as they run out. The supplier's transport drops the copies.
   */
  #mustRenew({ offset, fresh, tries }: InboundState): boolean {
    const { transferTriesMax, viewTimeoutMs } = this.#cluster.parameters;
    if (offset !== undefined || tries >= transferTriesMax) return false;
    const heldMs = this.#scope.now - this.#replica.timers.nextProgressCheckMs;
    return fresh || heldMs >= (viewTimeoutMs / 2) * (tries / transferTriesMax);
  }

  /** A supply of the leader waits behind one pipeline of proposals. If more arrive, the request was probably lost. */
  #isSupplying(peer: EndPoint): boolean {
    const isOvertaken = peer === this.#leader && this.#largeCount > this.#cluster.parameters.pipelineMax;
    return !isOvertaken && this.#isArrivingFrom(peer);
  }

  #isArrivingFrom(peer: EndPoint | undefined): boolean {
    return peer !== undefined && this.#scope.links?.isArrivingFrom(peer) === true;
  }

  #isSendingTo(peer: EndPoint | undefined): boolean {
    return peer !== undefined && this.#scope.links?.isSendingTo(peer) === true;
  }
}
