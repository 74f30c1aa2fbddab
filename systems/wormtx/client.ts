/** The typed client of WormTX (README.md, "Client"). */
import { randomInt } from 'node:crypto';
import {
  type ClusterConfig,
  clientSocketFor,
  E,
  type EndPoint,
  equalValues,
  isInt,
  isText,
  type Known,
  nodesWithRole,
  openClientSocket,
  type Transport,
} from '../../src/index.js';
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

/** Why a request failed. `known` says whether it took effect. */
export interface TxFailure {
  readonly tag: 'BadArgument' | 'Timeout' | 'Forgotten' | 'Closed';
  readonly known: Known;
  readonly message: string;
}

/** The result of a request, or why there is none. The promise never rejects. */
export type TxReply<A> = Promise<E.Either<TxFailure, A>>;

/** The options of `TxClient.open`. */
export interface TxClientOptions {
  /** For each round trip to the cluster. By default 5,000; may be `Infinity`. */
  readonly timeoutMs?: number;
}

const retryMs = 200;

const failed = (tag: TxFailure['tag'], known: Known, message: string) => E.left({ tag, known, message });

/** A client of a WormTX cluster. Requests may overlap. */
export class TxClient {
  readonly #transport: Transport<Message>;
  readonly #stores: readonly string[];
  readonly #managers: readonly EndPoint[];
  /** Whether a transaction goes to all managers at once, as in variant F. */
  readonly #tellsAll: boolean;
  readonly #timeoutMs: number;
  /** Each gets every reply, or `undefined` when the client closes. */
  readonly #waiting = new Set<(reply: Message | undefined) => void>();
  #nonce = randomInt(2 ** 47);
  #isClosed = false;

  private constructor(transport: Transport<Message>, config: ClusterConfig, timeoutMs: number) {
    this.#transport = transport;
    this.#managers = nodesWithRole(config, 'manager');
    this.#stores = config.nodes.filter(({ address }) => this.#managers.includes(address)).map(({ id }) => id);
    this.#tellsAll = config.parameters.variant === variants.indexOf('F');
    this.#timeoutMs = timeoutMs;
    transport.onMessages(() => {
      for (let datum = transport.inbox.shift(); datum !== undefined; datum = transport.inbox.shift())
        if (this.#managers.includes(datum.packet.source)) for (const take of this.#waiting) take(datum.packet.message);
    });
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
    const nonce = this.#nonce++;
    const first = this.#managers.slice(0, 1);
    const begun = await this.#ask({ tag: 'begin', nonce }, first, first, (m) =>
      m.tag === 'begun' && m.nonce === nonce ? m.tx : undefined,
    );
    if (E.isLeft(begun)) return begun;
    const tx = begun.right;
    const outcome = await this.#ask(
      { tag: 'commit', tx, changes },
      this.#tellsAll ? this.#managers : first,
      this.#managers,
      (m) => (m.tag === 'outcome' && m.tx === tx && equalValues(m.changes, changes) ? m.is : undefined),
    );
    if (E.isLeft(outcome)) return E.left({ ...outcome.left, known: 'unknown' });
    if (outcome.right !== 'forgotten') return E.right(outcome.right);
    return failed(
      'Forgotten',
      'unknown',
      `the managers no longer remember transaction ${tx}; raise the parameter retained`,
    );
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
    const [nonce, targets] = [this.#nonce++, this.#managers.filter((_, i) => this.#stores[i] === store)];
    return this.#ask({ tag: 'query', nonce, account }, targets, targets, (m) =>
      m.tag === 'balance' && m.nonce === nonce ? m.amount : undefined,
    );
  }

  /** Fails the open requests and closes the socket. May be called again. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const take of this.#waiting) take(undefined);
    await this.#transport.close();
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

  #ask<A>(
    request: Message,
    first: readonly EndPoint[],
    later: readonly EndPoint[],
    answerIn: (reply: Message) => A | undefined,
  ): TxReply<A> {
    const closed = failed('Closed', 'not executed', 'the client was closed');
    if (this.#isClosed) return Promise.resolve(closed);
    const bytes = txCodec.encode(request);
    const sendTo = (targets: readonly EndPoint[]): void => {
      for (const target of targets) this.#transport.send(target, bytes);
      this.#transport.flush();
    };
    return new Promise((resolve) => {
      const timedOut = failed(
        'Timeout',
        'not executed',
        `no reply within ${this.#timeoutMs} ms; check that all managers and a majority of the servers are running`,
      );
      const retries = setInterval(() => sendTo(later), retryMs);
      const timer = this.#timeoutMs < 2 ** 31 ? setTimeout(() => end(timedOut), this.#timeoutMs) : undefined;
      const take = (reply: Message | undefined): void => {
        const answer = reply && answerIn(reply);
        if (reply === undefined || answer !== undefined) end(answer === undefined ? closed : E.right(answer));
      };
      const end = (result: E.Either<TxFailure, A>): void => {
        clearInterval(retries);
        clearTimeout(timer);
        this.#waiting.delete(take);
        resolve(result);
      };
      this.#waiting.add(take);
      sendTo(first);
    });
  }
}
