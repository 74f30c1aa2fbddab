/**
 * Holds a service's results until a majority of the members has the same history on disk: the same replies, and the
 * same changes of state (docs/adr/0064-confirmed-results.md). It only delays and drops packets, and ends a
 * dispute through inputs to the protocol.
 */

import type { LoopTransport } from '../../host/main-loop.js';
import type { StepRecord } from '../../host/step/step-io.js';
import type { Executed, ResultAccess } from '../../refinement/service-results.js';
import { baseVersion } from '../../refinement/versions.js';
import type { Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { HistoryAt } from '../../spec/result-history.js';
import { versionSource } from '../../spec/version-source.js';
import { digestIn } from '../digest-message.js';
import { every, type Timers } from '../environment.js';
import { outvoted } from '../outvoted.js';
import { type Deadlock, Dispute } from './dispute.js';
import { HeldResults } from './held-results.js';
import { HistoryGuard } from './history-guard.js';
import { ReportExchange } from './report-exchange.js';
import { type Difference, Tally } from './tally.js';
import { voteIn } from './vote-message.js';

/** The dependencies of a `Confirmation`. */
export interface ConfirmationParts<M> {
  readonly me: EndPoint;
  /** The cluster ID. */
  readonly birth: number;
  /** The nodes in the cluster configuration. */
  readonly contacts: readonly EndPoint[];
  readonly access: Pick<ResultAccess<never, M>, 'resultIn' | 'guarded' | 'input' | 'verdicts'>;
  readonly isAdministrator: (source: EndPoint) => boolean;
  /** Whether this node is set to confirm results, and proposes a protocol version that can. */
  readonly isWanted: boolean;
  /** The first protocol version that can. */
  readonly since: number;
  readonly heldBytesMax: number;
  readonly timers: Timers;
  /** The time between two ticks. */
  readonly periodMs: number;
  /** A random integer. */
  readonly draw: () => number;
  readonly leads: () => boolean;
  readonly afterSync: (callback: () => void) => void;
  readonly transport: LoopTransport;
  readonly sendAside: (target: EndPoint, message: Uint8Array) => void;
  /** Gives the protocol an input from the node's own runtime. */
  readonly offer: (message: M) => void;
  /** Puts a packet into the inbox again. */
  readonly deliver: (packet: Packet<M>) => void;
  readonly onOutvoted: (violation: Violation) => void;
}

/** One node's view of the confirmation, for operators. */
export interface ConfirmationStatus {
  /** Whether the cluster confirms results. */
  readonly isOn: boolean;
  readonly isWanted: boolean;
  /** Whether a new cluster's requests wait until it does. */
  readonly isAwaited: boolean;
  readonly heldReplies: number;
  readonly heldBytes: number;
  /** How long the oldest of them has waited. */
  readonly heldMs: number;
  /** Whether the members have differed for a while, with no majority on this replica's side. */
  readonly isDisputed: boolean;
  readonly differences: readonly Difference[];
  readonly deadlock?: Deadlock | undefined;
  /** The last batch that this replica has failed in a rollback. */
  readonly failedBatch?: number | undefined;
}

/** In ticks, of which a real node has ten a second. */
const ticks = { repeat: 10, grace: 10, dispute: 10, asks: 10 } as const;

/** How long a result waits for the other members alone, before this one syncs in order to count too. */
const patienceMs = 2;

const outvotedAt = (position: number): Violation =>
  outvoted(
    `after ${position} batches, a majority has computed other results than this replica, and clients have received only the majority's`,
  );

/** One replica's part. It draws nothing and sets no timer while neither it nor its cluster confirms results. */
export class Confirmation<M> {
  /** The transport of the main loop. */
  readonly held: HeldResults;
  readonly #parts: ConfirmationParts<M>;
  readonly #exchange: ReportExchange;
  readonly #dispute: Dispute<M> | undefined;
  #guard: HistoryGuard<M> | undefined;
  #now: Executed;
  #tally: Tally;
  #stopTicking: (() => void) | undefined;
  #isStopped = false;
  /** The highest position that a result depends on. */
  #needed = -1;
  #isPatient = false;
  #asksTicks = 0;
  #disputedTicks = 0;
  #ticks = 0;
  /** Counted in ticks, so that a process that was paused takes no silence of its peers for their absence. */
  readonly #nowMs = (): number => this.#ticks * this.#parts.periodMs;

  constructor(parts: ConfirmationParts<M>, start: Executed) {
    const { periodMs, sendAside } = parts;
    this.#parts = parts;
    this.#now = start;
    this.#tally = new Tally(start, start.trail?.histories());
    this.held = new HeldResults(parts.transport, parts.heldBytesMax, this.#nowMs);
    this.#exchange = new ReportExchange({
      ...parts,
      nowMs: this.#nowMs,
      repeatMs: ticks.repeat * periodMs,
      executed: () => this.#now,
      tally: () => this.#tally,
      survey: () => this.#guard?.survey ?? 0,
      send: sendAside,
      onDurable: () => this.#settle(),
    });
    const { verdicts: inputs } = parts.access;
    this.#dispute =
      inputs &&
      new Dispute({
        ...parts,
        inputs,
        executed: () => this.#now,
        tally: () => this.#tally,
        awaitsState: (member) => this.#guard?.withholdsStateFrom(member) === true,
      });
    this.#setMembers();
    if (parts.isWanted || this.#isOn) this.#startTicking();
  }

  get status(): ConfirmationStatus {
    const { count: heldReplies, bytes: heldBytes, waitedMs: heldMs } = this.held;
    return {
      isOn: this.#isOn,
      // The first claim after the switch to effects turns it off, whatever the setting.
      isWanted: this.#isOn ? this.#parts.isWanted : this.#isWanted,
      isAwaited: this.#isAwaited,
      heldReplies,
      heldBytes,
      heldMs,
      isDisputed: this.#disputedTicks >= ticks.dispute,
      differences: this.#isOn ? this.#tally.differences : [],
      deadlock: this.#dispute?.deadlock,
      failedBatch: this.#now.trail?.failedAt || undefined,
    };
  }

  /** Whether a majority has computed every change of this replica's history. */
  get isConfirmed(): boolean {
    return this.#tally.confirmedPosition >= this.#tally.own.changedAt;
  }

  /** Where the log holds effects, no replica computes a result. */
  get #isWanted(): boolean {
    return this.#parts.isWanted && this.#now.logsEffects !== true;
  }

  stop(): void {
    this.#isStopped = true;
    this.#stopTicking?.();
    this.held.discard();
  }

  /** Call it for each accepted step, before its packets are sent. `batches` are those that the step executed. */
  stepped({ events }: Pick<StepRecord<unknown>, 'events'>, now: Executed, batches: readonly HistoryAt[]): void {
    const before = this.#now;
    this.#now = now;
    const hasRolledBack = (now.trail?.rolledBackAt ?? 0) !== (before.trail?.rolledBackAt ?? 0);
    if (hasRolledBack) this.#dispute?.rolledBack(this.#tally);
    const hasInstalled = hasRolledBack || now.position !== before.position + batches.length;
    const wasOn = before.history !== undefined;
    if (!hasInstalled) for (const batch of batches) this.#tally.own.executed(batch);
    const results = wasOn || this.#isOn ? this.#markResults(events, hasInstalled) : undefined;
    // A peer's state or a rollback need not continue this history, so its confirmation must release no earlier result.
    if (hasInstalled || (wasOn && !this.#isOn)) this.#startOver();
    else if (now.membership.configuration !== before.membership.configuration) this.#setMembers();
    if (this.#isOn) this.#startTicking();
    if (now.position !== before.position) {
      this.#tally.compareAhead();
      this.#settle();
    }
    if (results?.syncsAnyway === true || (now.position !== before.position && this.#exchange.isAsked))
      this.#exchange.sync();
    if (this.#needed > this.#tally.confirmedPosition) this.#pursue();
  }

  /** A filter for the node's inbox. */
  admits(message: M, source: EndPoint): boolean {
    const guarded = this.#parts.access.guarded(message);
    // Under `raft(machine)`, the runtime's own inputs have the form of requests.
    if (guarded === undefined || source === versionSource) return true;
    // A request that executes now could not be answered, and its client would not learn whether it took effect.
    if (guarded.asks === 'result') return this.#canAnswer;
    // A member that lags may need a disputed state, and then cannot write the rollback. The others must suspect it.
    if (guarded.asks === 'turn') return this.#disputedTicks < ticks.dispute || guarded.position >= this.#now.position;
    if (guarded.asks === 'failure') {
      if (this.#parts.isAdministrator(source)) this.#dispute?.order(guarded.position);
      return false;
    }
    if (guarded.asks === 'state') {
      // The copy would count as a vote for a result that has failed.
      if (guarded.position < (this.#now.trail?.rolledBackAt ?? 0)) return false;
      this.#dispute?.copies(source);
    }
    if (!this.#isOn || (guarded.asks !== 'change' && !this.#knows(source))) return true;
    const isVoter =
      guarded.asks === 'vote' && this.#now.voters.some((one) => one.address === source && one.life === guarded.life);
    return isVoter || this.#historyGuard.admits({ source, target: this.#parts.me, message }, guarded);
  }

  /** Handles an out-of-band message. Returns `false` if it is neither a report nor a vote. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const message = digestIn(bytes);
    if (message?.report === undefined) return this.#receiveVote(source, bytes);
    const { birth, report } = message;
    if (!this.#accepts(source, birth, report.from)) return true;
    this.#dispute?.heard(source, report.life);
    this.#tally.reported(message, report, this.#guard?.survey ?? -1);
    this.#exchange.received(report);
    if (report.asks) this.#startTicking();
    this.#settle();
    return true;
  }

  #receiveVote(source: EndPoint, bytes: Uint8Array): boolean {
    const vote = voteIn(bytes);
    if (vote === undefined) return false;
    if (!this.#accepts(source, vote.birth, vote.from)) return true;
    this.#dispute?.receive(vote);
    this.#settle();
    this.#dispute?.proceed();
    return true;
  }

  #accepts(source: EndPoint, birth: number, from: EndPoint): boolean {
    return !this.#isStopped && birth === this.#parts.birth && from === source && this.#knows(source);
  }

  get #canAnswer(): boolean {
    const isStalled = this.#disputedTicks >= ticks.dispute || this.#dispute?.pausesRequests === true;
    return !this.#isAwaited && !isStalled && !this.held.isFull;
  }

  get #isOn(): boolean {
    return this.#now.history !== undefined;
  }

  /** A member with an earlier release, a held version or the opposite setting ends the wait. */
  get #isAwaited(): boolean {
    const { isNew, membership } = this.#now;
    if (!isNew || this.#isOn || !this.#isWanted) return false;
    const { version = baseVersion } = membership;
    return (version === baseVersion || version >= this.#parts.since) && !this.#exchange.settings.includes(false);
  }

  get #historyGuard(): HistoryGuard<M> {
    const { me, periodMs, deliver, draw } = this.#parts;
    const tally = (): Tally => this.#tally;
    const ask = (): void => this.#ask(true);
    const parts = { me, tally, nowMs: this.#nowMs, graceMs: ticks.grace * periodMs, ask, deliver };
    this.#guard ??= new HistoryGuard(parts, 1 + (draw() % 2 ** 48));
    return this.#guard;
  }

  #knows(peer: EndPoint): boolean {
    const { members, awaited, former } = this.#now.membership;
    const isPeer = ({ address }: { readonly address: EndPoint }): boolean => address === peer;
    if (peer === this.#parts.me) return false;
    return (
      members.some(isPeer) || awaited?.address === peer || former.some(isPeer) || this.#parts.contacts.includes(peer)
    );
  }

  #markResults(events: StepRecord<unknown>['events'], hasInstalled: boolean): { readonly syncsAnyway: boolean } {
    const { own } = this.#tally;
    let syncsAnyway = false;
    for (const event of events) {
      if (event.tag !== 'send') continue;
      syncsAnyway ||= event.settled !== true;
      const result = this.#parts.access.resultIn(event.bytes);
      if (result === undefined) continue;
      // A reply waits for its batch even if that changed nothing here, because it may have changed the others.
      const position = result === 'reply' ? own.position : own.changedAt;
      if (!hasInstalled && position <= this.#tally.confirmedPosition) continue;
      this.held.mark(event.bytes, position);
      this.#needed = Math.max(this.#needed, position);
    }
    return { syncsAnyway };
  }

  #startOver(): void {
    this.held.discard();
    this.#needed = -1;
    this.#disputedTicks = 0;
    this.#tally = new Tally(this.#now, this.#now.trail?.histories());
    this.#setMembers();
  }

  #setMembers(): void {
    this.#tally.setMembers(this.#now.membership.members, { address: this.#parts.me, life: this.#now.life });
    this.#guard?.reset();
  }

  #settle(): void {
    const tally = this.#tally;
    tally.count();
    this.held.release(tally.confirmedPosition);
    this.#guard?.review();
  }

  /** Gets `#needed` confirmed. If enough other members keep up, this replica needs no sync of its own. */
  #pursue(): void {
    const { others, quorum, confirmedPosition } = this.#tally;
    this.#ask(false);
    if (others.filter(({ agreed }) => agreed >= confirmedPosition).length < quorum) this.#exchange.sync();
    else if (!this.#isPatient) {
      const { timers } = this.#parts;
      const needed = this.#needed;
      this.#isPatient = true;
      timers.at(timers.nowMs() + patienceMs, () => {
        this.#isPatient = false;
        if (this.#isStopped || this.#needed <= this.#tally.confirmedPosition) return;
        if (needed > this.#tally.confirmedPosition) this.#exchange.sync();
        else this.#pursue();
      });
    }
  }

  #ask(isNewSurvey: boolean): void {
    this.#asksTicks = ticks.asks;
    if (this.#exchange.asks && !isNewSurvey) return;
    this.#exchange.asks = true;
    this.#exchange.tellAll(true);
  }

  #startTicking(): void {
    if (!this.#isStopped) this.#stopTicking ??= every(this.#parts.timers, this.#parts.periodMs, () => this.#tick());
  }

  #tick(): void {
    this.#ticks++;
    const tally = this.#tally;
    const leads = this.#parts.leads();
    if (leads) this.#offerSetting();
    // A replica that lags from before the history must answer too, or it would be supplied no state.
    if (!this.#isOn && !this.#isAwaited && !this.#exchange.isAsked) return;
    if (tally.outvotedAt !== undefined) {
      this.#parts.onOutvoted(outvotedAt(tally.outvotedAt));
      return;
    }
    this.#disputedTicks = tally.isDisputed ? this.#disputedTicks + 1 : 0;
    const waits = this.#needed > tally.confirmedPosition || this.#guard?.isWaiting === true || this.#isAwaited;
    this.#asksTicks = (leads && this.#isOn) || waits ? ticks.asks : Math.max(0, this.#asksTicks - 1);
    this.#exchange.asks = this.#asksTicks > 0;
    this.#exchange.sync();
    this.#settle();
    this.#exchange.tellAll(waits);
    this.#dispute?.tick();
  }

  /** One node's setting turns confirmation on, once that node leads. Only all that report can turn it off. */
  #offerSetting(): void {
    const { isWanted, since, access, offer } = this.#parts;
    if (this.#now.logsEffects === true) return;
    if (isWanted === this.#isOn || (this.#now.membership.version ?? baseVersion) < since) return;
    const { settings } = this.#exchange;
    const hasHeardAll = this.#ticks > 2 * ticks.repeat && settings.length >= this.#tally.othersNeeded;
    if (isWanted || (hasHeardAll && !settings.includes(true))) offer(access.input(isWanted));
  }
}
