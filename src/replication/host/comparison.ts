/** Detects a replica whose state has diverged (README.md, "Replicas compare themselves"). */

import { bothDigests, Digestion, valueDigest } from '../../protocol/maps/value-digest.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { Divergence } from '../../spec/stop-node.js';
import type { AnyApplication } from '../shared/application.js';
import type { Cluster } from './cluster.js';
import { ComparisonSchedule } from './comparison-schedule.js';
import { majorityVerdictOn, verdictOn } from './verdict.js';

/**
 * The first protocol version in which comparisons follow the load. Below it, a peer of release 0.9.0 samples other
 * parts of the state. A new cluster with such a peer starts at version 1, and would stop healthy replicas.
 */
const quietVersion = 7;

/** After this long without a batch, a replica compares the batches since the last comparison. */
const idleMsMin = 1000;

/** A majority cannot share this replica's state. The node stops. */
export class StateDiffers extends Divergence {
  override readonly name = 'StateDiffers';
  /** The number of executed batches at which the states differ. */
  readonly opn: number;

  constructor(opn: number, alike: number, different: number) {
    const outvoted =
      `the state of this replica differs from that of ${different} others, and at most ${alike} can share it; ` +
      'the application is not deterministic, or the builds or machines differ';
    super(`after ${opn} batches, ${outvoted}`);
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
  readonly isConfirmed: boolean;
}

/** What a replica needs in order to compare less often while it is quiet. */
interface QuietParts {
  readonly isBuiltIn: boolean;
  /** The replica's own clock. */
  readonly nowMs: () => number;
}

/** What is known of one comparison. */
interface Round {
  readonly digests: Map<EndPoint, number>;
  /** Whether the cluster confirmed results at this position. */
  isConfirmed?: boolean;
}

/** Computes this replica's state digests and compares them with the others'. The protocol does not depend on it. */
export class Comparison {
  /** The digests that have yet to be sent, oldest first. */
  readonly untold: StateDigest[] = [];
  readonly #cluster: Cluster;
  readonly #comparedPart: NonNullable<AnyApplication['comparedPart']>;
  readonly #historyOf: AnyApplication['historyOf'];
  /** By the number of executed batches. */
  readonly #rounds = new Map<number, Round>();
  readonly #quiet: QuietParts | undefined;
  readonly #schedule = new ComparisonSchedule();
  /** The state after the last batch and the time of that batch, if it began no comparison and none may follow soon. */
  #uncompared: { readonly state: ComparedState; readonly atMs: number } | undefined;
  #replies = 0;
  /** False after a state transfer, because `#replies` then misses some replies since the last comparison. */
  #isComplete = true;
  #inFlight: PendingComparison | undefined;
  /** Whether no batch was executed since the last heartbeat. */
  #isIdle = true;

  constructor(
    cluster: Cluster,
    comparedPart: AnyApplication['comparedPart'] = (app) => app,
    historyOf?: AnyApplication['historyOf'],
    quiet?: QuietParts,
  ) {
    this.#quiet = quiet;
    this.#historyOf = historyOf;
    this.#comparedPart = comparedPart;
    this.#cluster = cluster;
  }

  /** Adds a reply to the digest, so that a wrong reply is detected even if its part of the state is not sampled. */
  replied(reply: Uint8Array): void {
    this.#replies = bothDigests(this.#replies, valueDigest(reply, this.#schedule.interval));
  }

  /**
   * Called after each batch, to hash the next few entries of the state. The work is spread over batches because all
   * replicas start a digest after the same batch, and would otherwise stall together.
   * Throws `StateDiffers`.
   */
  executed(state: ComparedState): void {
    const quiet = this.#mayBeQuiet(state) ? this.#quiet : undefined;
    const turn = this.#schedule.turnAfter(state.time, state.sessions.uses, quiet !== undefined);
    this.#uncompared = quiet && turn === undefined ? { state, atMs: quiet.nowMs() } : undefined;
    if (turn !== undefined) {
      this.#begin(state, turn);
      this.#replies = 0;
      this.#isComplete = true;
    }
    this.#isIdle = false;
    this.#advance(this.#cluster.sizes.digestEntriesMax);
  }

  /** Called at each heartbeat. Finishes the digest if no batch has executed since the last. Throws `StateDiffers`. */
  heartbeat(): void {
    this.#compareLastBatches();
    if (this.#isIdle) this.#advance(Infinity);
    this.#isIdle = true;
  }

  /** Called after a state transfer. `time` is the log's time in the installed state. */
  installed(time: number): void {
    this.#schedule.installed(time);
    this.#uncompared = undefined;
    this.#isComplete = false;
  }

  /** Records a replica's digest. Throws `StateDiffers`. */
  told(replica: EndPoint, report: StateDigest): void {
    const round = this.#roundAt(report.opn);
    round.digests.set(replica, report.digest);
    this.#judge(report.opn, round);
  }

  /** Without confirmed results, only these digests can stop a user's code that replies differently on one machine. */
  #mayBeQuiet({ members, app }: ComparedState): boolean {
    if ((members?.version ?? 1) < quietVersion) return false;
    return this.#quiet?.isBuiltIn === true || this.#historyOf?.(app) !== undefined;
  }

  /**
   * Idle replicas rest at the same batch. A peer may get the next batch just before it would begin this comparison, so
   * the next scheduled digest covers these replies again.
   */
  #compareLastBatches(): void {
    const last = this.#uncompared;
    if (last === undefined || (this.#quiet?.nowMs() ?? 0) - last.atMs < idleMsMin) return;
    this.#uncompared = undefined;
    this.#begin(last.state, this.#schedule.interval);
  }

  #roundAt(opn: number): Round {
    const round = this.#rounds.get(opn) ?? { digests: new Map() };
    this.#rounds.set(opn, round);
    if (this.#rounds.size > this.#cluster.sizes.comparisonsMax)
      this.#rounds.delete(this.#rounds.keys().next().value as number);
    return round;
  }

  #begin({ opsComplete: opn, app, sessions, members }: ComparedState, turn: number): void {
    this.#advance(Infinity);
    const isConfirmed = this.#historyOf?.(app) !== undefined;
    if (this.#isComplete)
      this.#inFlight = {
        opn,
        replies: this.#replies,
        state: new Digestion([sessions.uses, sessions.nextId, this.#comparedPart(app, turn, members?.version)], turn),
        isConfirmed,
      };
  }

  #advance(entriesMax: number): void {
    const underWay = this.#inFlight;
    const ofState = underWay?.state.advance(entriesMax);
    if (underWay === undefined || ofState === undefined) return;
    this.#inFlight = undefined;
    const { opn, replies, isConfirmed } = underWay;
    const own = { opn, digest: bothDigests(replies, ofState) };
    this.untold.push(own);
    this.#roundAt(opn).isConfirmed = isConfirmed;
    this.told(this.#cluster.me, own);
  }

  #judge(opn: number, round: Round): void {
    const { me, replicas } = this.#cluster;
    const different = (round.isConfirmed === true ? majorityVerdictOn : verdictOn)(me, this.#cluster, round.digests);
    if (different !== undefined) throw new StateDiffers(opn, replicas.length - different, different);
  }
}
