/** A WormSpace node as a machine runs it: a library, and on a server also an acceptor and a link of the chain. */
import { type ActionRecord, bootSource, type EndPoint, type Host, libraryCaller } from '../../../src/host/index.js';
import type { Configuration } from '../shared/configuration.js';
import type { Message, WormMessage } from '../shared/messages.js';
import { Acceptor } from './acceptor.js';
import { Context, type Io } from './context.js';
import { RegisterLibrary } from './library.js';
import { ChainLink } from './link.js';
import { Proposer } from './proposer.js';
import { Reconfigurer } from './reconfigurer.js';
import { RegisterStore } from './store.js';

/** The most packets that one step takes. */
const receiveMax = 256;

/**
 * While bulk data is on its way to a server, retries wait for at most this long. Other calls may have lost a packet.
 */
const postponedMsMax = 1000;

const actionIf = (isTaken: boolean, action: string): string => (isTaken ? action : 'ignore');

export class WormHost implements Host<WormMessage, ActionRecord> {
  readonly me: EndPoint;
  readonly configuration: Configuration;
  readonly store: RegisterStore;
  readonly library: RegisterLibrary;
  readonly link: ChainLink;
  readonly #context: Context;
  readonly #acceptor: Acceptor;
  readonly #proposer: Proposer;
  readonly #reconfigurer: Reconfigurer;
  #postponedUntilMs = 0;

  constructor(configuration: Configuration, me: EndPoint) {
    const context = new Context(configuration, me);
    this.me = me;
    this.configuration = configuration;
    this.store = new RegisterStore(context);
    this.library = new RegisterLibrary(context);
    this.link = new ChainLink(context, this.store);
    this.#context = context;
    this.#acceptor = new Acceptor(context, this.store);
    this.#proposer = new Proposer(context, this.library.operations);
    this.#reconfigurer = new Reconfigurer(context, this.link, this.store, this.library);
  }

  next(io: Io): void {
    const context = this.#context;
    const packets = io.receiveAll(receiveMax);
    context.io = io;
    context.nowMs = io.clock();
    for (let index = 0; index < packets.length; index++) {
      const { source, message } = packets[index] as (typeof packets)[number];
      this.#record({ action: this.#handle(source, message), index });
    }
    if (context.nowMs >= this.#retryAtMs && context.servers.some((server) => io.links?.isSendingTo(server)))
      this.#postponedUntilMs = context.nowMs + context.parameters.registerResendMs;
    if (context.nowMs >= this.#retryAtMs) {
      this.library.retry();
      this.#record({ action: 'retry' });
    }
    if (context.usesChain && context.index >= 0) this.#maintainChain();
  }

  wakeAtMs(): number {
    return Math.min(this.#retryAtMs, this.#reconfigurer.dueMs);
  }

  /** This node's job, as `ironkeel status` shows it. */
  get role(): Message<'status'>['role'] {
    const { index, usesChain } = this.#context;
    if (index < 0) return 'library';
    if (!usesChain) return 'acceptor';
    const { position, isCopying, state } = this.link;
    if (position === -1) return 'removed';
    if (isCopying) return 'copying';
    if (state.sealedMs !== null) return 'sealed';
    if (position === 0) return 'head';
    return position + 1 < state.chain.members.length ? 'middle' : 'tail';
  }

  get #retryAtMs(): number {
    const dueMs = (this.library.retryAtMs ?? Infinity) + this.#reconfigurer.retryDelayMs;
    return Math.max(dueMs, Math.min(this.#postponedUntilMs, dueMs + postponedMsMax));
  }

  #maintainChain(): void {
    const reconfigurer = this.#reconfigurer;
    if (this.#context.nowMs >= reconfigurer.dueMs) {
      reconfigurer.heartbeat();
      this.#record({ action: 'heartbeat' });
    }
    if (reconfigurer.reconfigure()) this.#record({ action: 'reconfigure', witness: true });
    const members = reconfigurer.propose();
    if (members !== undefined) this.#record({ action: 'propose', witness: members });
  }

  /** Records an action, and then consumes the messages that it sent to this node. */
  #record(action: ActionRecord): void {
    const { io, local } = this.#context;
    io.record(action);
    for (let message = local.shift(); message !== undefined; message = local.shift()) {
      const index = io.deliverToSelf(message);
      io.record({ action: this.#handle(this.me, message), index, toSelf: true });
    }
  }

  #handle(source: EndPoint, message: WormMessage): string {
    switch (message.tag) {
      case 'registerCall':
        if (source !== this.me && source !== libraryCaller) return 'ignore';
        this.library.start(source, message);
        return 'start';
      case 'accept':
      case 'prepare':
      case 'prepareSegment':
      case 'query':
      case 'drop':
        return actionIf(this.#acceptor.handle(source, message), 'acceptor');
      case 'request':
        return actionIf(this.link.order(source, message), 'order');
      case 'statusRequest':
        this.#sendStatus(source, message.nonce);
        return 'status';
      case 'boot':
        if (source !== bootSource) return 'ignore';
        this.library.boot(message.seed);
        this.#reconfigurer.boot();
        return 'boot';
      default: {
        const from = this.#context.servers.indexOf(source);
        return from < 0 ? 'ignore' : this.#handleServer(from, message);
      }
    }
  }

  #handleServer(from: number, message: WormMessage): string {
    const isChainServer = this.#context.usesChain && this.#context.index >= 0;
    switch (message.tag) {
      case 'accepted':
      case 'report':
      case 'promise':
      case 'promiseSegment':
      case 'gone':
      case 'nack':
        return this.#proposer.handle(from, message);
      case 'reply':
        return actionIf(this.library.chainReplied(message), 'chainReplied');
      case 'pass':
        return actionIf(this.link.forward(from, message), 'forward');
      case 'fetch':
        return actionIf(this.link.supply(from, message), 'supply');
      case 'page':
        return actionIf(this.link.copy(from, message), 'copy');
      case 'heartbeat':
        if (isChainServer) this.#reconfigurer.observe(from, message);
        return actionIf(isChainServer, 'observe');
      case 'seal':
        return actionIf(isChainServer && this.#reconfigurer.seal(from, message), 'seal');
      case 'sealed':
        return actionIf(this.#reconfigurer.countSeal(from, message), 'countSeal');
      default:
        return 'ignore';
    }
  }

  #sendStatus(target: EndPoint, nonce: number): void {
    const { segments, cells } = this.store;
    const { epoch } = this.link.state.chain;
    this.#context.send(target, {
      tag: 'status',
      nonce,
      role: this.role,
      epoch,
      segments: segments.size,
      registers: cells.size,
    });
  }
}
