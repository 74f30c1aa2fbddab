/**
 * The client of IronKV: finds the owner of each key, asks again until an answer comes, and fails with a typed error
 * that says what is known.
 */
import {
  type BadArgument,
  badArgument,
  closedError,
  keyTooLong,
  timeoutProblem,
  valueTooLarge,
} from '../../../src/client/failure.js';
import type { SessionChoices } from '../../../src/client/session-port.js';
import { TimedClient } from '../../../src/client/timed-client.js';
import { isOutOfMemory, outOfMemoryError } from '../../../src/key-value/quota.js';
import {
  asBytes,
  type BytesOrText,
  notBytesOrText,
  type WithText,
  withBytes,
} from '../../../src/key-value/text-arguments.js';
import { E } from '../../../src/spec/prelude.js';
import {
  type Command,
  type Expected,
  type KeyWrite,
  longestIn,
  type Outcome,
  type When,
  wireMax,
} from '../shared/commands.js';
import { defaultParameters } from '../shared/configuration.js';
import type { WithGroups } from './groups.js';
import { type ClientError, type CommandFailure, commandFailure, type Settlement } from './outcome.js';
import { type ClientOptions, ClientPort } from './port.js';
import { fitsMessages, problemOf } from './requests.js';

export type { BadArgument, Known } from '../../../src/client/failure.js';
export {
  Administrator,
  type AdministratorOptions,
  type ShardDone,
  type ShardError,
  type ShardOrder as RangeOrder,
} from './administrator.js';
export { ClientCore } from './core.js';
export {
  type ContestedRange,
  type Coverage,
  coverageOf,
  type KeyRange,
  type MoveUnderWay,
  movesUnderWay,
  silentHosts,
} from './coverage.js';
export type { WithGroups } from './groups.js';
export { HostTimes } from './host-times.js';
export type { ClientCoreOptions, ClientEffects } from './options.js';
export type { ClientError, CommandFailure, Settlement } from './outcome.js';
export { type ClientOptions, ClientPort, renewMsDefault } from './port.js';
export { RangeCache } from './range-cache.js';
export {
  averagedRanges,
  middleCut,
  ownedRanges,
  type PlanOptions,
  type Proposal,
  planDefaults,
  planMoves,
  type RangeLoad,
} from './rebalance.js';
export { askStatus, type HostAnswer, type HostStatus } from './status.js';

/** How long a request may take where the caller does not say. */
export const requestTimeoutMsDefault = 5000;

/** What goes with a request. */
export interface RequestOptions {
  /** How long to ask before the request ends as `Timeout`. */
  readonly timeoutMs?: number;
}

/** How a request of a `KvStoreClient` ends without a value. */
export type RequestError = ClientError | CommandFailure | BadArgument;

type Answer<A> = Promise<E.Either<RequestError, A>>;

/**
 * One client with a session of its own, which is opened with the first request. Many requests may be outstanding; they
 * are executed in the order in which they were made only if the client was opened as `ordered`. Keys and values must
 * not change until a request ends; what is returned is the caller's own. A string stands for its UTF-8 bytes.
 */
export class KvStoreClient {
  readonly #client: TimedClient<Command, Settlement>;
  readonly #port: ClientPort;
  readonly #keyBytesMax: number;
  readonly #valueBytesMax: number;

  /** Takes over `port`. */
  constructor(port: ClientPort, limits: Pick<ClientOptions, 'keyBytesMax' | 'valueBytesMax'> = {}) {
    this.#port = port;
    this.#client = new TimedClient(port);
    this.#keyBytesMax = Math.min(limits.keyBytesMax ?? defaultParameters.keyBytesMax, wireMax.keyBytes);
    this.#valueBytesMax = Math.min(limits.valueBytesMax ?? defaultParameters.valueBytesMax, wireMax.valueBytes);
  }

  /** Opens a client on a socket of its own. `Left` says in one sentence why that is not possible. */
  static async open(options: ClientOptions | WithGroups<ClientOptions>): Promise<E.Either<string, KvStoreClient>> {
    const port = await ClientPort.open(options);
    return E.isLeft(port) ? port : E.right(new KvStoreClient(port.right, options));
  }

  /**
   * One more client, with a session of its own on this one's socket: what they ask in one turn travels together. It has
   * this one's options but for `choices`. Each is closed by itself, and the last closes the socket; then this throws.
   */
  another(choices?: SessionChoices): KvStoreClient {
    const limits = { keyBytesMax: this.#keyBytesMax, valueBytesMax: this.#valueBytesMax };
    return new KvStoreClient(this.#port.another(choices), limits);
  }

  /** The value; null where the key is absent. */
  get(key: BytesOrText, options?: RequestOptions): Answer<Uint8Array | null> {
    // A copy: whoever keeps a value should not keep the datagram that it came in.
    const own = (o: Outcome) => (o.tag === 'value' ? (o.value === null ? null : new Uint8Array(o.value)) : undefined);
    return this.#ask({ tag: 'get', key }, options, own);
  }

  /** The length of the value in bytes; null where the key is absent. */
  length(key: BytesOrText, options?: RequestOptions): Answer<number | null> {
    return this.#ask({ tag: 'length', key }, options, (o) => (o.tag === 'length' ? o.length : undefined));
  }

  /** Writes `value`, always or only where the key is absent or present; whether that took place. */
  set(key: BytesOrText, value: BytesOrText, options?: RequestOptions & { readonly when?: When }): Answer<boolean> {
    return this.#ask({ tag: 'set', key, value, when: options?.when ?? 'always' }, options, doneOf);
  }

  /** Whether there was a value to delete. */
  delete(key: BytesOrText, options?: RequestOptions): Answer<boolean> {
    return this.#ask({ tag: 'delete', key }, options, doneOf);
  }

  /** Writes `value` if the key holds `old` (null: if it is absent); whether that took place. */
  compareAndSet(
    key: BytesOrText,
    old: BytesOrText | null,
    value: BytesOrText,
    options?: RequestOptions,
  ): Answer<boolean> {
    return this.#ask({ tag: 'compareAndSet', key, old, value }, options, doneOf);
  }

  /** Adds `by`, a safe integer, to the decimal integer at the key, 0 where it is absent; the sum. */
  increment(key: BytesOrText, by = 1, options?: RequestOptions): Answer<number> {
    // A sum may come out as -0, which messages do not know.
    return this.#ask({ tag: 'increment', key, by: by + 0 }, options, numberOf);
  }

  /** Appends to the value, empty where the key is absent; the new length in bytes. */
  append(key: BytesOrText, value: BytesOrText, options?: RequestOptions): Answer<number> {
    return this.#ask({ tag: 'append', key, value }, options, numberOf);
  }

  /**
   * Makes all `writes` at one moment if the keys hold what is `expected` of them (null: they are absent), and otherwise
   * none; whether that was so. Fails with `KEYS_APART` where the keys do not live on one host.
   */
  all(
    writes: readonly [WithText<KeyWrite>, ...WithText<KeyWrite>[]],
    options?: RequestOptions & { readonly expected?: readonly WithText<Expected>[] },
  ): Answer<boolean> {
    const { key } = writes[0];
    return this.#ask({ tag: 'together', key, expected: options?.expected ?? [], commands: writes }, options, doneOf);
  }

  /**
   * The keys that begin with `prefix`, ascending. It takes a request for each page and range, so it is no snapshot: a
   * key that is written or deleted meanwhile may or may not be listed.
   */
  async keys(prefix: BytesOrText, options?: RequestOptions): Answer<readonly Uint8Array[]> {
    const start = asBytes(prefix);
    if (!(start instanceof Uint8Array)) return E.left(badArgument(notBytesOrText));
    const hasPrefix = (key: Uint8Array): boolean => Buffer.compare(key.subarray(0, start.length), start) === 0;
    const found: Uint8Array[] = [];
    // The keys with a prefix are adjacent. Stopping behind them spares the hosts of later ranges, which may be down.
    for (let from: Uint8Array | null = start; from !== null && hasPrefix(from); ) {
      const page: Awaited<Answer<KeysPage>> = await this.#ask(
        { tag: 'keys', key: from, count: wireMax.keys },
        options,
        pageOf,
      );
      if (E.isLeft(page)) return page;
      for (const key of page.right.keys) if (hasPrefix(key)) found.push(new Uint8Array(key));
      from = page.right.next;
    }
    return E.right(found);
  }

  /** Closes the socket, unless others share it; what is unanswered fails as `Closed`. May be called again. */
  close(): Promise<void> {
    return this.#client.close();
  }

  /** What is wrong with a request: nothing of it may be queued. */
  #errorIn(command: Command, timeoutMs: number): RequestError | undefined {
    const problem = problemOf(command) ?? timeoutProblem(timeoutMs);
    if (problem !== undefined) return badArgument(problem);
    const { keyBytes, valueBytes } = longestIn(command);
    if (keyBytes > this.#keyBytesMax) return keyTooLong(keyBytes);
    if (valueBytes > this.#valueBytesMax) return valueTooLarge(valueBytes);
    return fitsMessages(command) ? undefined : badArgument('the commands do not fit in one request');
  }

  #ask<A>(
    given: WithText<Command>,
    options: RequestOptions | undefined,
    answerIn: (o: Outcome) => A | undefined,
  ): Answer<A> {
    if (this.#client.closed) return Promise.resolve(E.left(closedError(false)));
    const { timeoutMs = requestTimeoutMsDefault } = options ?? {};
    const command = withBytes<Command>(given);
    const error = this.#errorIn(command, timeoutMs);
    if (error !== undefined) return Promise.resolve(E.left(error));
    return new Promise((resolve) => {
      this.#client.ask(command, timeoutMs, (settlement) => resolve(answered(command, settlement, answerIn)));
    });
  }
}

const doneOf = (o: Outcome): boolean | undefined => (o.tag === 'done' ? o.done : undefined);

type KeysPage = Extract<Outcome, { tag: 'keys' }>;

const pageOf = (o: Outcome): KeysPage | undefined => (o.tag === 'keys' ? o : undefined);

const numberOf = (o: Outcome): number | undefined => (o.tag === 'number' ? o.number : undefined);

const answered = <A>(
  command: Command,
  settlement: Settlement,
  answerIn: (outcome: Outcome) => A | undefined,
): E.Either<RequestError, A> => {
  if (settlement.tag === 'failed') return E.left(settlement.error);
  const { outcome } = settlement;
  if (isOutOfMemory(command, outcome)) return E.left({ tag: 'Failed', ...outOfMemoryError });
  if (outcome.tag === 'failed') return E.left(commandFailure(outcome.error));
  const answer = answerIn(outcome);
  // The core passes on only outcomes of the command's kind.
  if (answer === undefined) throw new Error(`unexpected outcome of kind ${outcome.tag} for this command`);
  return E.right(answer);
};
