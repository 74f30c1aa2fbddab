/** One node of a scheduled run: the real host, main loop, step IO and judge, stepped by the schedule alone. */

import { Journal } from '../../host/journal/journal.js';
import { MainLoop } from '../../host/main-loop.js';
import { delegating } from '../../host/step/delegating.js';
import { PhasedStepIo } from '../../host/step/phased-step-io.js';
import type { StepIo, StepRecord } from '../../host/step/step-io.js';
import { Inbox } from '../../network/inbox.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import { HostJudge, type Thoroughness } from '../../refinement/host/host-judge.js';
import { refineStep } from '../../refinement/host/macro-step.js';
import type { Transition } from '../../refinement/host/transition.js';
import { linkFor, Monitor } from '../../refinement/monitor/monitor.js';
import { TrialAdoptions, trialStepsMax } from '../../refinement/monitor/trial-adoptions.js';
import { ProtocolRunner } from '../../refinement/run/protocol-runner.js';
import type { HostOf, HostTypes } from '../../refinement/system-types.js';
import type { Check, Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { DiskReplayer } from './disk-hints.js';
import { type Hints, handOverIn, replayingLinks } from './hints.js';
import { type Sides, sidesOf } from './sides.js';
import { type WatchedStep, watched } from './watched-host.js';

export interface ScheduledNodeParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly constants: T['constants'];
  readonly me: EndPoint;
  readonly thoroughness: Thoroughness;
  readonly lacksLinks?: boolean | undefined;
  /** Whether the node runs its monitor. After a restart, that adopts the node's state. */
  readonly isMonitored?: boolean | undefined;
  /** Whether a further monitor adopts the state before each step, which covers every choice of the simulator. */
  readonly triesAdoptions?: boolean | undefined;
  /** Called with every step. Execution is faster without it. */
  readonly onStep: ((step: WatchedStep<T['action']>) => void) | undefined;
  readonly onTransition: (transition: Transition<T>) => Check;
  readonly onViolation: (me: EndPoint, violation: Violation, record: StepRecord<T['action']> | undefined) => void;
  /** Takes each packet that was released. */
  readonly onRelease: (target: EndPoint, bytes: Uint8Array) => void;
}

/** A packet for the next step. */
interface Delivery {
  readonly source: EndPoint;
  readonly bytes: Uint8Array;
}

/** Packets that one step may be given. */
const inboxMessagesMax = 65_536;

export class ScheduledNode<T extends HostTypes> {
  readonly #parts: ScheduledNodeParts<T>;
  readonly #host: HostOf<T>;
  readonly #judge: HostJudge<T>;
  readonly #inbox = new Inbox<T['message']>(inboxMessagesMax);
  readonly #loop: MainLoop<T['message'], T['action']>;
  readonly #disk = new DiskReplayer();
  #nowMs = 0;
  #hints: Hints | undefined;
  #refused: StepRecord<T['action']> | undefined;
  #busy: 'host' | 'judge' | undefined;

  /** `state` is the starting state after a restart or a rejoin. */
  constructor(parts: ScheduledNodeParts<T>, state?: T['state']) {
    const { definition, constants, me } = parts;
    const { codec } = definition.refinement;
    const nowMs = (): number => this.#nowMs;
    this.#parts = parts;
    const created = definition.createHost(constants, me);
    // A protocol that runs by itself has no `restore`, and starts in the given state instead.
    const resumed = state !== undefined && definition.restore === undefined && definition.understudy?.(me, state);
    const host = resumed && (created as object) instanceof ProtocolRunner ? (resumed as unknown as HostOf<T>) : created;
    this.#host = parts.onStep === undefined ? host : watched(host, me, codec, parts.onStep);
    this.#judge = new HostJudge(definition.refinement, constants, me, parts.thoroughness);
    if (state !== undefined) {
      definition.restore?.(host, state);
      this.#judge.resume(state);
    }
    const { protocol } = definition.refinement;
    const link = parts.isMonitored === true ? linkFor(definition.monitor, protocol) : undefined;
    const monitor = link && new Monitor(link, constants, me, this.state, state === undefined ? 'initial' : undefined);
    const node = link && parts.triesAdoptions === true && { link, constants, me, consumes: protocol.consumes };
    const trials = node ? new TrialAdoptions(node, () => trialStepsMax) : undefined;
    this.#judge.lastCheck =
      monitor &&
      ((record, taken) =>
        trials?.follow(taken, monitor.life) ?? monitor.check(record.events, taken, definition.refinement));
    const links = parts.lacksLinks ? undefined : replayingLinks(() => this.#hints);
    this.#loop = new MainLoop({
      host: { next: (io) => this.#host.next(this.#withDisk(io)), wakeAtMs: () => this.#host.wakeAtMs() },
      io: new PhasedStepIo<T['message'], T['action']>({ me, inbox: this.#inbox, links, codec, nowMs, ghost: true }),
      transport: { pending: 0, send: parts.onRelease, flush: () => undefined },
      journal: new Journal(1),
      // The schedule decides when steps happen, so wake-up requests are ignored.
      time: { nowMs, soon: () => undefined, at: () => () => undefined },
      judge: (record) => {
        this.#busy = 'judge';
        return this.#judged(record);
      },
      onViolation: (violation, record) => parts.onViolation(me, violation, record),
    });
  }

  /** The protocol's state, as the judge has it. */
  get state(): T['state'] {
    return this.#judge.state;
  }

  /**
   * Snapshots of the host's state and the protocol's. After a refused step, the protocol's state includes the host's
   * recorded actions, as far as the protocol allows them.
   */
  get sides(): Sides {
    const { refinement } = this.#parts.definition;
    const taken: Transition<T>[] = [];
    if (this.#refused !== undefined)
      refineStep(refinement, this.#parts.me, this.state, this.#refused, undefined, taken);
    return sidesOf(refinement.components, this.#host, taken.at(-1)?.after ?? this.state);
  }

  /** Steps that were begun. */
  get steps(): number {
    return this.#loop.steps;
  }

  /** Which part of this node is running, if any. */
  get busy(): 'host' | 'judge' | undefined {
    return this.#busy;
  }

  /** Checks the host's initial state against the protocol's (IronFleet's HostInit). */
  init(): Check {
    return this.#judge.compareAll(this.#host);
  }

  /** One step, which finds `packets` in its inbox and `timeMs` on its clock. */
  step(timeMs: number, packets: readonly Delivery[], hints?: Hints): void {
    this.#hints = hints;
    const { me, definition } = this.#parts;
    const handOver = handOverIn(hints);
    if (handOver !== undefined) definition.handOver?.(this.#host, handOver.successors);
    this.#nowMs = Math.max(this.#nowMs, timeMs);
    for (const { source, bytes } of packets) {
      // Decode a copy, as a real node does, so that the host cannot change the bytes that the judge reads.
      const message = definition.refinement.codec.decode(new Uint8Array(bytes));
      if (E.isRight(message)) this.#inbox.push({ packet: { source, target: me, message: message.right }, bytes });
    }
    this.#busy = 'host';
    this.#loop.step();
    this.#busy = undefined;
  }

  #withDisk(io: StepIo<T['message'], T['action']>): StepIo<T['message'], T['action']> {
    return this.#hints === undefined ? io : { ...delegating(io), ...this.#disk.diskOf(this.#hints) };
  }

  #judged(record: StepRecord<T['action']>): E.Either<Violation, unknown> {
    const verdict = this.#judge.judge(record, this.#host);
    if (E.isLeft(verdict)) {
      this.#refused = record;
      return verdict;
    }
    for (const transition of verdict.right) {
      const check = this.#parts.onTransition(transition);
      if (E.isLeft(check)) return check;
    }
    return E.right(undefined);
  }
}
