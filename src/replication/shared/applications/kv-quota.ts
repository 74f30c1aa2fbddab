/** What the key-value application charges toward its memory quota, and the quota's form in a state transfer. */
import { entryBytes, type Quota } from '../../../key-value/quota.js';
import { codecOf } from '../../../network/codec/message-codec.js';
import { schema } from '../../../network/codec/schema.js';
import { BytesMap } from '../../../protocol/maps/bytes-map.js';
import type { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { natMax } from '../../../spec/nat.js';
import { E } from '../../../spec/prelude.js';
import type { Piece } from '../application.js';

/** Until `packedChargesVersion`, `ttlBytes` is absent, and `usedBytes` is a sum of `entryBytes`. */
export interface KvQuota extends Quota {
  /** The part of `usedBytes` that is for TTLs. */
  readonly ttlBytes?: number;
}

type Sized = { readonly length: number };

/**
 * The memory of a key and its value. A short value is a string, and a long one a typed array. Even with a TTL it is at
 * most `entryBytes`, so an upgrade never fills a store. A change of these numbers needs a protocol version.
 */
export const packedBytes = (key: Sized, value: Sized | undefined): number =>
  value === undefined ? 0 : key.length + value.length + (value.length <= 256 ? 88 : 176);

const bytesOfTtl = (key: Sized): number => key.length + 80;

/**
 * `quota` after the value of `key` changed. `undefined` stands for an absent key, and for a store without a quota.
 * `addedTtls` is 1 if the key has gained a TTL, and -1 if it has lost one.
 */
export const charged = (
  quota: KvQuota | undefined,
  key: Sized,
  before: Sized | undefined,
  after: Sized | undefined,
  addedTtls = 0,
): KvQuota | undefined => {
  if (quota === undefined || (before?.length === after?.length && addedTtls === 0)) return quota;
  const { limitBytes, usedBytes, ttlBytes } = quota;
  if (ttlBytes === undefined)
    return { limitBytes, usedBytes: usedBytes + entryBytes(key, after) - entryBytes(key, before) };
  const ofTtl = addedTtls * bytesOfTtl(key);
  const growth = packedBytes(key, after) - packedBytes(key, before) + ofTtl;
  return { limitBytes, usedBytes: usedBytes + growth, ttlBytes: ttlBytes + ofTtl };
};

const dataBytes = ({ usedBytes, ttlBytes = 0 }: KvQuota): number => usedBytes - ttlBytes;

/**
 * A full store still takes TTLs, so that a client can free memory with them. A TTL on every key could double the
 * store, and a state transfer would then exceed the heap. The minimum is negligible in any heap.
 */
const ttlAllowanceBytes = (limitBytes: number): number => Math.max(8 * 2 ** 20, limitBytes / 8);

/** Whether a write grew the keys and values above the limit, or the TTLs above their allowance. */
export const exceeds = (before: KvQuota | undefined, after: KvQuota | undefined): boolean => {
  if (before === undefined || after === undefined || after.usedBytes <= after.limitBytes) return false;
  if (dataBytes(after) > dataBytes(before)) return true;
  const { usedBytes, limitBytes } = after;
  // Only `--max-memory` sets a limit below the data, and such a store has always taken every TTL.
  if (usedBytes <= before.usedBytes || dataBytes(after) > limitBytes) return false;
  // Not simulated: a run is too small to exceed the allowance.
  return usedBytes > limitBytes + ttlAllowanceBytes(limitBytes);
};

/** The quota of a store whose keys were all removed. */
export const emptied = (quota: KvQuota): KvQuota => ({
  ...quota,
  usedBytes: 0,
  ...(quota.ttlBytes !== undefined && { ttlBytes: 0 }),
});

/** Counts a store at its packed sizes, once. A store without a quota gets one that refuses nothing. */
export const withPackedCharges = (
  quota: KvQuota | undefined,
  values: PersistentMap<string, Uint8Array>,
  ends: PersistentMap<string, number>,
): KvQuota => {
  if (quota?.ttlBytes !== undefined) return quota;
  let ttlBytes = 0;
  for (const key of ends.keys()) ttlBytes += bytesOfTtl(key);
  let usedBytes = ttlBytes;
  for (const [key, value] of values instanceof BytesMap ? values.asStored() : values)
    usedBytes += packedBytes(key, value);
  return { limitBytes: quota?.limitBytes ?? natMax, usedBytes, ttlBytes };
};

const codec = codecOf(schema((S) => S.struct<Quota>({ limitBytes: S.nat, usedBytes: S.nat })));
const packedCodec = codecOf(
  schema((S) => S.struct<Required<KvQuota>>({ limitBytes: S.nat, usedBytes: S.nat, ttlBytes: S.nat })),
);

/** MessagePack's nil. No piece of values or versions begins with it. */
const pieceMark = 0xc0;

/** The last piece of a state that has a quota. */
export const quotaPiece = ({ ttlBytes, ...quota }: KvQuota): Piece => ({
  bytes: Uint8Array.of(
    pieceMark,
    ...(ttlBytes === undefined ? codec.encode(quota) : packedCodec.encode({ ...quota, ttlBytes })),
  ),
  next: null,
});

/** The quota in a piece; `undefined` for a piece of another kind. */
export const quotaIn = (bytes: Uint8Array): E.Either<string, KvQuota> | undefined => {
  if (bytes[0] !== pieceMark) return undefined;
  const packed = packedCodec.decode(bytes.subarray(1));
  return E.isRight(packed) ? packed : codec.decode(bytes.subarray(1));
};
