/** Typed clients for the key-value and counter applications. */

import { badArgument, type KeyTooLong, keyTooLong, type ValueTooLarge, valueTooLarge } from '../../client/failure.js';
import { isOverBudget, overBudgetError } from '../../key-value/budget.js';
import { textOfKey, ttlMsMax } from '../../key-value/commands.js';
import { isOutOfMemory, outOfMemoryError } from '../../key-value/quota.js';
import { asBytes, type BytesOrText, notBytesOrText, type WithText, withBytes } from '../../key-value/text-arguments.js';
import { isInt } from '../../network/codec/schema.js';
import { E } from '../../spec/prelude.js';
import { decodeCount } from '../shared/applications/counter.js';
import {
  allCommandsMax,
  decodeReply,
  editBytesMax,
  encodeCommand,
  isReading,
  type KvCommand,
  type KvError,
  type KvKeyCommand,
  type KvKeyReply,
  type KvReply,
  keyBytesMax,
  keysMax,
  valueBytesMax,
} from '../shared/applications/kv.js';
import { type ClientError, tooLarge } from './outcome.js';

/** The client interface on which typed clients are built. */
export interface Requester {
  request(value: Uint8Array, options?: RequestOptions): Promise<E.Either<ClientError, Uint8Array>>;
}

/** The options of one request. */
export interface RequestOptions {
  /** How long it may take before its outcome is reported as unknown. */
  readonly timeoutMs?: number | undefined;
  /**
   * Marks the operation as read-only, so that the leader can answer it without the log. If it does write, it is resent
   * through the log. Typed clients set this themselves.
   */
  readonly reads?: boolean;
  /** The most that the operation can spend of a request's budget. Typed clients set this themselves. */
  readonly costBytes?: number;
}

/** The application refused the command and changed nothing, or its reply could not be read (`UNREADABLE_REPLY`). */
export interface ApplicationError {
  readonly tag: 'Application';
  readonly message: string;
  readonly error: KvError | 'UNREADABLE_REPLY';
  /** Set if the store's memory quota refused the write. `error` is then `VALUE_TOO_LARGE`. */
  readonly outOfMemory?: true;
  /** Set if a transaction exceeded the budget of a request. `error` is then `OUT_OF_RANGE`. */
  readonly overBudget?: true;
}

/** Why a command of an application has no result. */
export type CommandError = ClientError | KeyTooLong | ValueTooLarge | ApplicationError;

type Result<A> = Promise<E.Either<CommandError, A>>;

const sentences: Readonly<Record<KvError | 'UNREADABLE_REPLY', string>> = {
  MALFORMED: 'the replicas could not decode the command; check that the cluster runs the application kv',
  NOT_AN_INTEGER: 'the value is not a decimal integer; it was not changed',
  OUT_OF_RANGE: 'the value or the sum is outside the safe integer range; the value was not changed',
  NOT_A_NUMBER: 'the value is not a decimal number; it was not changed',
  KEYS_APART: 'the keys are on different hosts; none was changed',
  VALUE_TOO_LARGE: 'the result would exceed the maximum value size; the value was not changed',
  REPLY_TOO_LARGE: 'the values that the commands read are too large for one reply; none was executed',
  UNREADABLE_REPLY: "the reply does not match this client's application; check which application the cluster runs",
};

const refused = (error: ApplicationError['error']): E.Either<CommandError, never> =>
  E.left({ tag: 'Application', message: `${error}: ${sentences[error]}`, error });

/** The values in a command. */
const valuesIn = (command: KvKeyCommand): readonly Uint8Array[] => {
  const old = command.tag === 'compareAndSet' && command.old !== null ? [command.old] : [];
  return 'value' in command ? [...old, command.value] : old;
};

const commandsIn = (command: KvCommand): readonly KvKeyCommand[] => {
  if (command.tag === 'all') return command.commands;
  return 'key' in command ? [command] : [];
};

/** The error for the first part of a command that exceeds its size limit, if any. */
const excessOf = (command: KvCommand): CommandError | undefined => {
  const commands = commandsIn(command);
  if (commands.length > allCommandsMax) return tooLarge(bytesOf(command));
  for (const one of commands) {
    if (one.key.length > keyBytesMax) return keyTooLong(one.key.length);
    const long = valuesIn(one).find((value) => value.length > valueBytesMax);
    if (long !== undefined) return valueTooLarge(long.length);
  }
  return undefined;
};

const keyCommandProblem = (command: KvKeyCommand): string | undefined => {
  const isBytes = [command.key, ...valuesIn(command)].every((bytes) => bytes instanceof Uint8Array);
  if (!isBytes) return notBytesOrText;
  if (command.tag === 'increment' && !Number.isSafeInteger(command.by))
    return 'the increment must be an integer within ±(2^53 - 1)';
  if (command.tag === 'set' && !['always', 'absent', 'present'].includes(command.when))
    return '"when" must be always, absent or present';
  if (command.tag === 'setWithTtl' && command.ttlMs !== null && !isInt(command.ttlMs, 0, ttlMsMax))
    return 'a TTL must be a whole number of milliseconds, up to 2^52';
  return undefined;
};

/** Why `command` is invalid, apart from its size. It covers untyped callers, and limits that types cannot express. */
const problemOf = (command: KvCommand): string | undefined => {
  for (const one of commandsIn(command)) {
    const problem = keyCommandProblem(one);
    if (problem !== undefined) return problem;
  }
  return undefined;
};

/** Bytes of a command's keys and values. */
const bytesOf = (command: KvCommand): number =>
  commandsIn(command).reduce(
    (sum, c) => sum + c.key.length + valuesIn(c).reduce((bytes, value) => bytes + value.length, 0),
    0,
  );

/**
 * Byte strings by key. A string stands for its UTF-8 bytes. Each call except `keys` is one operation, executed at most
 * once.
 */
export class KvClient {
  readonly #client: Requester;

  /** Uses `client`, which the caller closes. */
  constructor(client: Requester) {
    this.#client = client;
  }

  /** The value of `key`, or `null` if it is absent. */
  get(key: BytesOrText, options?: RequestOptions): Result<Uint8Array | null> {
    return this.#ask({ tag: 'get', key }, 'value', (r) => r.value, options);
  }

  /** Stores `value` under `key`. With `ttlMs`, the key expires after that much of the application's time. */
  set(key: BytesOrText, value: BytesOrText, options?: RequestOptions & { readonly ttlMs?: number }): Result<void> {
    const { ttlMs } = options ?? {};
    const command = { key, value, when: 'always' } as const;
    const asked =
      ttlMs === undefined ? ({ tag: 'set', ...command } as const) : ({ tag: 'setWithTtl', ...command, ttlMs } as const);
    return this.#ask(asked, 'done', () => undefined, options);
  }

  /** Removes `key`, and returns whether it existed. */
  del(key: BytesOrText, options?: RequestOptions): Result<boolean> {
    return this.#ask({ tag: 'delete', key }, 'done', (r) => r.done, options);
  }

  /** Stores `value` if `key` holds `old` (`null` means absent). Returns whether it did. */
  cas(key: BytesOrText, old: BytesOrText | null, value: BytesOrText, options?: RequestOptions): Result<boolean> {
    return this.#ask({ tag: 'compareAndSet', key, old, value }, 'done', (r) => r.done, options);
  }

  /** Adds one to the decimal integer under `key` (0 if absent), and returns the result. */
  incr(key: BytesOrText, options?: RequestOptions): Result<number> {
    return this.add(key, 1, options);
  }

  /** Adds `by` to the decimal integer under `key` (0 if absent), and returns the result. */
  add(key: BytesOrText, by: number, options?: RequestOptions): Result<number> {
    // Adding 0 turns -0, which messages cannot encode, into 0.
    return this.#ask({ tag: 'increment', key, by: by + 0 }, 'number', (r) => r.number, options);
  }

  /** The length of the value of `key` in bytes, or `null` if it is absent. */
  length(key: BytesOrText, options?: RequestOptions): Result<number | null> {
    return this.#ask({ tag: 'length', key }, 'length', (r) => r.length, options);
  }

  /** Stores `value` only if `key` is absent, or only if it is present. Returns whether it did. */
  setIf(key: BytesOrText, value: BytesOrText, when: 'absent' | 'present', options?: RequestOptions): Result<boolean> {
    return this.#ask({ tag: 'set', key, value, when }, 'done', (r) => r.done, options);
  }

  /** Stores `value` under `key`, and returns the previous value or `null`. */
  async swap(key: BytesOrText, value: BytesOrText, options?: RequestOptions): Result<Uint8Array | null> {
    const set = { tag: 'set', key, value, when: 'always' } as const;
    const told = await this.all([{ tag: 'get', key }, set], options);
    if (E.isLeft(told)) return told;
    const [before] = told.right;
    return before?.tag === 'value' ? E.right(before.value) : refused('UNREADABLE_REPLY');
  }

  /** Appends `value` to the value of `key`, and returns the new length in bytes. */
  append(key: BytesOrText, value: BytesOrText, options?: RequestOptions): Result<number> {
    return this.#ask({ tag: 'append', key, value }, 'number', (r) => r.number, options);
  }

  /**
   * Executes `commands` atomically and in order, and returns their replies. A failed command does not undo the rest.
   */
  all(commands: readonly WithText<KvKeyCommand>[], options?: RequestOptions): Result<readonly KvKeyReply[]> {
    return this.#ask({ tag: 'all', expected: [], commands }, 'all', (r) => r.replies ?? [], options);
  }

  /** The number of keys, including expired ones that have not been removed yet. */
  size(options?: RequestOptions): Result<number> {
    return this.#ask({ tag: 'size' }, 'number', (r) => r.number, options);
  }

  /**
   * The keys that begin with `prefix`, ascending. The store has no key order, so this reads all keys, a page for each
   * request. A key that is written or deleted meanwhile may or may not be listed.
   */
  async keys(prefix: BytesOrText, options?: RequestOptions): Result<readonly Uint8Array[]> {
    const start = asBytes(prefix);
    if (!(start instanceof Uint8Array)) return E.left(badArgument(notBytesOrText));
    const found = new Map<string, Uint8Array>();
    for (let from: number | null = 0; from !== null;) {
      const page: Awaited<Result<Extract<KvReply, { tag: 'keys' }>>> = await this.#ask(
        { tag: 'keys', from, count: keysMax },
        'keys',
        (r) => r,
        options,
      );
      if (E.isLeft(page)) return page;
      for (const key of page.right.keys)
        if (Buffer.compare(key.subarray(0, start.length), start) === 0) found.set(textOfKey(key), new Uint8Array(key));
      from = page.right.next;
    }
    return E.right([...found.values()].sort(Buffer.compare));
  }

  async #ask<T extends KvReply['tag'], A>(
    given: WithText<KvCommand>,
    tag: T,
    result: (reply: Extract<KvReply, { tag: T }>) => A,
    options: RequestOptions | undefined,
  ): Result<A> {
    const command = withBytes<KvCommand>(given);
    const problem = problemOf(command);
    if (problem !== undefined) return E.left(badArgument(problem));
    const excess = excessOf(command);
    if (excess !== undefined) return E.left(excess);
    const answer = await this.#client.request(encodeCommand(command), {
      timeoutMs: options?.timeoutMs,
      reads: isReading(command),
      costBytes: editBytesMax(command),
    });
    if (E.isLeft(answer)) return answer;
    const decoded = decodeReply(answer.right);
    if (E.isLeft(decoded)) return refused('UNREADABLE_REPLY');
    const reply = decoded.right;
    if (isOutOfMemory(command, reply)) return E.left({ tag: 'Application', ...outOfMemoryError });
    if (isOverBudget(command, reply)) return E.left({ tag: 'Application', ...overBudgetError });
    if (reply.tag === 'failed' || reply.tag === 'refused') return refused(reply.error);
    if (reply.tag !== tag) return refused('UNREADABLE_REPLY');
    return E.right(result(reply as Extract<KvReply, { tag: T }>));
  }
}

/** A client of the counter application. */
export class CounterClient {
  readonly #client: Requester;

  /** Uses `client`, which the caller closes. */
  constructor(client: Requester) {
    this.#client = client;
  }

  /** Adds one, and returns the new count. */
  async increment(options?: RequestOptions): Result<number> {
    const answer = await this.#client.request(new Uint8Array(0), options);
    if (E.isLeft(answer)) return answer;
    const count = decodeCount(answer.right);
    return E.isLeft(count) ? refused('UNREADABLE_REPLY') : E.right(count.right);
  }
}
