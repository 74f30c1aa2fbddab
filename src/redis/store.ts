/** The interface between a Redis gateway and its store. */

import { overBudgetError } from '../key-value/budget.js';
import type { Command, Expected, Outcome } from '../key-value/commands.js';
import type { ExpectedVersion } from '../key-value/versions.js';
import { unknownOutcome } from '../platform/unknown-outcome.js';

/** A failed request. Unless `known` rules it out, it may have taken effect. */
export interface StoreFailure {
  readonly tag: 'failed';
  readonly error: { readonly message: string; readonly known?: 'unknown' | 'not executed' | 'executed' };
  /** Set if the store executed nothing, because the keys are too many or too far apart for one atomic request. */
  readonly isNotAtomic?: true;
  /** Set if the request exceeded its budget, so that nothing was executed. */
  readonly isOverBudget?: true;
}

/** The store refused a transaction that exceeded its budget. */
export const beyondBudget: StoreFailure = {
  tag: 'failed',
  error: { message: overBudgetError.message, known: 'not executed' },
  isOverBudget: true,
};

/** Whether the request itself met a limit. That says nothing about the store, so other requests must go on. */
export const metLimit = ({ isNotAtomic, isOverBudget }: Partial<StoreFailure>): boolean =>
  isNotAtomic === true || isOverBudget === true;

/** The store's memory quota refused a command or a transaction. The message is Redis's. */
export const storeIsFull: StoreFailure = {
  tag: 'failed',
  error: { message: "OOM command not allowed when used memory > 'maxmemory'.", known: 'not executed' },
};

/** A message with Redis's code for an unavailable or moving shard. `why` must say that nothing was executed. */
export const outageMessage = (prefix: 'CLUSTERDOWN' | 'TRYAGAIN', why: string): string => `${prefix} ${why}`;

/** Whether a store's message is an `outageMessage`. No such message starts with a client's text. */
export const isOutage = (message: string): boolean => /^(CLUSTERDOWN|TRYAGAIN) /.test(message);

/** The error of a command that writes key by key. That of one key may say "not executed", although others were. */
export const partlyFailed = ({ message, known }: StoreFailure['error']): string =>
  known === 'unknown'
    ? message
    : `${message.replace(/^CLUSTERDOWN /, '')}; ${unknownOutcome("the command's other keys were changed")}`;

/** How a command ended. */
export type StoreSettlement = { readonly tag: 'outcome'; readonly outcome: Outcome } | StoreFailure;

/** The result of a transaction: one outcome per command, or null if a condition failed. */
export type StoreSettlements =
  { readonly tag: 'outcomes'; readonly outcomes: readonly Outcome[] | null } | StoreFailure;

/** What `all` requires of a key: this version if there is one, and otherwise this value. */
export interface Condition extends Expected {
  /** From `StoreSession.versions`. With a version, `value` is ignored. */
  readonly version?: number;
}

/** Conditions by their kind, as the stores' commands take them. */
export const splitConditions = (
  conditions: readonly Condition[],
): { readonly versions: readonly ExpectedVersion[]; readonly expected: readonly Expected[] } => {
  const versions: ExpectedVersion[] = [];
  const expected: Expected[] = [];
  for (const { key, value, version } of conditions) {
    if (version === undefined) expected.push({ key, value });
    else versions.push({ key, version });
  }
  return { versions, expected };
};

/** The result of `StoreSession.versions`: one version per key, or null if the cluster has not switched to them yet. */
export type StoreVersions = { readonly tag: 'versions'; readonly versions: readonly number[] | null } | StoreFailure;

/** A page of keys and the next cursor, which is '0' at the end of the scan. */
export interface KeysFound {
  readonly keys: readonly Uint8Array[];
  readonly next: string;
}

/** What the caller of `all` does not need. */
export interface AllOptions {
  /** The caller can also execute the commands one by one, so the store must not wait for keys that are being moved. */
  readonly isOptional?: boolean;
  /** The caller splits commands on several owners, so the store must wait for keys that only a move has separated. */
  readonly maySplit?: boolean;
  /** Only the number of commands that were done matters, so their outcomes may come in any order. */
  readonly isCounted?: boolean;
}

/** Executes one connection's commands in order. Do not modify a command's bytes until it has settled. */
export interface StoreSession {
  /** Calls `settled` once, asynchronously, unless the session is closed first. */
  request(command: Command, settled: (settlement: StoreSettlement) => void): void;
  /**
   * Executes `commands` atomically and in order if all conditions hold, and otherwise nothing. A store that cannot do
   * so for these keys fails without executing anything. Settles as `request` does.
   */
  all(
    commands: readonly Command[],
    expected: readonly Condition[],
    settled: (settlements: StoreSettlements) => void,
    options?: AllOptions,
  ): void;
  /**
   * The current version of each key, present or absent. A key never has that version again after any change to it.
   * Settles as `request` does. A store without this method only gets conditions on values. Use it through `observe.ts`.
   */
  versions?(keys: readonly Uint8Array[], settled: (versions: StoreVersions) => void): void;
  /**
   * Returns about `count` keys from a numeric cursor, or an error message. A scan from '0' until the cursor is '0'
   * again returns every key that existed throughout. A store may skip the keys that lack `prefix`.
   */
  keys(cursor: string, count: number, prefix?: Uint8Array): Promise<KeysFound | string>;
  /**
   * Passes the keys of one moment to `take`, page by page, until that returns false. Returns an error message on
   * failure. A store may skip the keys that lack `prefix`. Use it through `key-space.ts`, like `size`.
   */
  listKeys?(prefix: Uint8Array, take: (keys: readonly Uint8Array[]) => boolean): Promise<string | undefined>;
  /** For a store whose `countKeys` adds up counts of different moments: the count at one, or an error message. */
  size?(): Promise<number | string>;
  /** Returns a random key, null if the store is empty, or an error message. */
  randomKey(): Promise<Uint8Array | string | null>;
  /** Removes all keys. Returns an error message on failure. */
  clear(): Promise<string | undefined>;
  /** The number of keys, or `undefined` if it cannot be determined now. */
  countKeys(): Promise<number | undefined>;
  close(): void;
}

/** The size of a store. Both numbers include expired keys that have not been removed yet. */
export interface KeyCounts {
  readonly keys: number;
  readonly keysWithTtl: number;
}

/** The store behind a Redis gateway. */
export interface RespStore {
  readonly keyBytesMax: number;
  readonly valueBytesMax: number;
  /** Whether keys are sharded, so that `all` may fail for some sets of keys. */
  readonly apart?: boolean;
  /** For a sharded store: whether `all` now reads the keys of one owner with a single request. */
  readonly readsAtOnce?: () => boolean;
  /** Set if the store never has key versions, so that WATCH can only compare values. */
  readonly lacksVersions?: boolean;
  /** A session that holds values before a request settles reports their total size, which counts as the gateway's. */
  session(onHeldBytes?: (bytes: number) => void): StoreSession;
  /**
   * Why the store cannot execute commands yet, or `undefined` once it can. It is called before each command, so it must
   * be cheap. Omit it if the store is ready at once.
   */
  readonly loading?: () => string | undefined;
  /**
   * The locally known size of the value at `key`, if any, for estimating the size of a reply. It may be up to
   * `slackBytes` too high if that saves a lookup.
   */
  sizeOf(key: Uint8Array, slackBytes?: number): number | undefined;
  /** For a store that this node replicates in full: the counts of its own copy, which may lag. */
  readonly localCounts?: (() => KeyCounts | undefined) | undefined;
  /** For a sharded store: the number of keys with a TTL on the owners that answer. */
  readonly countKeysWithTtl?: (() => Promise<number>) | undefined;
  close(): Promise<void>;
}
