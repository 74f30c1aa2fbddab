/**
 * A node of `serve`, from its socket to its end: it asks who takes part, runs its system's host once it does, and has
 * each step judged.
 */
import type * as dgram from 'node:dgram';
import { drawNumber } from '../birth/draw.js';
import type { Refusal } from '../birth/host.js';
import { type Birth, type Term, violationMax } from '../birth/messages.js';
import type { Newcomer } from '../birth/newcomer.js';
import type { Participation, Waiting } from '../birth/participation.js';
import { type Peer, PeerWatch } from '../birth/peer-watch.js';
import type { Host } from '../host/host.js';
import type { JournalWriter } from '../host/journal/index.js';
import { RunningNode } from '../host/node.js';
import { realTime } from '../host/real-time.js';
import type { StepRecord } from '../host/step/step-io.js';
import { keysOfMember } from '../network/sealed/key-ring.js';
import { openTransport, type Transport } from '../network/transport.js';
import { wireName } from '../network/wire-name.js';
import { letsForgottenIn, type SystemDefinition } from '../refinement/definition.js';
import type { NodeHealth } from '../refinement/health.js';
import { traceBytesMax, traceStepsMax } from '../refinement/host/host-judge.js';
import type { HostOf, HostTypes } from '../refinement/system-types.js';
import { type Check, holds, type Violation } from '../spec/check.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { FolderLock } from '../storage/folder-lock.js';
import type { ClusterConfig, SystemShape } from './cluster-file/cluster-file.js';
import { type Durable, openDurable } from './durable-node.js';
import { openNodeJournal } from './node-journal.js';
import { type CheckLevel, constantsOf, NodeJudge } from './node-judge.js';
import { type NodeTimes, timed, timedHost } from './node-times.js';
import { participationOf } from './participations.js';
import { termsOf } from './terms.js';

/** A refused step, for the log, and its trace. */
export interface RefusedStep {
  /** Whether the node goes on, by its protocol alone. */
  readonly goesOn: boolean;
  readonly violation: Violation;
  readonly step: number;
  /** The text of a file that `replay` opens; `undefined` where no judge kept the protocol's state. */
  readonly trace: () => string | undefined;
}

/** What a node takes part in. */
export interface TakenPart {
  readonly birth: number;
  readonly life: number;
}

/** How a node is to be run, and what it tells. */
export interface ServeOptions {
  readonly me: EndPoint;
  readonly check: CheckLevel;
  /** Another dgram module, where datagrams travel otherwise. */
  readonly dgram?: typeof dgram;
  /** Whether the protocol goes on in the host's place once a step of it was refused; else the node stops. */
  readonly understudy?: boolean;
  /** The folder in which the node keeps what it must remember; none for a node in memory. */
  readonly dataDir?: string | undefined;
  /** Whether the node lost its folder, and asks the others to let it in again. */
  readonly join?: boolean;
  /** The folder into which the node writes its journal, if it does. */
  readonly journal?: string | undefined;
  readonly onRefused: (refused: RefusedStep) => void;
  /**
   * Asked once the node's address is its own: that it took part before and has forgotten, and why it then cannot start,
   * in one sentence. It starts all the same where its system lets it in again.
   */
  readonly objection: () => string | undefined;
  /**
   * The node takes part, and the others count on it. Called once, before anything leaves that rests on it. Throwing
   * stops the node.
   */
  readonly onBirth: (taken: TakenPart) => void;
  /** The node has forgotten what it promised, and asks the others to let it in again; `onBirth` comes once they did. */
  readonly onReturning: () => void;
  /**
   * The node cannot take part: it has forgotten, or differs. Called once, and then nothing else is. `mayJoin`: whether
   * the others would let it in with `join`.
   */
  readonly onExcluded: (refusal: Refusal, mayJoin: boolean) => void;
  /** Most members, these, take part in another birth than the node does. Called once; the caller ends the node. */
  readonly onOtherBirth?: (members: readonly EndPoint[]) => void;
  /** The node was removed from the cluster, which can do without it now. Called once. */
  readonly onLeft?: () => void;
  /** The parameters that the nodes agree on while they run: at first, and whenever one has changed. */
  readonly onParameters?: (parameters: Readonly<Record<string, number>>) => void;
  /** Something changed in what the node waits for, or in who differs from it. */
  readonly onWaiting: (waiting: Waiting) => void;
  /** Somebody runs a build that this one does not understand (`TransportOptions.onOtherBuild`). */
  readonly onOtherBuild?: (source: EndPoint, version: number) => void;
  /** Where the node counts how long its work takes, if it does. */
  readonly times?: NodeTimes | undefined;
  /** A durable node could not write its state, and why. It goes on, and its records grow until it can. */
  readonly onStateNotWritten: (message: string) => void;
}

/** A first state that the protocol does not start in: the node must not start. */
export class InitViolation extends Error {
  override readonly name = 'InitViolation';
  readonly violation: Violation;

  constructor(violation: Violation) {
    super(violation.rule);
    this.violation = violation;
  }
}

/** What a node has besides its socket. */
interface NodeParts<T extends HostTypes> {
  readonly constants: T['constants'];
  readonly host: HostOf<T>;
  readonly judge: NodeJudge<T>;
  /** For audits. */
  readonly journal: JournalWriter<T['action']> | undefined;
  readonly durable: Durable<T> | undefined;
  readonly lock: FolderLock;
  /** Hands over who is told that the disk fails. */
  readonly onDiskFailure: (callback: (error: Error) => void) => void;
}

const partsOf = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  config: ClusterConfig,
  terms: readonly Term[],
  { me, check, dataDir, join = false, journal: journalDir, times, onStateNotWritten }: ServeOptions,
  constants: T['constants'],
  lock: FolderLock,
): Promise<E.Either<string, NodeParts<T>>> => {
  const host = definition.createHost(constants, me);
  const judges = await constantsOf(definition, config, 'judge');
  const judge = await NodeJudge.of(definition, config, me, host, check, judges);
  const init = judge.begin();
  if (E.isLeft(init)) throw new InitViolation(init.left);
  let fail: (error: Error) => void = () => undefined;
  const isNew = isNewAmong(config.nodes, me);
  const durable =
    dataDir === undefined
      ? E.right(undefined)
      : await openDurable({
          ...{ definition, config, me, constants: judges, keeper: judge, directory: dataDir, terms, joins: join },
          lock,
          syncTimes: times?.sync,
          onFailure: (error) => fail(error),
          onStateNotWritten,
        });
  if (E.isLeft(durable)) return durable;
  if (isNew && !join && durable.right?.kept.store.birth === null)
    return E.left('it is none of those with which the cluster began: start it with --join, and then add it');
  const cameBack = durable.right?.kept.cameBack === true;
  const journal =
    journalDir === undefined ? E.right(undefined) : openNodeJournal<T['action']>(config, me, journalDir, cameBack);
  if (E.isLeft(journal)) return journal;
  const onDiskFailure = (callback: typeof fail): void => {
    fail = callback;
  };
  return E.right({ constants, host, judge, journal: journal.right, durable: durable.right, lock, onDiskFailure });
};

/**
 * Whether a node that has forgotten takes part again: its system lets it in, the others are a majority without it, and
 * it is in memory, or its operator says so.
 */
const canReturn = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  { nodes }: Pick<ClusterConfig, 'nodes'>,
  { me, dataDir, join = false }: ServeOptions,
): boolean => {
  // Where members come and go the others may be a majority without it, however many the file names.
  const hasOthers = nodes.length > 2 || nodes.some(({ joined }) => joined === true);
  const isLetIn = isNewAmong(nodes, me) ? definition.returning !== undefined : letsForgottenIn(definition) && hasOthers;
  return isLetIn && (dataDir === undefined || join);
};

/** Whether the node at `me` came after the cluster had begun. */
const isNewAmong = (nodes: ClusterConfig['nodes'], me: EndPoint): boolean =>
  nodes.some(({ address, joined }) => address === me && joined === true);

const objectionToJoin = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  config: Pick<ClusterConfig, 'nodes'>,
  options: ServeOptions,
): string | undefined =>
  options.join === true && !canReturn(definition, config, options)
    ? '--join is for replicas of ironrsm, of which there must be three or more, and for nodes that the file calls "joined"'
    : undefined;

const askWhileWaitingMs = 1000;

/** One node. */
export class ServedHost<T extends HostTypes> {
  readonly constants: T['constants'];
  readonly host: HostOf<T>;
  readonly #definition: SystemDefinition<T>;
  readonly #options: ServeOptions;
  readonly #nodes: ClusterConfig['nodes'];
  readonly #judge: NodeJudge<T>;
  readonly #journal: JournalWriter<T['action']> | undefined;
  readonly #durable: Durable<T> | undefined;
  readonly #lock: FolderLock;
  readonly #transport: Transport<T['message']>;
  readonly #participation: Participation | Newcomer;
  readonly #peers: PeerWatch;
  #node: RunningNode<T['message'], T['action']> | undefined;
  #asking: NodeJS.Timeout | undefined;
  #violations = 0;
  /** Whether the protocol acts in the place of host code that was refused a step. */
  isUnderstudy = false;
  #halted = false;
  #hasLeft = false;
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
    parts: NodeParts<T> & { readonly transport: Transport<T['message']>; readonly forgotten: boolean },
  ) {
    this.#definition = definition;
    this.#options = options;
    this.constants = parts.constants;
    this.host = parts.host;
    this.#judge = parts.judge;
    this.#journal = parts.journal;
    this.#durable = parts.durable;
    this.#lock = parts.lock;
    this.#transport = parts.transport;
    const { nodes } = config;
    this.#nodes = nodes;
    const { life = drawNumber(), birth = null } = parts.durable?.kept.store ?? {};
    const isOther = (of: Birth): boolean => of.lives[nodes.findIndex((n) => n.address === options.me)] !== life;
    this.#peers = new PeerWatch(parts.transport, drawNumber(), birth?.id, options.onOtherBirth);
    this.#participation = participationOf({
      nodes,
      transport: this.#peers.transport,
      terms: parts.durable?.kept.store.terms ?? terms,
      ...{ life, birth },
      letsIn: letsForgottenIn(definition),
      returns: canReturn(definition, config, options) || (birth !== null && isOther(birth)),
      forgotten: parts.forgotten,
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
    const transport = await openTransport({
      bind: me,
      clusterName: wireName(config.cluster, definition.name),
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
    let served: ServedHost<T> | undefined;
    const lock = new FolderLock();
    try {
      const terms = termsOf(config, shape, definition.agreed(constants.right));
      const objection = options.objection() ?? objectionToJoin(definition, config, options);
      // Who joins a cluster that runs has something to remember, too.
      const forgotten = objection !== undefined || options.join === true;
      const made =
        objection !== undefined && !(letsForgottenIn(definition) && canReturn(definition, config, options))
          ? E.left(objection)
          : await partsOf(definition, config, terms, options, constants.right, lock);
      if (E.isLeft(made)) return made;
      const parts = { ...made.right, transport: transport.right, forgotten };
      served = new ServedHost(definition, config, terms, options, parts);
      return E.right(served);
    } finally {
      if (served === undefined) {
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
    if (this.#node === undefined) return undefined;
    const { host, state } = this.#definition.health ?? {};
    if (this.hostActs && host !== undefined) return host(this.host as T['host']);
    const known = this.#judge.state;
    return known === undefined ? undefined : state?.(known);
  }

  /** The other members, as far as they were asked. */
  get peers(): readonly Peer[] {
    return this.#peers.peers;
  }

  /** Asks the other members how they are. */
  askPeers(): void {
    const members = this.health?.members ?? this.#nodes.map(({ address }) => address);
    this.#peers.ask(members.filter((member) => member !== this.#options.me));
  }

  /** Whether something that was taken is not answered yet. */
  get owes(): boolean {
    return this.#durable?.kept.gate.holds === true || (this.health?.owed ?? 0) > 0;
  }

  /** Gives up, in its next step, what others would have to notice first: whether there is something. */
  handOver(): boolean {
    if (this.#node === undefined || !this.hostActs) return false;
    const gives = this.#definition.handOver?.(this.host as T['host']) === true;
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
    this.#transport.silence();
    this.#node?.halt();
    const last = this.#judge.compareAll();
    if (E.isLeft(last)) this.#violations++;
    else if (!ended) this.#durable?.kept.rest();
    if (!ended) this.#endJournals('the node was stopped');
    return last;
  }

  /** Frees the address and the folder. May be called again. */
  async close(): Promise<void> {
    this.#participation.stop();
    this.#node?.halt();
    clearInterval(this.#asking);
    await this.#transport.close();
    this.#lock.release();
  }

  #begin(birth: number): void {
    const { me } = this.#options;
    clearInterval(this.#asking);
    this.#returningTo = birth;
    // Who takes part in the life that it always had is in.
    if (!this.#participation.returns) this.#enter(birth);
    else this.#lookAtMembers();
    const durable = this.#durable;
    const { times } = this.#options;
    const judge = this.#judge.judge.bind(this.#judge);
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
          durable?.kept.keep(record);
          this.#journal?.append(record);
        },
        gate: durable?.kept.gate,
        time: durable?.time,
        journalStepsMax: traceStepsMax,
        journalBytesMax: traceBytesMax,
        onViolation: (violation) => {
          const goesOn = this.#node?.stopped === false;
          this.#refused(violation, this.#node?.steps ?? 0, this.#node?.journal.window() ?? [], goesOn);
        },
      },
      this.#transport,
    );
  }

  #return(life: number): void {
    const state = this.#judge.returnAs(life);
    this.#durable?.kept.beginIn(state);
    this.#journal?.returned(life);
    this.#options.onReturning();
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
    this.#participation.understudy = { ...told, sinceMs: Date.now() };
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

  #diskFailed({ message }: Error): void {
    this.#node?.halt();
    const rule = 'a step is on the disk before its packets leave';
    this.#refused({ code: 'JOURNAL_NOT_WRITTEN', rule, evidence: { message } }, this.#node?.steps ?? 0, []);
  }

  #refused(violation: Violation, step: number, steps: readonly StepRecord<T['action']>[], goesOn = false): void {
    this.#violations++;
    if (!goesOn) {
      this.#participation.stop();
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
