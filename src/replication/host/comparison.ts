/** Detects a replica whose state has diverged (README.md, "Replicas compare themselves"). */
import { StopNode } from '../../host/host.js';
import { bothDigests, Digestion, valueDigest } from '../../protocol/maps/value-digest.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { AnyApplication } from '../shared/application.js';
import type { Cluster } from './cluster.js';

/** The log's time between two comparisons. */
const periodMs = 100;

/** Too many replicas differ from this one for a majority to share its state. The node stops. */
export class StateDiffers extends StopNode {
  override readonly name = 'StateDiffers';
  /** The number of executed batches at which the states differ. */
  readonly opn: number;

  // Not simulated: replicas diverge in no passing run.
  constructor(opn: number, alike: number, different: number) {
    super(
      `STATE_DIFFERS: after ${opn} batches, the state of this replica differs from that of ${different} others, and at most ${alike} can share it; ` +
        'the application is not deterministic, or the builds or machines differ',
    );
    this.opn = opn;
  }
}

/** The digest of a state after `opn` batches. */
export interface StateDigest {
  readonly opn: number;
  readonly digest: number;
}

/** The parts of an executed state that are compared. */
interface ComparedState {
  readonly opsComplete: number;
  readonly time: number;
  readonly app: unknown;
  readonly members?: { readonly version: number };
  readonly sessions: { readonly uses: number; readonly nextId: number };
}

/** A comparison of which this replica's own digest is not complete yet. */
interface PendingComparison {
  readonly opn: number;
  readonly replies: number;
  readonly state: Digestion;
}

/** Computes this replica's state digests and compares them with the others'. The protocol does not depend on it. */
export class Comparison {
  /** The digests that have yet to be sent, oldest first. */
  readonly untold: StateDigest[] = [];
  readonly #cluster: Cluster;
  readonly #comparedPart: NonNullable<AnyApplication['comparedPart']>;
  /** Each replica's digest, by the number of executed batches. */
  readonly #digests = new Map<number, Map<EndPoint, number>>();
  /** The period of the log's time in which the last comparison started, or a state was installed. */
  #turn = 0;
  #replies = 0;
  /** False after a state transfer, because `#replies` then misses some replies since the last comparison. */
  #isComplete = true;
  #inFlight: PendingComparison | undefined;
  /** Whether no batch was executed since the last heartbeat. */
  #isIdle = true;

  constructor(cluster: Cluster, comparedPart: AnyApplication['comparedPart'] = (app) => app) {
    this.#comparedPart = comparedPart;
    this.#cluster = cluster;
  }

  /** Adds a reply to the digest, so that a wrong reply is detected even if its part of the state is not sampled. */
  replied(reply: Uint8Array): void {
    this.#replies = bothDigests(this.#replies, valueDigest(reply, this.#turn));
  }

  /**
   * Called after each batch, to hash the next few entries of the state. The work is spread over batches because all
   * replicas start a digest after the same batch, and would otherwise stall together. Throws `StateDiffers`.
   */
  executed(state: ComparedState): void {
    const turn = Math.floor(state.time / periodMs);
    if (turn > this.#turn) this.#begin(state, turn);
    this.#isIdle = false;
    this.#advance(this.#cluster.sizes.digestEntriesMax);
  }

  /** Called at each heartbeat. Finishes the digest if no batch has executed since the last. Throws `StateDiffers`. */
  heartbeat(): void {
    if (this.#isIdle) this.#advance(Infinity);
    this.#isIdle = true;
  }

  /** Called after a state transfer. `time` is the log's time in the installed state. */
  installed(time: number): void {
    this.#turn = Math.floor(time / periodMs);
    this.#isComplete = false;
  }

  /** Records a replica's digest. Throws `StateDiffers`. */
  told(replica: EndPoint, { opn, digest }: StateDigest): void {
    let digests = this.#digests.get(opn);
    if (digests === undefined) {
      digests = new Map();
      this.#digests.set(opn, digests);
      if (this.#digests.size > this.#cluster.sizes.comparisonsMax)
        this.#digests.delete(this.#digests.keys().next().value as number);
    }
    digests.set(replica, digest);
    this.#judge(opn, digests);
  }

  #begin({ opsComplete: opn, app, sessions, members }: ComparedState, turn: number): void {
    this.#advance(Infinity);
    if (this.#isComplete)
      this.#inFlight = {
        opn,
        replies: this.#replies,
        state: new Digestion([sessions.uses, sessions.nextId, this.#comparedPart(app, turn, members?.version)], turn),
      };
    this.#turn = turn;
    this.#replies = 0;
    this.#isComplete = true;
  }

  #advance(entriesMax: number): void {
    const underWay = this.#inFlight;
    const ofState = underWay?.state.advance(entriesMax);
    if (underWay === undefined || ofState === undefined) return;
    this.#inFlight = undefined;
    const own = { opn: underWay.opn, digest: bothDigests(underWay.replies, ofState) };
    this.untold.push(own);
    this.told(this.#cluster.me, own);
  }

  #judge(opn: number, digests: ReadonlyMap<EndPoint, number>): void {
    const mine = digests.get(this.#cluster.me);
    if (mine === undefined) return;
    const { replicas, quorum } = this.#cluster;
    const different = replicas.filter((replica) => (digests.get(replica) ?? mine) !== mine).length;
    const alike = replicas.length - different;
    if (alike < quorum) throw new StateDiffers(opn, alike, different);
  }
}
