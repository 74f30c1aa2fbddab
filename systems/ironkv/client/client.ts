/**
 * The IronKV client. It finds each key's owner and retries until it gets a reply. A failure is a typed error that says
 * whether the request may have executed.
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
import { isOverBudget, overBudgetError } from '../../../src/key-value/budget.js';
import { isOutOfMemory, outOfMemoryError } from '../../../src/key-value/quota.js';
import {
  asBytes,
  type BytesOrText,
  notBytesOrText,
  type WithText,
  withBytes,
} from '../../../src/key-value/text-arguments.js';
import { eventLoop } from '../../../src/network/event-loop.js';
import { E } from '../../../src/spec/prelude.js';
import {
  type Command,
  type Expected,
  type KeyWrite,
  longestIn,
  type Outcome,
  type Together,
  textOfKey,
  type When,
  wireMax,
} from '../shared/commands.js';
import { defaultParameters } from '../shared/configuration.js';
import { sharedTagOf } from '../shared/tags.js';
import type { WithGroups } from './groups.js';
import { repeatWhileMoving, type TagProbe, tagProbeOf } from './moving-tags.js';
import { type ClientError, type CommandFailure, commandFailure, type Settlement, tagIsMoving } from './outcome.js';
import { type ClientOptions, ClientPort, optionsOf } from './port.js';
import { fitsMessages, problemOf } from './requests.js';
import { canFail, type StrictStore, writeStrictly } from './strict-writes.js';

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

/** The default timeout of a request. */
export const requestTimeoutMsDefault = 5000;

/** Options for a single request. */
export interface RequestOptions {
  /** How long to retry before the request fails with `Timeout`. */
  readonly timeoutMs?: number;
}

/** The errors of a `KvStoreClient` request. */
export type RequestError = ClientError | CommandFailure | BadArgument;

type Answer<A> = Promise<E.Either<RequestError, A>>;

/**
 * A client with its own session, which opens with the first request. Many requests may be in flight. They execute in
 * submission order only if the client was opened as `ordered`. Do not modify keys or values until their request ends.
 * The caller owns returned values. Strings are encoded as UTF-8.
 */
export class KvStoreClient {
  readonly #client: TimedClient<Command, Settlement>;
  readonly #port: ClientPort;
  readonly #keyBytesMax: number;
  readonly #valueBytesMax: number;
  #tagProbe: TagProbe | undefined;
  /** Counts the requests that were submitted. */
  #submitted = 0;

  /** Takes ownership of `port`. */
  constructor(port: ClientPort, limits: Pick<ClientOptions, 'keyBytesMax' | 'valueBytesMax'> = {}) {
    this.#port = port;
    this.#client = new TimedClient(port);
    this.#keyBytesMax = Math.min(limits.keyBytesMax ?? defaultParameters.keyBytesMax, wireMax.keyBytes);
    this.#valueBytesMax = Math.min(limits.valueBytesMax ?? defaultParameters.valueBytesMax, wireMax.valueBytes);
  }

  /** Opens a client with its own socket. `Left` explains a failure. */
  static async open(options: ClientOptions | WithGroups<ClientOptions>): Promise<E.Either<string, KvStoreClient>> {
    const port = await ClientPort.open(options);
    return E.isLeft(port) ? port : E.right(new KvStoreClient(port.right, options));
  }

  /**
   * Creates a client with its own session on the same socket, so requests from one event-loop turn are sent together.
   * It inherits this client's options, overridden by `choices`. Close each client separately. The last one closes the
   * socket, after which this method throws.
   */
  another(choices?: SessionChoices): KvStoreClient {
    const limits = { keyBytesMax: this.#keyBytesMax, valueBytesMax: this.#valueBytesMax };
    const other = new KvStoreClient(this.#port.another(choices), limits);
    other.#tagProbe = this.#probe;
    return other;
  }

  /** Returns the value, or null if the key is absent. */
  get(key: BytesOrText, options?: RequestOptions): Answer<Uint8Array | null> {
    // Copy the value, so that keeping it does not keep its whole datagram alive.
    const own = (o: Outcome) => (o.tag === 'value' ? (o.value === null ? null : new Uint8Array(o.value)) : undefined);
    return this.#ask({ tag: 'get', key }, options, own);
  }

  /** Returns the value's length in bytes, or null if the key is absent. */
  length(key: BytesOrText, options?: RequestOptions): Answer<number | null> {
    return this.#ask({ tag: 'length', key }, options, (o) => (o.tag === 'length' ? o.length : undefined));
  }

  /** Writes `value`, optionally only if the key is absent or present (`when`). Returns whether it did. */
  set(key: BytesOrText, value: BytesOrText, options?: RequestOptions & { readonly when?: When }): Answer<boolean> {
    return this.#ask({ tag: 'set', key, value, when: options?.when ?? 'always' }, options, doneOf);
  }

  /** Deletes the key. Returns whether it existed. */
  delete(key: BytesOrText, options?: RequestOptions): Answer<boolean> {
    return this.#ask({ tag: 'delete', key }, options, doneOf);
  }

  /** Writes `value` if the key holds `old`, or is absent and `old` is null. Returns whether it did. */
  compareAndSet(
    key: BytesOrText,
    old: BytesOrText | null,
    value: BytesOrText,
    options?: RequestOptions,
  ): Answer<boolean> {
    return this.#ask({ tag: 'compareAndSet', key, old, value }, options, doneOf);
  }

  /** Adds the safe integer `by` to the key's decimal integer, and returns the sum. An absent key counts as 0. */
  increment(key: BytesOrText, by = 1, options?: RequestOptions): Answer<number> {
    // Adding 0 normalizes -0, which messages cannot encode.
    return this.#ask({ tag: 'increment', key, by: by + 0 }, options, numberOf);
  }

  /** Appends to the value, and returns the new length in bytes. An absent key counts as empty. */
  append(key: BytesOrText, value: BytesOrText, options?: RequestOptions): Answer<number> {
    return this.#ask({ tag: 'append', key, value }, options, numberOf);
  }

  /**
   * Applies `writes` atomically if every `expected` key has its value (null means absent), and otherwise none. Returns
   * whether the expectations held. Fails with `KEYS_APART` if the keys are not on one host. If they share a
   * `{tag}` that is being moved, it waits for the move until its timeout. On an `ordered` client, a later request ends
   * that wait, because it must not execute first.
   *
   * If a write fails, such as an increment of a non-integer, the call returns its error and changes nothing. A call
   * with a write that can fail reads the keys first and retries if they change, so later requests may overtake it. An
   * `ordered` client must therefore choose: `strict: true` accepts that, and `strict: false` skips a failing write
   * without an error.
   */
  all(
    writes: readonly [WithText<KeyWrite>, ...WithText<KeyWrite>[]],
    options?: RequestOptions & { readonly expected?: readonly WithText<Expected>[]; readonly strict?: boolean },
  ): Answer<boolean> {
    const { key } = writes[0];
    const given = { tag: 'together', key, expected: options?.expected ?? [], commands: writes } as const;
    const { timeoutMs = requestTimeoutMsDefault, strict } = options ?? {};
    const request = withBytes<Together>(given);
    if (strict === undefined && optionsOf(this.#port).ordered === true && request.commands.some(canFail))
      return Promise.resolve(E.left(badArgument(strictOrOrdered)));
    return strict === false ? this.#commit(request, timeoutMs) : this.#askStrictly(request, timeoutMs);
  }

  /**
   * The keys that begin with `prefix`, ascending. Each page and range takes a request, so the result is not a snapshot:
   * a key that is written or deleted meanwhile may or may not be listed.
   */
  async keys(prefix: BytesOrText, options?: RequestOptions): Answer<readonly Uint8Array[]> {
    const start = asBytes(prefix);
    if (!(start instanceof Uint8Array)) return E.left(badArgument(notBytesOrText));
    const hasPrefix = (key: Uint8Array): boolean => Buffer.compare(key.subarray(0, start.length), start) === 0;
    const found: Uint8Array[] = [];
    // The keys with a prefix are adjacent. Stop after them, because the owners of later ranges may be down.
    for (let from: Uint8Array | null = start; from !== null && hasPrefix(from);) {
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

  /** Closes the client, and its socket unless that is shared. Pending requests fail with `Closed`. Idempotent. */
  close(): Promise<void> {
    return this.#client.close();
  }

  /** Validates a request before any of it is queued. */
  #errorIn(command: Command, timeoutMs: number): RequestError | undefined {
    const problem = problemOf(command) ?? timeoutProblem(timeoutMs);
    if (problem !== undefined) return badArgument(problem);
    const { keyBytes, valueBytes } = longestIn(command);
    if (keyBytes > this.#keyBytesMax) return keyTooLong(keyBytes);
    if (valueBytes > this.#valueBytesMax) return valueTooLarge(valueBytes);
    return fitsMessages(command) ? undefined : badArgument('the commands do not fit in one request');
  }

  async #askStrictly(request: Together, totalMs: number): Answer<boolean> {
    const error = this.#errorIn(request, totalMs);
    if (error !== undefined) return E.left(error);
    const store: StrictStore = {
      valueBytesMax: this.#valueBytesMax,
      get: (key, timeoutMs) => this.get(key, { timeoutMs }),
      commit: (command, timeoutMs) => this.#commit(command, timeoutMs),
    };
    return writeStrictly(store, request, totalMs);
  }

  get #probe(): TagProbe {
    this.#tagProbe ??= tagProbeOf(optionsOf(this.#port));
    return this.#tagProbe;
  }

  async #commit(request: Together, totalMs: number): Answer<boolean> {
    const deadlineMs = eventLoop.nowMs() + totalMs;
    let place = 0;
    const attempt = async (timeoutMs: number): Promise<Awaited<Answer<boolean>> | undefined> => {
      const answer = this.#ask(request, { timeoutMs }, doneOf);
      place = this.#submitted;
      const ended = await answer;
      return E.isLeft(ended) && ended.left.tag === 'Failed' && ended.left.error === 'KEYS_APART' ? undefined : ended;
    };
    const first = await attempt(totalMs);
    if (first !== undefined) return first;
    const prefix = sharedTagOf([...request.expected, ...request.commands].map(({ key }) => textOfKey(key)));
    const mayRepeat = (): boolean => optionsOf(this.#port).ordered !== true || place === this.#submitted;
    const result =
      prefix === undefined
        ? 'split'
        : await repeatWhileMoving({ probe: () => this.#probe(prefix), deadlineMs, attempt, mayRepeat });
    if (typeof result !== 'string') return result;
    return E.left(result === 'split' ? commandFailure('KEYS_APART') : tagIsMoving);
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
    this.#submitted++;
    return new Promise((resolve) => {
      this.#client.ask(command, timeoutMs, (settlement) => resolve(answered(command, settlement, answerIn)));
    });
  }
}

const strictOrOrdered =
  'an ordered client needs "strict" for a write that can fail: true reports the failure, but later requests may overtake the call; false keeps the order, but skips the write without an error';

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
  if (isOverBudget(command, outcome)) return E.left({ tag: 'Failed', ...overBudgetError });
  if (outcome.tag === 'failed') return E.left(commandFailure(outcome.error));
  const answer = answerIn(outcome);
  // The core passes on only outcomes of the command's kind.
  if (answer === undefined) throw new Error(`unexpected outcome of kind ${outcome.tag} for this command`);
  return E.right(answer);
};
