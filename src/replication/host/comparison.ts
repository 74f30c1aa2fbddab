/** Detects a replica whose state has diverged (README.md, "Replicas compare themselves"). */

import { bothDigests, Digestion, valueDigest } from '../../protocol/maps/value-digest.js';
import type { CopiedBatches } from '../../spec/copied-batches.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { Divergence } from '../../spec/stop-node.js';
import type { AnyApplication, StoredCopies } from '../shared/application.js';
import type { Cluster } from './cluster.js';
import { ComparisonSchedule } from './comparison-schedule.js';
import { Provenance } from './provenance.js';
import { majorityVerdictOn, type Report, verdictOn } from './verdict.js';

/**
 * The first protocol version in which comparisons follow the load. Below it, a peer of release 0.7.0 samples other
 * parts of the state, and a cluster that is held there would stop healthy replicas during a rolling upgrade.
 */
const quietVersion = 7;

/** After this long without a batch, a replica compares the batches since the last comparison. */
const idleMsMin = 1000;

/** How long a replica whose state a stored copy computed waits for further digests, before it stops. */
const heartbeatsWaitedMax = 10;

// Not simulated: no run has a stored copy that differs from its build.
const copyWords = (native: EndPoint): string =>
  `a stored copy of the service's build computed the state of this replica, and it differs from that of ${native}, which ran the build itself. That replica is right, unless its machine has a fault of its own, such as another time zone. ` +
  'If a majority is running, start this node with --repair and the code of the active build. ' +
  `Otherwise save the data directory of ${native}, and restore a new cluster from it (docs/guides/handle-a-violation.md)`;

/** A majority cannot share this replica's state, or a stored copy computed it wrongly. The node stops. */
export class StateDiffers extends Divergence {
  override readonly name = 'StateDiffers';
  /** The number of executed batches at which the states differ. */
  readonly opn: number;

  constructor(opn: number, alike: number, different: number, native?: EndPoint) {
    const outvoted =
      `the state of this replica differs from that of ${different} others, and at most ${alike} can share it; ` +
      'the application is not deterministic, or the builds or machines differ';
    super(`after ${opn} batches, ${native === undefined ? outvoted : copyWords(native)}`);
    this.opn = opn;
  }
}

/** The digest of a state after `opn` batches. */
export interface StateDigest {
  readonly opn: number;
  readonly digest: number;
  readonly copied?: CopiedBatches;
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
  readonly copied: CopiedBatches | undefined;
  readonly agreementsNeeded: number;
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
  readonly reports: Map<EndPoint, Report>;
  /** See `Provenance.comparing`. It is set from this replica's own digest until all members have reported. */
  agreementsNeeded?: number | undefined;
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
  readonly #provenance: Provenance | undefined;
  /** By the number of executed batches. */
  readonly #rounds = new Map<number, Round>();
  /** A comparison that stops this replica, unless a digest that is still missing clears it. */
  #doubt: { readonly opn: number; readonly round: Round; heartbeats: number } | undefined;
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
    copies?: StoredCopies,
    historyOf?: AnyApplication['historyOf'],
    quiet?: QuietParts,
  ) {
    this.#quiet = quiet;
    this.#historyOf = historyOf;
    this.#provenance = copies && new Provenance(copies);
    this.#comparedPart = comparedPart;
    this.#cluster = cluster;
  }

  /** Adds a reply to the digest, so that a wrong reply is detected even if its part of the state is not sampled. */
  replied(reply: Uint8Array): void {
    this.#replies = bothDigests(this.#replies, valueDigest(reply, this.#schedule.interval));
  }

  /**
   * Called after each batch, to hash the next few entries of the state. The work is spread over batches because all
   * replicas start a digest after the same batch, and would otherwise stall together. `before` is the
   * application's state before the batch. Throws `StateDiffers`.
   */
  executed(state: ComparedState, before: unknown = state.app): void {
    this.#provenance?.executed(state.opsComplete, before, state.app);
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
    // Not simulated: no run has a stored copy that differs from its build.
    if (this.#doubt !== undefined) {
      this.#doubt.heartbeats++;
      this.#judge(this.#doubt.opn, this.#doubt.round);
    }
  }

  /**
   * Called after a state transfer. `time` is the log's time in the installed state. After a recovery of the replica's
   * own state, `recoveredOpn` is its number of executed batches.
   */
  installed(time: number, recoveredOpn?: number): void {
    if (recoveredOpn === undefined) this.#provenance?.inherited();
    else this.#provenance?.recovered(recoveredOpn);
    this.#schedule.installed(time);
    this.#uncompared = undefined;
    this.#isComplete = false;
  }

  /** Records a replica's digest. Throws `StateDiffers`. */
  told(replica: EndPoint, report: StateDigest): void {
    if (replica !== this.#cluster.me) this.#provenance?.told(replica, report.copied);
    const round = this.#roundAt(report.opn);
    round.reports.set(replica, report);
    this.#judge(report.opn, round);
    this.#conclude(report.opn, round);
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
    const round = this.#rounds.get(opn) ?? { reports: new Map() };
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
        agreementsNeeded: this.#provenance?.comparing(app, turn) ?? Infinity,
        // Clients have seen the majority's results, so a minority must not stop it, whichever code each side ran.
        copied: isConfirmed ? undefined : this.#provenance?.copied,
        isConfirmed,
      };
  }

  #advance(entriesMax: number): void {
    const underWay = this.#inFlight;
    const ofState = underWay?.state.advance(entriesMax);
    if (underWay === undefined || ofState === undefined) return;
    this.#inFlight = undefined;
    const { opn, replies, copied, agreementsNeeded, isConfirmed } = underWay;
    const own = { opn, digest: bothDigests(replies, ofState), ...(copied && { copied }) };
    this.untold.push(own);
    Object.assign(this.#roundAt(opn), { agreementsNeeded, isConfirmed });
    this.told(this.#cluster.me, own);
  }

  #judge(opn: number, round: Round): void {
    const { me, replicas } = this.#cluster;
    const verdict = (round.isConfirmed === true ? majorityVerdictOn : verdictOn)(me, this.#cluster, round.reports);
    if (verdict === undefined) {
      // Not simulated: no run has a stored copy that differs from its build.
      if (this.#doubt?.round === round) this.#doubt = undefined;
      return;
    }
    if (!this.#awaitsReports(opn, round))
      throw new StateDiffers(opn, replicas.length - verdict.different, verdict.different, verdict.native);
  }

  // Not simulated: no run has a stored copy that differs from its build.
  /**
   * Whether a missing digest could still clear this replica. Without the wait, one faulty member could stop a correct
   * stored copy just before another member's digest stops the faulty one, and the cluster would lose its majority.
   */
  #awaitsReports(opn: number, round: Round): boolean {
    const { me, others } = this.#cluster;
    const mayClear = (other: EndPoint): boolean => !round.reports.has(other) && !this.#provenance?.isCopying(other);
    if (round.reports.get(me)?.copied === undefined || !others.some(mayClear)) return false;
    this.#doubt ??= { opn, round, heartbeats: 0 };
    return this.#doubt.heartbeats < heartbeatsWaitedMax;
  }

  /** Tells the provenance the result of a comparison, once all members have reported. */
  #conclude(opn: number, round: Round): void {
    const { me, replicas } = this.#cluster;
    const { reports, agreementsNeeded } = round;
    if (agreementsNeeded === undefined || !replicas.every((replica) => reports.has(replica))) return;
    round.agreementsNeeded = undefined;
    const mine = reports.get(me)?.digest;
    const haveAgreed = replicas.every((replica) => reports.get(replica)?.digest === mine);
    this.#provenance?.compared(opn, haveAgreed, agreementsNeeded);
  }
}
