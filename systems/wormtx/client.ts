/** The typed client of WormTX (README.md, "Client"). */

import { randomInt } from 'node:crypto';
import { SessionPort, TimedClient } from '../../src/client/index.js';
import {
  type ClusterConfig,
  clientSocketFor,
  E,
  isInt,
  isText,
  type Known,
  nodesWithRole,
  openClientSocket,
  type Transport,
} from '../../src/index.js';
import { TxCore, type TxFailure, type TxOutcome, type TxRequest } from './client-core.js';
import { accountLengthMax, amountMax, changesMax, type Message, txCodec, variants } from './shared.js';

/** An account. `store` is the ID of a node with the role `manager`. */
export interface Account {
  readonly store: string;
  readonly account: string;
}

/** An amount to add to an account; negative to take it out. */
export interface AccountChange extends Account {
  readonly amount: number;
}

/** The result of a request, or why there is none. The promise never rejects. */
export type TxReply<A> = Promise<E.Either<TxFailure, A>>;

/** The options of `TxClient.open`. */
export interface TxClientOptions {
  /** For each round trip to the cluster. By default 5,000; may be `Infinity`. */
  readonly timeoutMs?: number;
}

const retryMs = 200;

const timeoutAdvice = 'check that all managers and a majority of the servers are running';

const failed = (tag: TxFailure['tag'], known: Known, message: string) => E.left({ tag, known, message });

/** A client of a WormTX cluster. Requests may overlap. */
export class TxClient {
  readonly #timed: TimedClient<TxRequest, TxOutcome>;
  readonly #stores: readonly string[];
  readonly #timeoutMs: number;

  private constructor(transport: Transport<Message>, config: ClusterConfig, timeoutMs: number) {
    const managers = nodesWithRole(config, 'manager');
    const tellsAll = config.parameters.variant === variants.indexOf('F');
    const settings = { managers, tellsAll, nonceBase: randomInt(2 ** 47), retryMs };
    this.#timed = new TimedClient(
      new SessionPort<Message, TxRequest, TxOutcome, TxCore>(
        transport,
        txCodec,
        (effects) => new TxCore(effects, settings),
      ),
    );
    this.#stores = config.nodes.filter(({ address }) => managers.includes(address)).map(({ id }) => id);
    this.#timeoutMs = timeoutMs;
  }

  /** Opens a client on a new UDP port. `Left`: why it cannot be opened, in one sentence. */
  static async open(
    config: ClusterConfig,
    { timeoutMs = 5000 }: TxClientOptions = {},
  ): Promise<E.Either<string, TxClient>> {
    if (config.system !== 'wormtx')
      return E.left(`the configuration is for ${config.system}, but this client is for wormtx`);
    if (!(timeoutMs > 0)) return E.left(`timeoutMs must be above 0, but is ${timeoutMs}`);
    const opened = await openClientSocket('wormtx', txCodec, clientSocketFor(config));
    return E.isLeft(opened) ? opened : E.right(new TxClient(opened.right, config, timeoutMs));
  }

  /**
   * Applies all changes or none, and says which. A transaction aborts if an account would fall below 0, if another
   * transaction holds one of its accounts, or if a manager does not vote in time.
   */
  async transact(given: readonly AccountChange[]): TxReply<'committed' | 'aborted'> {
    const problem =
      given.length > changesMax
        ? `a transaction has at most ${changesMax} changes, but this one has ${given.length}`
        : given.map((change) => this.#problemOf(change)).find(Boolean);
    if (problem !== undefined) return failed('BadArgument', 'not executed', problem);
    const changes = given.map(({ store, account, amount }) => ({
      store: this.#stores.indexOf(store),
      account,
      amount: amount + 0,
    }));
    return this.#ask({ op: 'transact', changes });
  }

  /** Moves `amount`, which must be above 0, from one account to another. */
  async transfer(from: Account, to: Account, amount: number): TxReply<'committed' | 'aborted'> {
    if (!(amount > 0))
      return failed('BadArgument', 'not executed', `the amount of a transfer must be above 0, but is ${amount}`);
    return this.transact([
      { ...from, amount: -amount },
      { ...to, amount },
    ]);
  }

  /** The balance of an account; 0 for one that was never used. It waits while a transaction holds the account. */
  async balance({ store, account }: Account): TxReply<number> {
    const problem = this.#problemOf({ store, account, amount: 0 });
    if (problem !== undefined) return failed('BadArgument', 'not executed', problem);
    return this.#ask({ op: 'balance', store: this.#stores.indexOf(store), account });
  }

  /** Fails the open requests and closes the socket. May be called again. */
  async close(): Promise<void> {
    await this.#timed.close();
  }

  #problemOf({ store, account, amount }: AccountChange): string | undefined {
    if (!this.#stores.includes(store))
      return `there is no store "${store}"; the managers are ${this.#stores.join(', ')}`;
    if (!isText(account, accountLengthMax))
      return `an account's name must be a text of at most ${accountLengthMax} characters`;
    return isInt(amount + 0, -amountMax, amountMax)
      ? undefined
      : `an amount must be a whole number from -${amountMax} to ${amountMax}, but is ${amount}`;
  }

  /** `A` is the result that the core gives to this kind of request. */
  async #ask<A>(request: TxRequest): TxReply<A> {
    if (this.#timed.closed) return failed('Closed', 'not executed', 'the client was closed');
    const outcome = await new Promise<TxOutcome>((settle) => this.#timed.ask(request, this.#timeoutMs, settle));
    if (E.isRight(outcome)) return E.right(outcome.right as A);
    const { tag, known, message } = outcome.left;
    return failed(tag, known, tag === 'Timeout' ? `${message}; ${timeoutAdvice}` : message);
  }
}
