/** One connection as a Sentinel's client: the master that it was told, and its subscriptions to events. */
import { Budget } from '../../key-value/budget.js';
import { eventLoop } from '../../network/event-loop.js';
import type { GatewayAddress } from '../../network/ports/address.js';
import { isMatch } from '../glob.js';
import { bulk, type Reply } from '../resp-reply.js';
import type { MasterElection } from './election.js';

/** A subscription is to a channel or to a pattern. */
export type SubscriptionKind = 'channels' | 'patterns';

/**
 * ioredis closes for good if `+switch-master` arrives while it asks for the master, which it does repeatedly
 * after a crash. Clients that ask on other connections therefore get time to reconnect by themselves.
 */
export const reconnectMs = 2000;

const push = (...words: readonly string[]): Reply => ({ tag: 'array', items: words.map(bulk), isPush: true });

/** Create it when a connection first uses Sentinel, and `close` it with the connection. */
export class SentinelSession {
  readonly channels = new Set<string>();
  readonly patterns = new Set<string>();
  readonly #election: MasterElection;
  readonly #local: GatewayAddress;
  readonly #names: () => readonly string[];
  readonly #send: (message: Reply) => void;
  /** The master that the client is assumed to use, and the election's `losses` at that time. */
  #told: GatewayAddress | undefined;
  #losses = 0;
  /** A client that asks and then subscribes on one connection, as Jedis does, never asks again. */
  #hasAsked = false;
  #stopListening: (() => void) | undefined;

  /** `names` are the master names of the cluster. `send` writes a message after the replies that are in flight. */
  constructor(
    election: MasterElection,
    local: GatewayAddress,
    names: () => readonly string[],
    send: (message: Reply) => void,
  ) {
    this.#election = election;
    this.#local = local;
    this.#names = names;
    this.#send = send;
  }

  /** The number of subscriptions. */
  get count(): number {
    return this.channels.size + this.patterns.size;
  }

  /** Passes the master to `reply`, or `undefined` if this gateway cannot serve. It waits only just after the start. */
  ask(reply: (master: GatewayAddress | undefined) => Reply): Reply | Promise<Reply> {
    const { settling } = this.#election;
    if (settling !== undefined) return settling.then(() => this.ask(reply));
    this.#hasAsked = true;
    this.#told = this.#election.masterFor(this.#local);
    this.#losses = this.#election.losses;
    return reply(this.#told);
  }

  subscribe(kind: SubscriptionKind, name: string): void {
    this[kind].add(name);
    if (!this.#hasAsked && this.#election.settling === undefined) this.#told ??= this.#election.masterFor(this.#local);
    this.#stopListening ??= this.#election.listen(() => this.#publishChange());
  }

  unsubscribe(kind: SubscriptionKind, name: string): void {
    this[kind].delete(name);
    if (this.count === 0) this.close();
  }

  /** Ends all subscriptions. */
  close(): void {
    this.channels.clear();
    this.patterns.clear();
    this.#stopListening?.();
    this.#stopListening = undefined;
  }

  #publishChange(): void {
    const master = this.#election.masterFor(this.#local);
    if (master === undefined) return;
    const old = this.#told ?? master;
    const hasMoved = old.host !== master.host || old.port !== master.port;
    // On another network, each gateway names itself, so the client may have chosen any gateway that was lost.
    const mayBeLost = this.#losses !== this.#election.losses && !this.#election.isShared(this.#local);
    const needsMaster = this.#hasAsked && (this.#told === undefined || mayBeLost);
    this.#told = master;
    this.#losses = this.#election.losses;
    if (!hasMoved && !needsMaster) return;
    for (const name of this.#names()) {
      if (hasMoved) this.#publish('+sdown', `master ${name} ${old.host} ${old.port}`);
      const announce = (): void =>
        this.#publish('+switch-master', `${name} ${old.host} ${old.port} ${master.host} ${master.port}`);
      if (this.#hasAsked) announce();
      else eventLoop.setTimeout(announce, reconnectMs);
    }
  }

  #publish(channel: string, text: string): void {
    if (this.channels.has(channel)) this.#send(push('message', channel, text));
    const budget = new Budget();
    for (const pattern of this.patterns)
      if (isMatch(pattern, channel, budget)) this.#send(push('pmessage', pattern, channel, text));
  }
}
