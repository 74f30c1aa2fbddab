/** What a gateway of the Redis protocol asks of the store behind it. */
import type { Command, Expected, Outcome } from '../key-value/commands.js';
import type { ExpectedVersion } from '../key-value/versions.js';

/** Why something has no outcome, in a sentence that says whether it was executed. */
export interface StoreFailure {
  readonly tag: 'failed';
  readonly error: { readonly message: string };
}

/** The store's memory quota refused a command or a transaction. The message is Redis's. */
export const storeIsFull: StoreFailure = {
  tag: 'failed',
  error: { message: "OOM command not allowed when used memory > 'maxmemory'." },
};

/** How a command ended. */
export type StoreSettlement = { readonly tag: 'outcome'; readonly outcome: Outcome } | StoreFailure;

/** How commands at one moment ended: an outcome for each; null where something expected was not so. */
export type StoreSettlements =
  | { readonly tag: 'outcomes'; readonly outcomes: readonly Outcome[] | null }
  | StoreFailure;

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

/** Some keys, and where the next ones begin: '0' behind the last. */
export interface KeysFound {
  readonly keys: readonly Uint8Array[];
  readonly next: string;
}

/** Commands of one connection, executed in the order in which they were asked. Bytes must not change until they end. */
export interface StoreSession {
  /** Calls `settled` once, later than this call, or never after `close`. */
  request(command: Command, settled: (settlement: StoreSettlement) => void): void;
  /**
   * Executes `commands` in order, and nothing of others in between, if all that is expected is so; else nothing. Where
   * the store cannot do that with these keys it executes nothing, and says why. Settles as `request` does.
   */
  all(
    commands: readonly Command[],
    expected: readonly Condition[],
    settled: (settlements: StoreSettlements) => void,
  ): void;
  /**
   * The current version of each key, present or absent. A key never has that version again after any change to it.
   * Settles as `request` does. A store without this method only gets conditions on values. Use it through `observe.ts`.
   */
  versions?(keys: readonly Uint8Array[], settled: (versions: StoreVersions) => void): void;
  /**
   * About `count` keys from a cursor on, a number from 0 on. Whoever goes on from 0 to 0 meets every key that was there
   * all the while. A text where that cannot be done: why, in one sentence.
   */
  keys(cursor: string, count: number): Promise<KeysFound | string>;
  /** Any key, null where there is none; a text where it cannot be found: why, in one sentence. */
  randomKey(): Promise<Uint8Array | string | null>;
  /** Removes all keys; a text where it could not: why, in one sentence. */
  clear(): Promise<string | undefined>;
  /** All keys; `undefined` where that cannot be found out now. */
  countKeys(): Promise<number | undefined>;
  close(): void;
}

/** A store with a gateway before it. */
export interface RespStore {
  readonly keyBytesMax: number;
  readonly valueBytesMax: number;
  /** Commands of many keys that need not happen at one moment are asked one by one, since keys live apart. */
  readonly apart?: boolean;
  /** A session that holds values before a request settles reports their total size, which counts as the gateway's. */
  session(onHeldBytes?: (bytes: number) => void): StoreSession;
  /**
   * Why it cannot execute commands yet, in one sentence; `undefined` once it can. Asked before each command: it must be
   * cheap. Absent where the store is ready at once.
   */
  readonly loading?: () => string | undefined;
  /**
   * Bytes of the value at `key` as far as this process knows, or `undefined`: how much room an answer will probably
   * need. It may be too high by `slackBytes`, where that spares a look-up.
   */
  sizeOf(key: Uint8Array, slackBytes?: number): number | undefined;
  close(): Promise<void>;
}
