/**
 * Encodes an image: the snapshot of a replicated host that a Raft leader sends to a lagging member. An image consists
 * of a head (all state except the stored keys) and pieces (consecutive chunks of the table).
 */
import { codecOf } from '../../../src/network/codec/message-codec.js';
import { schema } from '../../../src/network/codec/schema.js';
import { E } from '../../../src/spec/prelude.js';
import { bytesOfKey, textOfKey } from './commands.js';
import { wireMax } from './messages.js';

/** A key as a latin1 string, its value, and its expiry time if it has a TTL. */
export type StoredKey = readonly [key: string, value: Uint8Array, endsAtMs: number | undefined];

interface WireKey {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly endsAtMs: number | null;
}

const pieceKeysMax = 65_536;

/** The size charged per key in addition to its text and value. */
const keyOverheadBytes = 16;

const pieceCodec = codecOf(
  schema<readonly WireKey[]>((S) => {
    const fields = { key: S.bytes(wireMax.keyBytes), value: S.bytes(wireMax.valueBytes), endsAtMs: S.nullable(S.nat) };
    return S.list<WireKey>(S.struct<WireKey>(fields), pieceKeysMax);
  }),
);

/** Encodes the ascending `keys` until they fill `bytesMax`. `next` is the key at which the next piece starts. */
export const pieceOf = (
  keys: Iterable<StoredKey>,
  bytesMax: number,
): { readonly bytes: Uint8Array; readonly next: Uint8Array | null } => {
  const taken: WireKey[] = [];
  let bytes = 0;
  for (const [key, value, endsAtMs = null] of keys) {
    if (bytes >= bytesMax || taken.length === pieceKeysMax)
      return { bytes: pieceCodec.encode(taken), next: bytesOfKey(key) };
    taken.push({ key: bytesOfKey(key), value, endsAtMs });
    bytes += key.length + value.length + keyOverheadBytes;
  }
  return { bytes: pieceCodec.encode(taken), next: null };
};

/** The keys in all pieces; `undefined` if one is malformed. The values are views of the pieces. */
export const keysIn = (pieces: readonly Uint8Array[]): readonly StoredKey[] | undefined => {
  const keys: StoredKey[] = [];
  for (const piece of pieces) {
    const decoded = pieceCodec.decode(piece);
    if (E.isLeft(decoded)) return undefined;
    for (const { key, value, endsAtMs } of decoded.right) keys.push([textOfKey(key), value, endsAtMs ?? undefined]);
  }
  return keys;
};

const bytesTag = '#bytes';

/** Sorts object fields and encodes byte arrays as base64, so that equal values serialize to the same JSON. */
const canonical = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Uint8Array) return { [bytesTag]: Buffer.from(value).toString('base64') };
  if (Array.isArray(value)) return value.map(canonical);
  const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, canonical(field)]));
};

/** The entries of a table, sorted by key. */
export const sorted = <K extends string | number, V>(entries: Iterable<readonly [K, V]>): (readonly [K, V])[] =>
  [...entries].sort(([a], [b]) => (a < b ? -1 : 1));

/** Encodes the head of an image: all of a host's state except its keys. Pass each map as a `sorted` list. */
export const headOf = (state: object): Uint8Array => new TextEncoder().encode(JSON.stringify(canonical(state)));

const revived = (_: string, value: unknown): unknown =>
  typeof value === 'object' && value !== null && bytesTag in value
    ? new Uint8Array(Buffer.from(String(value[bytesTag]), 'base64'))
    : value;

/** The inverse of `headOf`; `undefined` if the bytes are not a JSON object. Only a group's leader sends heads. */
export const stateIn = (head: Uint8Array): object | undefined => {
  try {
    const state: unknown = JSON.parse(Buffer.from(head).toString(), revived);
    return typeof state === 'object' && state !== null ? state : undefined;
  } catch {
    return undefined;
  }
};
