/** The host code that every engine shares: its roles, and the messages that need no consensus. */

import type { ActionRecord } from '../../host/action-record.js';
import type { Budget } from '../../key-value/budget.js';
import { quotaVersion } from '../../key-value/quota.js';
import { stepWorkBytesMax } from '../../platform/work.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { verdictVersion } from '../../spec/result-history.js';
import { versionSource } from '../../spec/version-source.js';
import type { AnyApplication, Applied } from '../shared/application.js';
import { budgetAfter, chargeOfRead } from '../shared/budgets.js';
import type { Configuration, ServiceParameters } from '../shared/configuration.js';
import {
  type AdmittedMessage,
  joined,
  type Message,
  managedVersion,
  parted,
  partHeaderBytes,
  type Request,
  type ServiceMessage,
  type TransferMessage,
  wireMax,
} from '../shared/messages.js';
import { explicitJoinVersion, streamingVersion } from '../shared/streaming.js';
import { isVerdictInput } from '../shared/verdicts.js';
import type { ServiceAction } from './action.js';
import { ApplicationFailure } from './application-failure.js';
import { Cluster } from './cluster.js';
import type { StateDigest } from './comparison.js';
import { Executor } from './executor.js';
import { Members } from './members.js';
import { StepScope } from './step-scope.js';
import { Transfer } from './transfer.js';

/** A queued read. */
export interface WaitingRead {
  readonly client: EndPoint;
  readonly reader: number;
  readonly number: number;
  readonly value: Uint8Array;
  /** The first round of leadership confirmation that begins after the read arrived. Later rounds count too. */
  readonly round: number;
  /** How many operations must be executed before it is answered. */
  readonly opn: number;
}

/** The parts of an engine's host that the library's abstraction function and gateway read. */
export interface ServiceRoles {
  readonly members: Members;
  readonly executor: Executor;
  readonly transfer: Transfer;
}

/** The library's half of a replica. `M` are the engine's messages, `P` its parameters, and `A` its action records. */
export class ServiceHost<M, P extends ServiceParameters = ServiceParameters, A = ActionRecord> implements ServiceRoles {
  readonly cluster: Cluster<P>;
  readonly scope: StepScope<M | ServiceMessage, A | ServiceAction>;
  readonly members: Members;
  readonly executor: Executor;
  readonly transfer: Transfer;
  readonly #application: AnyApplication;

  constructor(configuration: Configuration<P>, me: EndPoint) {
    const { app } = configuration;
    this.#application = app;
    this.cluster = new Cluster(configuration, me);
    this.scope = new StepScope(this.cluster);
    this.members = new Members(this.cluster, configuration);
    this.executor = new Executor(app, this.cluster, this.scope, this.members);
    this.transfer = new Transfer(app, this.cluster, this.scope, this.executor);
  }

  /** Answers `message` at once, ignores it, or returns the request that the engine must order. */
  admit(source: EndPoint, message: AdmittedMessage): Request | undefined {
    switch (message.tag) {
      case 'request': {
        if (!this.executor.onRequest(source, message)) return undefined;
        const { session, seqno, floor, until, value } = message;
        return { tag: 'execute', client: source, session, seqno, floor, until, value };
      }
      case 'open':
        return this.#onOpen(source, message);
      case 'close':
        return this.#onClose(source, message);
      // Not simulated: Raft promotes a server without a join request; IronRSM needs one.
      case 'join':
        return (message.isBehind ?? this.members.version >= explicitJoinVersion)
          ? undefined
          : this.members.requestOf(source, message);
      case 'change':
        return this.members.orderOf(source, message);
      case 'upgrade':
        if (isVerdictInput(message)) {
          if (source === versionSource) this.executor.inform(message);
          return undefined;
        }
        if (message.verdict !== undefined) {
          const isActive = this.members.version >= Math.max(verdictVersion, message.version);
          return isActive && source === versionSource ? message : undefined;
        }
        if (message.quotaBytes !== undefined || message.command !== undefined) {
          const since = message.command === undefined ? quotaVersion : managedVersion;
          const isActive = this.members.version >= since && message.version <= this.members.version;
          // Not simulated: runs offer a setting only through the node itself, once its version is active.
          return isActive && source === versionSource ? message : undefined;
        }
        return source === versionSource && this.executor.owes(message) ? { ...message } : undefined;
    }
  }

  // Not simulated: Raft does not call this; other engines do.
  /** Consumes a message of state transfer from a known replica. Returns whether it installed a state. */
  onTransfer(source: EndPoint, message: TransferMessage, scale = 1): boolean {
    switch (message.tag) {
      case 'catchUpRequest':
        this.transfer.onCatchUpRequest(source, message, scale);
        return false;
      case 'catchUpSupply':
        this.transfer.onCatchUpSupply(source, message);
        return false;
      case 'stateRequest':
        this.transfer.onStateRequest(source, message, scale);
        return false;
      case 'statePiece': {
        const state = scale === 0 ? undefined : this.transfer.onStatePiece(source, message);
        if (state !== undefined) this.executor.install(state);
        return state !== undefined;
      }
    }
  }

  /** Answers a `statusRequest`. */
  sendStatus(
    asker: EndPoint,
    nonce: number,
    { view, leading, truncationPoint }: Pick<Message<'status'>, 'view' | 'leading' | 'truncationPoint'>,
  ): void {
    const { members, awaited, limits } = this.members.current;
    this.scope.send(asker, {
      tag: 'status',
      nonce,
      view,
      leading,
      opsComplete: this.executor.opsComplete,
      truncationPoint,
      sessions: this.executor.sessions.live.size,
      belongs: this.members.includeMe,
      members: members.map(({ address, key }) => ({ address, key })),
      awaited,
      limits,
    });
  }

  /**
   * Whether further reads must wait for the next step. This bounds memory use, because a step keeps several copies of
   * everything that it sends.
   */
  get hasAnsweredEnough(): boolean {
    return this.scope.answeredBytes >= stepWorkBytesMax;
  }

  /**
   * Answers a read from the executed state, and returns its cost in bytes. `isSettled` means that no crash of this
   * node can undo that state. Throws `ApplicationFailure`.
   */
  answerRead({ client, reader, number, value: asked }: Omit<WaitingRead, 'round' | 'opn'>, isSettled = false): number {
    const budget = budgetAfter(0, this.members.version);
    const value = this.#read(client, asked, budget);
    const workBytes = Math.max(budget.spentBytes, value?.length ?? 0);
    // A null answer sends the client to the log, where the read is counted when it executes.
    if (value !== null) this.executor.readsAnswered++;
    this.scope.answeredBytes += workBytes;
    const answer = { tag: 'answer', reader, number, value } as const;
    if (isSettled && this.scope.durability !== undefined && client !== this.cluster.me)
      this.scope.answer(client, answer, true);
    else this.scope.send(client, answer);
    return chargeOfRead(budget, value, this.members.version);
  }

  // Not simulated: only IronRSM calls this.
  /** Asks every known replica to make this incarnation a voting member, unless it `isBehind`. */
  askToJoin(isBehind = false): void {
    const { current, life, outsiders } = this.members;
    const join = { tag: 'join', configuration: current.configuration, life } as const;
    const { version } = this.members;
    const hasField = version >= explicitJoinVersion || (isBehind && version >= streamingVersion);
    const message = hasField ? { ...join, isBehind } : join;
    this.scope.sendToOthers(message);
    for (const outsider of outsiders) if (outsider !== this.cluster.me) this.scope.send(outsider, message);
  }

  /** Action: sends the other members the next digest of this replica's state, if there is one. */
  tellDigest(): boolean {
    const { untold } = this.executor.comparison;
    if (untold.length === 0) return false;
    const witness = untold.shift() as StateDigest;
    this.scope.record({ action: 'tellDigest', witness });
    for (const other of this.cluster.others) this.scope.send(other, { tag: 'stateDigest', ...witness });
    return true;
  }

  #onOpen(client: EndPoint, { token, ordered, opener }: Message<'open'>): Request | undefined {
    const session = this.executor.sessions.tokens.get(token);
    if (session === undefined) return { tag: 'open', client, token, ordered, opener };
    this.executor.tellSession(client, token, session);
    return undefined;
  }

  #onClose(client: EndPoint, { session, token }: Message<'close'>): Request | undefined {
    return this.executor.sessions.live.get(session)?.token !== token ? undefined : { tag: 'close', client, session };
  }

  // Returns null if the read needs the log: it changes the state, depends on the time, or exceeds a limit.
  #read(client: EndPoint, value: Uint8Array, budget: Budget): Uint8Array | null {
    const { app } = this.executor;
    const operations = parted(value);
    const replies: Uint8Array[] = [];
    let bytes = 0;
    for (let i = 0; i < operations.length; i++) {
      const read = this.#applied(client, operations[i] as Uint8Array, budget);
      bytes += read.reply.length + partHeaderBytes;
      if (read.state !== app || bytes > wireMax.valueBytes || budget.isExceeded) return null;
      // If the application takes the time, only replies marked `timeless` may bypass the log.
      // Not simulated: the key-value application marks all its replies, and the counter has no reads.
      if (read.timeless === false || (read.timeless === undefined && this.#application.takesTime === true)) return null;
      replies.push(read.reply);
    }
    return joined(replies);
  }

  #applied(client: EndPoint, operation: Uint8Array, budget: Budget): Applied<unknown> {
    const { app, applicationTime: time } = this.executor;
    try {
      return this.#application.apply(app, operation, time, budget);
    } catch (cause) {
      throw new ApplicationFailure(this.#application.name, { client }, cause);
    }
  }
}
