/**
 * How replicas find out that one of them has another state than the others (README.md, "Replicas compare themselves").
 */
import { StopNode } from '../../host/host.js';
import { bothDigests, Digestion, valueDigest } from '../../protocol/maps/value-digest.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { AnyApplication } from '../shared/application.js';
import type { Cluster } from './cluster.js';

/** The log's time between two comparisons. */
const periodMs = 100;

/** A majority has another state than this replica, or there is no majority with one state. The node stops. */
export class StateDiffers extends StopNode {
  override readonly name = 'StateDiffers';
  /** After how many batches. */
  readonly opn: number;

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
interface UnderWay {
  readonly opn: number;
  readonly replies: number;
  readonly state: Digestion;
}

/** What one replica knows of the states of all. Nothing of the protocol rests on it. */
export class Comparison {
  /** What is to be told to the others, the oldest first. */
  readonly untold: StateDigest[] = [];
  readonly #cluster: Cluster;
  readonly #comparedPart: NonNullable<AnyApplication['comparedPart']>;
  /** By the number of batches, the digests by replica. */
  readonly #digests = new Map<number, Map<EndPoint, number>>();
  /** Which comparison comes next. */
  #turn = 0;
  #replies = 0;
  /** Whether this replica gave all replies since the last comparison itself, and not in a state that it took over. */
  #isComplete = true;
  #underWay: UnderWay | undefined;
  /** Whether no batch was executed since the last heartbeat. */
  #isIdle = true;

  constructor(cluster: Cluster, comparedPart: AnyApplication['comparedPart'] = (app) => app) {
    this.#comparedPart = comparedPart;
    this.#cluster = cluster;
  }

  /** A request was executed. So a wrong reply is found at once, whenever the state behind it has its turn. */
  replied(reply: Uint8Array): void {
    this.#replies = bothDigests(this.#replies, valueDigest(reply, this.#turn));
  }

  /**
   * A batch was executed. Each pays for a share of the digest: all replicas begin it after the same one, whose client
   * would wait for the whole. Throws `StateDiffers`.
   */
  executed(state: ComparedState): void {
    const turn = Math.floor(state.time / periodMs);
    if (turn > this.#turn) this.#begin(state, turn);
    this.#isIdle = false;
    this.#advance(this.#cluster.sizes.digestEntriesMax);
  }

  /** A heartbeat is sent. Where no batch came since the last, the digest waits for no more. Throws `StateDiffers`. */
  heartbeat(): void {
    if (this.#isIdle) this.#advance(Infinity);
    this.#isIdle = true;
  }

  /** The state was taken over from another replica, at `time` of the log. */
  installed(time: number): void {
    this.#turn = Math.floor(time / periodMs);
    this.#isComplete = false;
  }

  /** A replica told its digest. Throws `StateDiffers`. */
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
      this.#underWay = {
        opn,
        replies: this.#replies,
        state: new Digestion([sessions.uses, sessions.nextId, this.#comparedPart(app, turn, members?.version)], turn),
      };
    this.#turn = turn;
    this.#replies = 0;
    this.#isComplete = true;
  }

  #advance(entriesMax: number): void {
    const underWay = this.#underWay;
    const ofState = underWay?.state.advance(entriesMax);
    if (underWay === undefined || ofState === undefined) return;
    this.#underWay = undefined;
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
