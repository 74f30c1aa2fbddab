/** One node of a simulation: the real host, main loop, transport and judge, on a virtual clock and network. */

import type { Participation } from '../../birth/participation.js';
import { DooredTransport, type DoorListener, type LocalDoor } from '../../host/doors.js';
import { JournalWriteError } from '../../host/journal/index.js';
import { Journal } from '../../host/journal/journal.js';
import { type LoopTime, MainLoop } from '../../host/main-loop.js';
import { PhasedStepIo } from '../../host/step/phased-step-io.js';
import type { StepRecord } from '../../host/step/step-io.js';
import { openTransport, type Transport } from '../../network/transport.js';
import { reported, stopsNode } from '../../refinement/check-kind.js';
import { letsForgottenIn } from '../../refinement/definition.js';
import { HostJudge } from '../../refinement/host/host-judge.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { HostOf, HostTypes } from '../../refinement/system-types.js';
import { bootSource, seedMax } from '../../spec/boot.js';
import { type Check, holds, type Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import type { ConductJudge } from './conduct.js';
import { HostGate } from './host-gate.js';
import type { NodeParts } from './node-parts.js';
import { participationIn } from './participation.js';
import { Releases } from './releases.js';
import { SimulatedClock } from './simulated-clock.js';
import { SimulatedMachine } from './simulated-machine.js';
import { type ProcessParts, SimulatedStore } from './storage/simulated-store.js';

/** Limits that keep a simulated node small. */
const limits = { datagramBytesMax: 1400, inboxMessagesMax: 256, journalSteps: 32 } as const;

/**
 * Time from a wish for a step to the step, at most: packets pile up meanwhile, so that macro steps of all sizes occur.
 */
const schedulingMsMax = 3;

/** Between two moments at which a host is told that it is about to stop, where it is. */
const handOverMs = 200;

/** What outlives a process. */
interface Past<T extends HostTypes> {
  readonly clock: SimulatedClock;
  readonly machine: SimulatedMachine;
  readonly store: SimulatedStore<T> | undefined;
}

export class SimulatedNode<T extends HostTypes> {
  readonly me: EndPoint;
  readonly clock: SimulatedClock;
  readonly machine: SimulatedMachine;
  /** Lets steps and timers through while the host runs. */
  readonly gate: HostGate;
  readonly #parts: NodeParts<T>;
  readonly #store: SimulatedStore<T> | undefined;
  readonly #transport: Transport<T['message']>;
  readonly #doors: DooredTransport<T['message']>;
  readonly #journal: Journal<T['action']> = new Journal(limits.journalSteps);
  #host: HostOf<T> | undefined;
  #judge: HostJudge<T> | undefined;
  #conduct: ConductJudge<T> | undefined;
  #loop: MainLoop<T['message'], T['action']> | undefined;
  #participation: Participation | undefined;
  #busy: 'host' | 'judge' | undefined;
  /** What the step led to that the judge passed last. */
  #judgedNow: readonly Transition<T>[] = [];
  #diskFailed = false;
  /** Whether the process has yet to finish the check of its storage. */
  #isUnchecked: boolean;
  #protocolActs = false;
  readonly #releases = new Releases();

  private constructor(parts: NodeParts<T>, transport: Transport<T['message']>, gate: HostGate, past?: Past<T>) {
    const { me, time, random, definition, constants, onTransition, isJustified, crashPoints, agreedVersion } = parts;
    this.gate = gate;
    // Clocks of different machines do not agree: each has its own offset.
    const clock = past?.clock ?? new SimulatedClock(time, random.int(0, 10_000));
    const { withoutChecks = [] } = parts.steering;
    const storeParts = {
      definition,
      constants,
      me,
      onTransition,
      isJustified,
      crashPoints,
      withoutChecks,
      wallMs: clock.nowMs,
      guarded: parts.guarded && {
        onGoal: parts.guarded.onGoal,
        onRejoin: (state: T['state']) => parts.onReturn(me, state),
      },
    };
    this.clock = clock;
    this.machine = past?.machine ?? new SimulatedMachine(clock);
    this.#store =
      past?.store ??
      (parts.durable ? new SimulatedStore({ ...storeParts, agreedVersion, random: random.fork() }) : undefined);
    this.#isUnchecked = this.#store?.defense !== undefined;
    this.me = me;
    this.#parts = parts;
    this.#transport = transport;
    this.#doors = new DooredTransport(transport, (callback) => time.after(0, callback));
  }

  /** Binds the node's socket; it takes no step before `start`. */
  static async open<T extends HostTypes>(parts: NodeParts<T>): Promise<SimulatedNode<T>> {
    const gate = new HostGate();
    const transport = await openTransport({
      bind: parts.me,
      clusterName: 'simulation',
      codec: parts.definition.refinement.codec,
      datagramBytesMax: parts.steering.datagramBytesMax ?? limits.datagramBytesMax,
      inboxMessagesMax: limits.inboxMessagesMax,
      messageIdBase: 0,
      sizes: parts.sizes,
      nowMs: () => parts.time.nowMs,
      after: (delayMs, callback) => parts.time.after(delayMs, () => gate.pass(callback)),
      dgram: parts.network.dgram,
      member: parts.members !== undefined,
    });
    if (E.isLeft(transport)) throw new Error(transport.left);
    return new SimulatedNode(parts, transport.right, gate);
  }

  /**
   * The host is made, HostInit is judged, then the first step is asked for. No code of the host runs before, so that
   * whoever watches over `start` and the steps watches over all of it.
   */
  start(): Check {
    if (this.#isUnchecked) return this.#checkStorage();
    const resumed = this.#resumed();
    if (this.#diskFailed) return holds;
    if (E.isLeft(resumed)) return resumed;
    const init = this.#make(resumed.right);
    if (E.isLeft(init)) return init;
    const { members } = this.#parts;
    if (members === undefined) this.#begin();
    else this.#askWhoTakesPart(members);
    return init;
  }

  /** The check may have to wait for the peers, so its verdict goes to `onViolation`. */
  #checkStorage(): Check {
    const { me, guarded, onViolation } = this.#parts;
    const process = {
      ...this.#processParts(),
      transport: this.#transport,
      hosts: guarded?.hosts ?? [],
      whenRunning: (callback: () => void) => this.gate.pass(callback),
    };
    this.#store?.examine(process, () => {
      this.#isUnchecked = false;
      const init = this.start();
      if (E.isLeft(init)) onViolation(me, init.left, undefined);
    });
    return holds;
  }

  /** Makes host, judge and loop: they go on from `state`, if there is one. */
  #make(state: T['state'] | undefined): Check {
    const { definition, constants, me } = this.#parts;
    this.#busy = 'host';
    const host = this.#firstActor(state);
    this.#host = host;
    this.#busy = 'judge';
    // Where nobody goes on in a host's place, the checks of the whole cluster say what the spec does.
    const service = this.#parts.understudies ? definition.service?.(constants) : undefined;
    const thoroughness = this.#parts.comparesAll ? 'full' : 'changed';
    const judge = new HostJudge(definition.refinement, constants, me, thoroughness, service);
    if (state !== undefined) judge.resume(state);
    this.#judge = judge;
    this.#conduct = this.#parts.conductOf(host);
    this.#loop = this.#loopOf(host, judge);
    const init = this.#protocolActs ? holds : judge.compareAll(host);
    this.#busy = undefined;
    return init;
  }

  /**
   * The process ended, and another one is started in its place, which remembers nothing. This one takes no further
   * step; `start` is to be called on the other.
   */
  forgotten(): SimulatedNode<T> {
    return this.#successor();
  }

  /**
   * As `forgotten`, but the other one goes on from what is on this one's disk; where the power fails, that is less.
   * `undefined`, and nothing happens, where the node has none.
   */
  restarted(losesPower: boolean): SimulatedNode<T> | undefined {
    const store = this.#store;
    if (store === undefined) return undefined;
    const next = this.#successor({ clock: this.clock, machine: this.machine, store });
    if (losesPower) store.losePower();
    return next;
  }

  /** What it keeps on its disk, if it has one. */
  get store(): SimulatedStore<T> | undefined {
    return this.#store;
  }

  /** Whether it has stopped for good: it crashed, or its disk is damaged. */
  get isGone(): boolean {
    return this.gate.crashed && (!this.#diskFailed || this.#store?.isSpoiled === true);
  }

  /** Whether the process ended since its disk had failed: another one may be started. */
  get diskFailed(): boolean {
    return this.#diskFailed;
  }

  #successor(past?: Past<T>): SimulatedNode<T> {
    this.#store?.end();
    this.gate.crash();
    this.#loop?.stop();
    this.#participation?.stop();
    const gate = new HostGate();
    const { time, random } = this.#parts;
    // Ids of large messages do not recur.
    const transport = this.#transport.successor({
      messageIdBase: random.int(1, 2 ** 47),
      after: (delayMs, callback) => time.after(delayMs, () => gate.pass(callback)),
    });
    return new SimulatedNode(this.#parts, transport, gate, past);
  }

  /** The state that a durable node finds on its disk, if any. */
  #resumed(): E.Either<Violation, T['state'] | undefined> {
    if (this.#store === undefined) return E.right(undefined);
    try {
      return this.#store.begin(this.#processParts());
    } catch (error) {
      if (!(error instanceof JournalWriteError)) throw error;
      this.#endByDisk();
      return E.right(undefined);
    }
  }

  #processParts(): ProcessParts<T['state']> {
    const { time, me, onViolation } = this.#parts;
    return {
      after: (delayMs, callback) => {
        time.after(delayMs, () => this.gate.pass(callback));
      },
      state: () => this.#judge?.state,
      onFailure: () => this.#endByDisk(),
      onViolation: (violation, record) => onViolation(me, violation, record as StepRecord<T['action']> | undefined),
    };
  }

  #endByDisk(): void {
    this.#diskFailed = true;
    this.gate.crash();
    this.#loop?.stop();
    this.#participation?.stop();
  }

  /** Host code, or the protocol where that cannot go on from the state of a life before. */
  #firstActor(state: T['state'] | undefined): HostOf<T> {
    const { definition, constants, me } = this.#parts;
    if (state === undefined) return definition.createHost(constants, me);
    if (definition.restore === undefined) {
      this.#protocolActs = true;
      return definition.understudy?.(me, state) as HostOf<T>;
    }
    const host = definition.createHost(constants, me);
    definition.restore(host, state);
    return host;
  }

  /** The life that the node drew; 0 where the cluster is born already. */
  get life(): number {
    return this.#participation?.life ?? this.#store?.life ?? 0;
  }

  /** Whether the host runs, or would if nothing held it up. */
  get begun(): boolean {
    if (this.#isUnchecked) return false;
    return this.#parts.members === undefined || this.#participation?.begun === true;
  }

  /** Whose code of this node runs at the moment, if any does. */
  get busy(): 'host' | 'judge' | undefined {
    return this.#busy;
  }

  /** Steps that were begun. */
  get steps(): number {
    return this.#loop?.steps ?? 0;
  }

  /** The protocol's state after the last step that the judge passed; `undefined` before the host is made. */
  get state(): T['state'] | undefined {
    return this.#judge?.state;
  }

  /** Steps that the judge passed. */
  get stepsChecked(): number {
    return this.#judge?.stepsChecked ?? 0;
  }

  /** Compares all of a running host's state with the protocol's, unless every step has done so. */
  compareAll(): Check {
    if (this.#parts.comparesAll || this.#protocolActs || this.gate.crashed || this.#host === undefined) return holds;
    return this.#judge?.compareAll(this.#host) ?? holds;
  }

  /** Packets that wait in the inbox. */
  get pending(): number {
    return this.#transport.pending;
  }

  /** Messages that left the host since its last step began, to the network or through a door. */
  get released(): number {
    return this.#releases.count;
  }

  /** The last steps, oldest first. */
  window(): readonly StepRecord<T['action']>[] {
    return this.#journal.window();
  }

  /** Opens a door for `client`, an end point on which nobody else listens (`RunningNode.openDoor`). */
  openDoor(client: EndPoint, listener: DoorListener): LocalDoor<T['message']> {
    return this.#doors.open(client, listener, () => this.#loop?.wake());
  }

  /** Receives a packet from the node's own runtime, if its host runs. */
  receiveLocally(packet: Packet<T['message']>): void {
    if (!this.begun || this.#loop === undefined) return;
    const bytes = this.#parts.definition.refinement.codec.encode(packet.message);
    if (this.#transport.inbox.push({ packet, bytes })) this.#loop.wake();
  }

  /** Stops the node and frees its end point. */
  async close(): Promise<void> {
    this.#loop?.stop();
    await this.#transport.close();
  }

  #loopOf(host: HostOf<T>, judge: HostJudge<T>): MainLoop<T['message'], T['action']> {
    const { definition, me, onViolation } = this.#parts;
    const { codec } = definition.refinement;
    const { nowMs, soon, at } = this.#loopTime();
    return new MainLoop({
      host,
      io: new PhasedStepIo<T['message'], T['action']>({ me, inbox: this.#transport.inbox, codec, nowMs, ghost: true }),
      transport: this.#releases.transport(this.#doors, this.#store && ((target, bytes) => this.#leaves(target, bytes))),
      journal: this.#journal,
      time: {
        nowMs,
        at,
        soon: (step) =>
          soon(() => {
            this.#releases.count = 0;
            step();
          }),
      },
      judge: (record) => {
        this.#busy = 'judge';
        const verdict = this.#judged(record, host, judge);
        this.#busy = 'host';
        return verdict;
      },
      keep: (record) => this.#store?.keep(record, this.#judgedNow, judge.state),
      understudy: (violation) => this.#understudyFor(violation, judge),
      gate: this.#store && this.#releases.gate(this.#store.gate),
      onViolation: (violation, record) => {
        if (violation.code === 'JOURNAL_NOT_WRITTEN') this.#endByDisk();
        else if (this.#loop?.stopped !== false) onViolation(me, violation, record);
      },
    });
  }

  #leaves(target: EndPoint, bytes: Uint8Array): void {
    const check = this.#store?.leaves(target, bytes) ?? holds;
    if (E.isLeft(check)) this.#parts.onViolation(this.me, check.left, undefined);
  }

  #understudyFor(violation: Violation, judge: HostJudge<T>): HostOf<T> | undefined {
    const { definition, me, understudies } = this.#parts;
    if (!understudies || this.#protocolActs || !stopsNode(reported(violation).check)) return undefined;
    const understudy = definition.understudy?.(me, judge.state);
    this.#protocolActs = understudy !== undefined;
    return understudy as HostOf<T> | undefined;
  }

  /** Whether the protocol acts in the host's place. */
  get protocolActs(): boolean {
    return this.#protocolActs;
  }

  #begin(): void {
    const loop = this.#loop as MainLoop<T['message'], T['action']>;
    this.#boot();
    this.#transport.onMessages(loop.wake);
    loop.wake();
    if (this.#parts.handsOver()) this.#handOverLater(loop);
  }

  #boot(): void {
    const { definition, random, onBoot } = this.#parts;
    const { protocol, codec } = definition.refinement;
    if (protocol.boot === undefined) return;
    const packet = { source: bootSource, target: this.me, message: protocol.boot(random.int(0, seedMax)) };
    onBoot(packet);
    this.#transport.inbox.putBack({ packet, bytes: codec.encode(packet.message) });
  }

  #handOverLater(loop: MainLoop<T['message'], T['action']>): void {
    const { time, definition, handsOver } = this.#parts;
    const handOver = (): void => {
      if (!handsOver() || loop.stopped) return;
      if (this.#conduct !== undefined) this.#conduct.isToStop = true;
      if (!this.#protocolActs && definition.handOver?.(this.#host as T['host']) === true) loop.wake();
      this.#handOverLater(loop);
    };
    time.after(handOverMs, () => this.gate.pass(handOver));
  }

  /** The node takes part without its memory, in its new life. */
  #comeBack(): Check {
    const { definition, constants, me, onReturn } = this.#parts;
    const { returning, refinement } = definition;
    const state = returning?.from(refinement.protocol.init(constants, me), this.life);
    onReturn(me, state);
    return this.#make(state);
  }

  #askWhoTakesPart(members: readonly EndPoint[]): void {
    const { me, random, definition, onBegin, onExcluded, onViolation } = this.#parts;
    const onRefusedStep = (violation: Violation): void => {
      if (violation.code === 'JOURNAL_NOT_WRITTEN') this.#endByDisk();
      else onViolation(me, violation, undefined);
    };
    this.#participation = participationIn({
      ...{ members, random, transport: this.#transport, time: this.#loopTime(), store: this.#store?.kept.store },
      letsIn: letsForgottenIn(definition),
      onBegin: (birth) => {
        const first = onBegin(me, birth);
        const check = E.isRight(first) && this.#participation?.returns === true ? this.#comeBack() : first;
        if (E.isLeft(check)) onRefusedStep(check.left);
        else this.#begin();
      },
      onRefused: () => onExcluded(me),
      onViolation: onRefusedStep,
    });
    this.#participation.start();
  }

  /** The node's clock and timers, which stand still while it does. */
  #loopTime(): LoopTime {
    const { time, random } = this.#parts;
    const kept = this.#store?.kept;
    // As of a durable node of `serve`: it begins at 0 with the node's life, and goes on from what the records say.
    const fromMs =
      kept === undefined ? 0 : this.machine.resume(kept.store.life, kept.recoveredClock) - this.clock.nowMs();
    const whenItRuns = (callback: () => void) => () =>
      this.gate.pass(() => {
        this.#busy = 'host';
        callback();
        this.#busy = undefined;
      });
    return {
      nowMs: () => fromMs + this.clock.nowMs(),
      soon: (callback) => {
        time.after(random.between(0, schedulingMsMax), whenItRuns(callback));
      },
      at: (timeMs, callback) => this.clock.at(timeMs - fromMs, whenItRuns(callback)),
    };
  }

  #judged(record: StepRecord<T['action']>, host: HostOf<T>, judge: HostJudge<T>): E.Either<Violation, unknown> {
    const { onStep, onTransition } = this.#parts;
    onStep(this.me, record);
    const verdict = judge.judge(record, this.#protocolActs ? undefined : host);
    if (E.isLeft(verdict)) return verdict;
    if (this.#store !== undefined) this.#judgedNow = verdict.right;
    else
      for (const transition of verdict.right) {
        const check = onTransition(transition);
        if (E.isLeft(check)) return check;
      }
    return this.#conduct?.judge(record, verdict.right, judge.state) ?? holds;
  }
}
