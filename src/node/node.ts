import { randomInt } from 'node:crypto';
import { drawNumber } from '../birth/draw.js';
import { type Birth, type Term, type Understudy, violationMax } from '../birth/messages.js';
import type { Newcomer } from '../birth/newcomer.js';
import type { Participation } from '../birth/participation.js';
import { type Peer, PeerWatch } from '../birth/peer-watch.js';
import { type RollbackEvidence, Witness } from '../birth/witness.js';
import type { Host } from '../host/host.js';
import type { LoopTime } from '../host/main-loop.js';
import { RunningNode } from '../host/node.js';
import { realTime, realTimeAt } from '../host/real-time.js';
import type { StepRecord } from '../host/step/step-io.js';
import { keysOfMember } from '../network/sealed/key-ring.js';
import { openTransport, type Transport } from '../network/transport.js';
import { wireName } from '../network/wire-name.js';
import { letsForgottenIn, type SystemDefinition } from '../refinement/definition.js';
import type { NodeHealth } from '../refinement/health.js';
import { traceBytesMax, traceStepsMax } from '../refinement/host/host-judge.js';
import type { HostOf, HostTypes } from '../refinement/system-types.js';
import { bootSource, seedMax } from '../spec/boot.js';
import { type Check, holds, type Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { FolderLock } from '../storage/folder-lock.js';
import type { ClusterConfig, SystemShape } from '../system/cluster-file/cluster-file.js';
import { ReportServer } from '../system/monitoring/report-server.js';
import { termsOf } from '../system/terms.js';
import type { AuditJournal } from './audit-journal.js';
import { type Durable, nodeNameIn } from './durable-node.js';
import { hostGuard } from './host-guard.js';
import type { NodeJudge } from './node-judge.js';
import { canReturn, type NodeParts, objectionToJoin, partsOf } from './node-parts.js';
import { timed, timedHost } from './node-times.js';
import { NodeVersions, type VersionStatus } from './node-versions.js';
import { participationOf } from './participations.js';
import type { ServeOptions } from './serve-options.js';

const askWhileWaitingMs = 200;

/** One node. */
export class ServedHost<T extends HostTypes> {
  readonly constants: T['constants'];
  readonly host: HostOf<T>;
  readonly #definition: SystemDefinition<T>;
  readonly #options: ServeOptions;
  readonly #nodes: ClusterConfig['nodes'];
  readonly #judge: NodeJudge<T>;
  readonly #journal: AuditJournal<T['action']> | undefined;
  readonly #durable: Durable<T> | undefined;
  readonly #lock: FolderLock;
  readonly #transport: Transport<T['message']>;
  readonly #participation: Participation | Newcomer;
  readonly #peers: PeerWatch;
  readonly #witness: Witness;
  readonly #versions: NodeVersions<T>;
  readonly #healthOfHost: () => NodeHealth | undefined;
  readonly #handsOver: () => boolean;
  #node: RunningNode<T['message'], T['action']> | undefined;
  #asking: NodeJS.Timeout | undefined;
  #violations = 0;
  /** Whether the protocol acts in the place of host code that was refused a step. */
  isUnderstudy = false;
  /** Why and since when it does. */
  understudy: Understudy | undefined;
  #halted = false;
  #hasLeft = false;
  #hasAnnouncedReturn = false;
  /** Whose public keys the transport was told last. */
  #newcomers: NodeJudge<T>['standing']['newcomers'] | undefined;
  #parameters: NodeJudge<T>['standing']['parameters'];
  /** The birth in which the node is not counted on yet. */
  #returningTo: number | undefined;

  private constructor(
    definition: SystemDefinition<T>,
    config: ClusterConfig,
    terms: readonly Term[],
    options: ServeOptions,
    parts: NodeParts<T> & {
      readonly transport: Transport<T['message']>;
      readonly forgotten: boolean;
      readonly witness: Witness;
      readonly reports: ReportServer;
    },
  ) {
    this.#definition = definition;
    this.#options = options;
    this.constants = parts.constants;
    this.host = parts.host;
    const guard = hostGuard(options.onHostThrew);
    this.#healthOfHost = guard(() => definition.health?.host?.(parts.host as T['host']), undefined);
    this.#handsOver = guard(() => definition.handOver?.(parts.host as T['host']) === true, false);
    this.#judge = parts.judge;
    this.#journal = parts.journal;
    this.#durable = parts.durable;
    this.#lock = parts.lock;
    this.#transport = parts.transport;
    const { nodes } = config;
    this.#nodes = nodes;
    const { life = drawNumber(), birth = null } = parts.durable?.kept.store ?? {};
    options.onRecovered?.(birth !== null);
    const isOther = (of: Birth): boolean => of.lives[nodes.findIndex((n) => n.address === options.me)] !== life;
    const activeInHost = guard(() => definition.activeVersion?.(parts.host as T['host']), undefined);
    this.#versions = new NodeVersions({
      definition,
      transport: parts.transport,
      store: parts.durable?.kept.store,
      options,
      contacts: nodes.map(({ address }) => address),
      members: () => this.#members,
      active: () => {
        const { state } = this.#judge;
        return state === undefined ? activeInHost() : definition.versions?.switchover?.active(state);
      },
      onDiskFailure: (error) => this.#diskFailed(error),
    });
    this.#witness = parts.witness;
    this.#witness.members = () => this.#members;
    this.#witness.onLateEvidence = (evidence) => this.#rolledBack(evidence);
    this.#peers = new PeerWatch(
      parts.reports.around(this.#witness.around(this.#versions.transport)),
      drawNumber(),
      birth?.id,
      options.onOtherBirth,
    );
    this.#participation = participationOf({
      nodes,
      transport: this.#peers.transport,
      terms: parts.durable?.kept.store.terms ?? terms,
      ...{ life, birth },
      letsIn: letsForgottenIn(definition),
      returns: canReturn(definition, config, options) || (birth !== null && isOther(birth)),
      forgotten: parts.forgotten,
      members: this.#health?.members,
      onTake: (taken) => {
        // In this order: who remembers the birth begins in the state that knows of its life.
        if (isOther(taken)) this.#return(life);
        parts.durable?.kept.store.take(taken);
      },
      onBegin: ({ id }) => this.#begin(id),
      onRefused: (refusal) => options.onExcluded(refusal, canReturn(definition, config, { ...options, join: true })),
      onWaiting: options.onWaiting,
      onViolation: (violation) => this.#refused(violation, 0, []),
    });
    parts.onDiskFailure((error) => this.#diskFailed(error));
    parts.durable?.watch.start();
    this.#participation.start();
    // Among members of another birth it would wait for ever. Once it has begun its operator has it ask.
    if (birth !== null) this.#asking = setInterval(() => this.askPeers(), askWhileWaitingMs).unref();
  }

  /**
   * Opens the node's socket, and begins to ask. `Left`: one sentence. Throws an `InitViolation` where the host's first
   * state is not the protocol's.
   */
  static async start<T extends HostTypes>(
    definition: SystemDefinition<T>,
    shape: SystemShape,
    // The secret key is the transport's alone: neither system nor journal is handed it.
    { keys, ...config }: ClusterConfig,
    options: ServeOptions,
  ): Promise<E.Either<string, ServedHost<T>>> {
    const { me } = options;
    const constants = await definition.constantsFor(config, 'host');
    if (E.isLeft(constants)) return E.left(constants.left.join('; '));
    let served: ServedHost<T> | undefined;
    const known = [...config.nodes.map(({ address }) => address), ...(config.administrators ?? [])];
    const transport = await openTransport({
      bind: me,
      names: { ...options.names, known, members: () => (served === undefined ? [] : served.#members) },
      clusterName: wireName(config.cluster, definition.wireName ?? definition.name),
      codec: definition.refinement.codec,
      ...config.network,
      // Grows from one incarnation to the next, by more than a node can chunk in between.
      messageIdBase: Date.now() * 16,
      nowMs: realTime.nowMs,
      member: true,
      keys: keys && keysOfMember(keys),
      openerOf: definition.openerOf,
      onOtherBuild: options.onOtherBuild,
      ...(options.dgram && { dgram: options.dgram }),
    });
    if (E.isLeft(transport)) return transport;
    const lock = new FolderLock(options.onUnlocked);
    const contacts = config.nodes.map(({ address }) => address);
    const witness = new Witness({ transport: transport.right, contacts, time: realTime });
    const reports = new ReportServer(transport.right, { ...config, ...(keys && { keys }) }, options.report);
    transport.right.onAside((source, bytes) => witness.receive(source, bytes) || reports.receive(source, bytes));
    try {
      const terms = termsOf(config, shape, definition.agreed(constants.right));
      const objection = (await options.objection()) ?? objectionToJoin(definition, config, options);
      // Who joins a cluster that runs has something to remember, too.
      const forgotten = objection !== undefined || options.join === true;
      const made =
        objection !== undefined && !(letsForgottenIn(definition) && canReturn(definition, config, options))
          ? E.left(objection)
          : await partsOf(definition, config, terms, options, constants.right, lock, witness);
      if (E.isLeft(made)) return made;
      const parts = { ...made.right, transport: transport.right, forgotten, witness, reports };
      served = new ServedHost(definition, config, terms, options, parts);
      return E.right(served);
    } finally {
      if (served === undefined) {
        witness.stop();
        lock.release();
        await transport.right.close();
      }
    }
  }

  /** The running host; throws before it takes part. */
  get node(): RunningNode<T['message'], T['action']> {
    if (this.#node === undefined) throw new Error('the node does not take part yet');
    return this.#node;
  }

  /** Whether the host acts, and no understudy in its place. */
  get hostActs(): boolean {
    return this.#judge.hostActs;
  }

  /** The protocol's state after the last step, if the node keeps it. */
  get state(): T['state'] | undefined {
    return this.#judge.state;
  }

  /** Steps of the system's host, those that its judge passed, and violations; what the network side counted. */
  get counts() {
    return {
      steps: this.#node?.steps ?? 0,
      stepsChecked: this.#judge.stepsChecked,
      violations: this.#violations,
      network: { ...this.#transport.counters },
    };
  }

  /** What operators are told of the system; `undefined` where it tells nothing, or does not run yet. */
  get health(): NodeHealth | undefined {
    return this.#node === undefined ? undefined : this.#health;
  }

  get #health(): NodeHealth | undefined {
    const told = this.hostActs ? this.#healthOfHost() : undefined;
    if (told !== undefined) return told;
    const known = this.#judge.state;
    return known === undefined ? undefined : this.#definition.health?.state?.(known);
  }

  /** The other members, as far as they were asked. */
  get peers(): readonly Peer[] {
    return this.#peers.peers;
  }

  /** Asks the other members how they are. */
  askPeers(): void {
    this.#peers.ask(this.#members.filter((member) => member !== this.#options.me));
  }

  get #members(): readonly EndPoint[] {
    return this.#health?.members ?? this.#nodes.map(({ address }) => address);
  }

  get versions(): VersionStatus {
    return this.#versions.status;
  }

  /** Whether something that was taken is not answered yet. */
  get owes(): boolean {
    return this.#durable?.kept.gate.holds === true || (this.health?.owed ?? 0) > 0;
  }

  /** Gives up, in its next step, what others would have to notice first: whether there is something. */
  handOver(): boolean {
    if (this.#node === undefined || !this.hostActs) return false;
    const gives = this.#handsOver();
    if (gives) this.#node.wake();
    return gives;
  }

  /** Takes no further requests of clients, other than through doors. */
  turnClientsAway(): void {
    this.#transport.turnClientsAway();
  }

  /** Takes no further step, ends the journal and compares everything once more; the verdict. May be called again. */
  halt(): Check {
    if (this.#halted) return holds;
    this.#halted = true;
    // After a violation the journal has an end already, unless an understudy went on.
    const ended = this.#violations > 0 && this.#node?.stopped !== false;
    this.#participation.stop();
    this.#versions.stop();
    this.#witness.stop();
    this.#transport.silence();
    this.#node?.halt();
    const last = this.#judge.compareAll();
    if (E.isLeft(last)) this.#violations++;
    else if (!ended) this.#durable?.kept.rest();
    if (!ended) this.#durable?.guard.flush();
    if (!ended) this.#endJournals('the node was stopped');
    return last;
  }

  /** Frees the address and the folder. May be called again. */
  async close(): Promise<void> {
    this.#participation.stop();
    this.#versions.stop();
    this.#node?.halt();
    clearInterval(this.#asking);
    this.#witness.stop();
    this.#durable?.watch.stop();
    this.#durable?.guard.close();
    await this.#transport.close();
    this.#lock.release();
  }

  #begin(birth: number): void {
    const { me } = this.#options;
    clearInterval(this.#asking);
    const time = this.#startClock();
    if (E.isLeft(time)) {
      const { onFolderFault = (message) => this.#diskFailed({ message }) } = this.#options;
      this.#versions.stop();
      setImmediate(() => onFolderFault(time.left));
      return;
    }
    const { recoveredVersion: from, writtenVersion: to = 0 } = this.#durable?.kept.store ?? {};
    if (from !== undefined && from < to) this.#options.onMigrated?.({ from, to });
    this.#returningTo = birth;
    // Who takes part in the life that it always had is in.
    if (!this.#participation.returns) this.#enter(birth);
    else this.#lookAtMembers();
    if (this.#returningTo !== undefined) this.#announceReturn();
    this.#witness.report();
    const durable = this.#durable;
    const { times } = this.#options;
    const judge = this.#judge.judge.bind(this.#judge);
    this.#boot();
    this.#node = new RunningNode(
      {
        host: this.#acting(this.#judge.actor),
        me,
        codec: this.#definition.refinement.codec,
        judge: times === undefined ? judge : timed(judge, times.judge),
        understudy: (violation) => this.#understudyFor(violation),
        // An audit needs to know what the host says that it did, too.
        ghost: this.#judge.compares || durable !== undefined || this.#journal !== undefined,
        keep: (record) => {
          this.#lookAtMembers();
          this.#journal?.append(record);
          durable?.kept.keep(record);
          durable?.clock.stepped();
        },
        gate:
          durable &&
          (this.#journal?.marking(durable.kept.gate, (error) => this.#diskFailed(error)) ?? durable.kept.gate),
        time: time.right,
        journalStepsMax: traceStepsMax,
        journalBytesMax: traceBytesMax,
        onViolation: (violation) => {
          const goesOn = this.#node?.stopped === false;
          this.#refused(violation, this.#node?.steps ?? 0, this.#node?.journal.window() ?? [], goesOn);
        },
      },
      this.#transport,
    );
    this.#versions.attach(this.#node);
  }

  /** The input goes ahead of waiting packets, which would otherwise meet the last process's volatile state. */
  #boot(): void {
    const { protocol, codec } = this.#definition.refinement;
    const message = protocol.boot?.(randomInt(seedMax + 1));
    if (message === undefined) return;
    const packet = { source: bootSource, target: this.#options.me, message };
    this.#transport.inbox.putBack({ packet, bytes: codec.encode(message) });
  }

  /**
   * Begins the WAL and starts the clock. A new clock starts here and not with the process: a replica that had waited
   * longer for its peers would count the log's time ahead of theirs, and shorten all TTLs once it leads.
   */
  #startClock(): E.Either<string, LoopTime> {
    const durable = this.#durable;
    if (durable === undefined) return E.right(realTimeAt(0));
    const begun = durable.guard.begin(durable.kept);
    return E.isLeft(begun) ? begun : durable.clock.start();
  }

  #return(life: number): void {
    const state = this.#judge.returnAs(life, this.#durable?.joinsFrom);
    this.#durable?.kept.beginIn(state);
    this.#journal?.returned(life);
    this.#announceReturn();
  }

  #announceReturn(): void {
    if (!this.#hasAnnouncedReturn) this.#options.onReturning();
    this.#hasAnnouncedReturn = true;
  }

  /** The host has resumed the old state and may have clients, so the new incarnation needs a new process. */
  #rolledBack({ mark, witness }: RollbackEvidence): void {
    if (this.#durable === undefined) return;
    this.#halted = true;
    this.#participation.stop();
    this.#versions.stop();
    this.#witness.stop();
    this.#node?.halt();
    this.#durable.kept.gate.close();
    const { finding } = this.#durable.guard.rolledBack(mark, nodeNameIn({ nodes: this.#nodes }, witness));
    this.#endJournals('its storage was rolled back');
    const { onStorageRolledBack = (message) => this.#diskFailed({ message }) } = this.#options;
    onStorageRolledBack(finding);
  }

  /** After each step: the log may have let this node in, or out, or others in, or changed a parameter. */
  #lookAtMembers(): void {
    const { isIn, hasLeft, newcomers, parameters } = this.#judge.standing;
    const birth = this.#returningTo;
    if (birth !== undefined && isIn) this.#enter(birth);
    if (newcomers !== this.#newcomers) {
      this.#newcomers = newcomers;
      for (const { address, key } of newcomers) this.#transport.know(address, key);
    }
    if (parameters !== this.#parameters) {
      this.#parameters = parameters;
      if (parameters !== undefined) this.#options.onParameters?.(parameters);
    }
    if (hasLeft && !this.#hasLeft) {
      this.#hasLeft = true;
      // Once the step has ended, and what it sends has left.
      setImmediate(() => this.#options.onLeft?.());
    }
  }

  #enter(birth: number): void {
    this.#returningTo = undefined;
    this.#options.onBirth({ birth, life: this.#participation.life });
  }

  #understudyFor(violation: Violation): Host<T['message'], T['action']> | undefined {
    const understudy = this.#options.understudy === true ? this.#judge.understudyFor(violation) : undefined;
    if (understudy === undefined) return undefined;
    const { code, rule } = violation;
    const told = { code: code.slice(0, violationMax.code), rule: rule.slice(0, violationMax.rule) };
    this.understudy = { ...told, sinceMs: Date.now() };
    this.#participation.understudy = this.understudy;
    this.isUnderstudy = true;
    return this.#acting(understudy);
  }

  #acting(host: Host<T['message'], T['action']>): Host<T['message'], T['action']> {
    const { times } = this.#options;
    return times === undefined ? host : timedHost(host, times.step);
  }

  #endJournals(why: string): void {
    this.#journal?.end(why);
    this.#durable?.kept.end(why);
  }

  #diskFailed({ message }: Pick<Error, 'message'>): void {
    this.#node?.halt();
    const rule = 'a step is on the disk before its packets leave';
    this.#refused({ code: 'JOURNAL_NOT_WRITTEN', rule, evidence: { message } }, this.#node?.steps ?? 0, []);
  }

  #refused(violation: Violation, step: number, steps: readonly StepRecord<T['action']>[], goesOn = false): void {
    this.#violations++;
    if (!goesOn) {
      this.#participation.stop();
      this.#versions.stop();
      this.#witness.stop();
      this.#durable?.guard.close();
      // What a disk holds that failed once is unknown: nothing is written there any more, nor leaves what waits for it.
      this.#durable?.kept.gate.close();
      if (violation.code !== 'JOURNAL_NOT_WRITTEN') this.#endJournals(`step ${step} was refused`);
    }
    this.#options.onRefused({
      violation,
      step,
      goesOn,
      trace: () => (this.#node === undefined ? undefined : this.#judge.traceOf(violation, steps)),
    });
  }
}
