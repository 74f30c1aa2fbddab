/** The memory quota of the key-value stores: what a key costs, and how a refusal is encoded (docs/nodes.md). */
import type { CommandError, WriteOutcome } from './commands.js';

/** The first protocol version that has a quota. */
export const quotaVersion = 3;

/** The first protocol version in which the replicated `kv` and `etcd` applications charge their packed sizes. */
export const packedChargesVersion = 6;

/** A store's quota, and the sum of `entryBytes` over its keys. */
export interface Quota {
  readonly limitBytes: number;
  readonly usedBytes: number;
}

/** About what the heap holds for a key besides its bytes: a typed array, and entries in the maps of values and TTLs. */
const entryOverheadBytes = 256;

type Sized = { readonly length: number };

/**
 * What a key counts toward the quota; 0 if it is absent. It includes a second copy of the key for a TTL, so that a full
 * store can always set one. A change of the formula changes what a log executes to, and needs a protocol version.
 */
export const entryBytes = (key: Sized, value: Sized | undefined): number =>
  value === undefined ? 0 : 2 * key.length + value.length + entryOverheadBytes;

/** `quota` with another limit. A store's first quota counts all its `entries`. */
export const withLimit = (
  quota: Quota | undefined,
  limitBytes: number,
  entries: Iterable<readonly [Sized, Sized]>,
): Quota => {
  let usedBytes = quota?.usedBytes ?? 0;
  if (quota === undefined) for (const [key, value] of entries) usedBytes += entryBytes(key, value);
  return { limitBytes, usedBytes };
};

/** `quota` after the value of `key` changed. `undefined` stands for an absent key, and for a store without a quota. */
export const charged = (
  quota: Quota | undefined,
  key: Sized,
  before: Sized | undefined,
  after: Sized | undefined,
): Quota | undefined => {
  if (quota === undefined) return undefined;
  const growth = entryBytes(key, after) - entryBytes(key, before);
  return growth === 0 ? quota : { limitBytes: quota.limitBytes, usedBytes: quota.usedBytes + growth };
};

/** Whether a write grew the store and left it above its limit. */
export const exceeds = (before: Quota | undefined, after: Quota | undefined): boolean =>
  after !== undefined && after.usedBytes > after.limitBytes && after.usedBytes > (before?.usedBytes ?? 0);

type Tagged = { readonly tag: string };

/** Released clients cannot decode a new error code, so a refusal uses one that its command cannot otherwise have. */
const refusalCode = ({ tag }: Tagged): CommandError => {
  if (tag === 'append' || tag === 'overwrite') return 'OUT_OF_RANGE';
  return tag === 'add' ? 'KEYS_APART' : 'VALUE_TOO_LARGE';
};

/** The outcome of a command or a transaction that the quota refused. */
export const outOfMemory = (command: Tagged): WriteOutcome => ({ tag: 'failed', error: refusalCode(command) });

/** Whether the quota refused `command`. */
export const isOutOfMemory = (command: Tagged, outcome: Tagged & { readonly error?: string }): boolean =>
  outcome.tag === 'failed' && outcome.error === refusalCode(command);

/** The fields of a client library's error for a refusal. */
export const outOfMemoryError = {
  error: 'VALUE_TOO_LARGE',
  outOfMemory: true,
  message: 'OOM: the write would exceed the memory quota, so nothing was changed; delete keys or raise the quota',
} as const;
