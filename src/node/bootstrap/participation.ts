/**
 * Runs a member's bootstrap host, judge and main loop on its system's socket, and reports the outcome (README.md). Real
 * and simulated nodes share this code.
 */
import { Journal } from '../../host/journal/journal.js';
import { type LoopTime, MainLoop } from '../../host/main-loop.js';
import { PhasedStepIo } from '../../host/step/phased-step-io.js';
import { firstConfiguration } from '../../network/incarnation-filter.js';
import { HostJudge, type Thoroughness } from '../../refinement/host/host-judge.js';
import type { Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import type { BootstrapConstants } from './constants.js';
import { ControlChannel, type ControlTransport } from './control-channel.js';
import { type BootstrapAction, BootstrapHost, type Refusal } from './host.js';
import { type BootstrapMessage, type BootstrapRecord, bootstrapCodec, type Understudy } from './messages.js';
import { bootstrapRefinement } from './refinement.js';

const journalSteps = 32;

/** The ascending indices of the members still awaited, and for each member the names of the settings that differ. */
export interface Waiting {
  readonly missing: readonly number[];
  readonly different: readonly (readonly string[])[];
}

/** The dependencies of a `Participation`. */
export interface ParticipationParts {
  readonly constants: BootstrapConstants;
  readonly transport: ControlTransport;
  readonly time: LoopTime;
  /** A random number from 1 to 2^53 - 1, never the same twice. */
  readonly draw: () => number;
  readonly thoroughness: Thoroughness;
  /** Whether to accept datagrams from any incarnation of a peer, because the system checks incarnations itself. */
  readonly hearsAllLives: boolean;
  /** Called once when the member adopts a bootstrap record, before any message reveals it. Throwing stops the node. */
  readonly onTake?: ((birth: BootstrapRecord) => void) | undefined;
  /**
   * Called once when the system's host may run, before any message reveals that. Persist here any state that must
   * survive a restart. Throwing stops the node.
   */
  readonly onBegin: (birth: BootstrapRecord) => void;
  /** Called once if this incarnation cannot join, after its pending replies have been sent. */
  readonly onRefused: (refusal: Refusal) => void;
  /** Called when the missing members or the differing settings change. */
  readonly onWaiting: (waiting: Waiting) => void;
  /** Called if the judge rejects a step. None of that step's packets were sent. */
  readonly onViolation: (violation: Violation) => void;
}

type Seen = Waiting & { readonly begun: boolean; readonly refused: Refusal | null };

/** Runs the bootstrap of one member, and keeps answering peers after the member has started. */
export class Participation {
  readonly #parts: ParticipationParts;
  readonly #host: BootstrapHost;
  readonly #loop: MainLoop<BootstrapMessage, BootstrapAction>;
  #seen: Seen;
  #taken: BootstrapRecord | null;

  /** Takes over the control channel of `transport`. Throws if its address is not a member's. */
  constructor(parts: ParticipationParts) {
    const { constants, transport, time, draw, thoroughness, onViolation } = parts;
    const { me } = transport;
    const host = new BootstrapHost(constants, me, draw);
    const judge = new HostJudge(bootstrapRefinement, structuredClone(constants), me, thoroughness);
    const lane = new ControlChannel(transport);
    this.#parts = parts;
    this.#host = host;
    this.#seen = this.#now();
    this.#taken = constants.birth;
    const first = judge.compareAll(host);
    if (E.isLeft(first)) throw new Error(first.left.rule);
    this.#loop = new MainLoop<BootstrapMessage, BootstrapAction>({
      host,
      io: new PhasedStepIo<BootstrapMessage, BootstrapAction>({
        me,
        inbox: lane.inbox,
        codec: bootstrapCodec,
        nowMs: time.nowMs,
        ghost: true,
      }),
      transport: lane,
      journal: new Journal(journalSteps),
      time,
      judge: (record) => judge.judge(record, host),
      keep: () => this.#observe(),
      onViolation,
    });
    lane.onMessages(this.#loop.wake);
  }

  /** Starts querying the other members. */
  start(): void {
    this.#loop.wake();
  }

  /** Takes no further step. */
  stop(): void {
    this.#loop.stop();
  }

  /** Whether the member is rejoining: the bootstrap record lists an earlier incarnation, whose promises are lost. */
  get returns(): boolean {
    const { constants, transport } = this.#parts;
    return this.birth !== null && this.birth.lives[constants.members.indexOf(transport.me)] !== this.life;
  }

  /** The bootstrap record, or null until the member has adopted it. */
  get birth(): BootstrapRecord | null {
    return this.#host.birth;
  }

  /** Whether the system's host may run. */
  get begun(): boolean {
    return this.#host.begun;
  }

  get life(): number {
    return this.#host.life;
  }

  /** Records, for status replies, that the protocol has taken over from the node's host code. */
  set understudy(understudy: Understudy) {
    this.#host.understudy = understudy;
  }

  /** The number of steps that the judge has checked. */
  get steps(): number {
    return this.#loop.steps;
  }

  #now(): Seen {
    const { missing, different, begun, refused } = this.#host;
    return { missing, different, begun, refused };
  }

  /** Runs after a step, before its packets are sent. */
  #observe(): void {
    const [before, after] = [this.#seen, this.#now()];
    this.#seen = after;
    const { birth } = this.#host;
    if (birth !== null && birth !== this.#taken) {
      this.#taken = birth;
      this.#parts.onTake?.(birth);
    }
    if (birth !== null && after.begun && !before.begun) this.#enter(birth);
    const { onRefused, onWaiting, time } = this.#parts;
    const { refused } = after;
    const isSame = String(after.missing) === String(before.missing) && after.different === before.different;
    if (!isSame) time.soon(() => onWaiting(after));
    // Schedule this last: the refusal handler needs the differing settings that `onWaiting` delivers.
    if (refused !== null && before.refused === null) time.soon(() => onRefused(refused));
  }

  #enter(birth: BootstrapRecord): void {
    const { constants, transport, onBegin, hearsAllLives } = this.#parts;
    const lives = new Map(constants.members.map((member, i) => [member, birth.lives[i] as number]));
    if (hearsAllLives) lives.set(transport.me, this.life);
    onBegin(birth);
    transport.enter({ configuration: firstConfiguration, birth: birth.id, lives, hearsAllLives });
  }
}
