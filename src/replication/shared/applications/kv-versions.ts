/** The key versions of the key-value application (src/key-value/versions.ts), and their form in a state transfer. */
import { bytesOfKey, textOfKey } from '../../../key-value/commands.js';
import {
  type ExpectedVersion,
  expectedVersionSchemaOf,
  versionsKept,
  versionWeight,
} from '../../../key-value/versions.js';
import { codecOf } from '../../../network/codec/message-codec.js';
import { schema } from '../../../network/codec/schema.js';
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { add } from '../../../spec/nat.js';
import { E } from '../../../spec/prelude.js';
import type { Piece } from '../application.js';
import { keyBytesMax } from './kv-commands.js';

/** The keys whose version a client has requested, and that have not changed since. */
export interface Watched {
  readonly versions: PersistentMap<string, number>;
  /** The highest version so far. */
  readonly issued: number;
  /** The position in `versions` at which the search for old entries continues. */
  readonly swept: number;
}

/** The table at the switch to protocol version 2. */
export const nothingWatched: Watched = { versions: PersistentMap.empty(), issued: 0, swept: 0 };

/** The table after a change to `key`: the same object if the key has no version. */
export const withoutVersion = (watched: Watched | undefined, key: string): Watched | undefined => {
  if (watched === undefined || watched.versions.size === 0) return watched;
  const versions = watched.versions.delete(key);
  return versions === watched.versions ? watched : { versions, issued: watched.issued, swept: watched.swept };
};

/** Entries that a full table inspects for each new one. */
const sweptAtOnce = 8;

/**
 * Drops old entries, a few at a time, so that no request pays for all of them. Until the table is full, only a `weight`
 * above 1 starts a search, which drops only long keys.
 */
const trimmed = (watched: Watched, weight: number): Watched => {
  const isFull = watched.versions.size > versionsKept;
  if (!isFull && weight === 1) return watched;
  const { issued } = watched;
  const { entries, next } = watched.versions.partFrom(watched.swept, weight * sweptAtOnce);
  let { versions } = watched;
  // Not simulated: a run is too small to reach this limit.
  for (const [key, version] of entries)
    if (issued - version >= versionsKept && (isFull || versionWeight(key) > 1)) versions = versions.delete(key);
  return { versions, issued, swept: next ?? 0 };
};

/**
 * Returns the version of `key` and the updated table. A key without a version gets `issued + weight`. An entry's age is
 * its distance from `issued`, so a higher weight makes the other entries eligible for eviction sooner.
 */
export const withVersion = (
  watched: Watched,
  key: string,
  weight: number,
): { readonly watched: Watched; readonly version: number } => {
  const known = watched.versions.get(key);
  if (known !== undefined) return { watched, version: known };
  const version = add(watched.issued, weight);
  const versions = watched.versions.set(key, version);
  return { watched: trimmed({ versions, issued: version, swept: watched.swept }, weight), version };
};

interface VersionsPiece {
  readonly issued: number;
  readonly swept: number;
  readonly entries: readonly ExpectedVersion[];
}

const pieceCodec = codecOf(
  schema((S) =>
    S.struct<VersionsPiece>({
      issued: S.nat,
      swept: S.nat,
      entries: S.list<ExpectedVersion>(expectedVersionSchemaOf({ keyBytes: keyBytesMax })(S), 0xffff_ffff),
    }),
  ),
);

/** The first byte of a piece of versions. No piece of values begins with it: MessagePack reserves it. */
const pieceMark = 0xc1;

/** The maximum overhead of an entry in a piece, beyond its key. */
const entryHeaderBytes = 13;

/** As `Application.piece`, for the table. The cursor is the last key of the previous piece. */
export const versionsPiece = (
  { versions, issued, swept }: Watched,
  after: Uint8Array | null,
  bytesMax: number,
): Piece | undefined => {
  const walk = versions.entriesAfter(after === null ? undefined : textOfKey(after));
  // Not simulated: only a faulty peer fails this check.
  if (walk === undefined) return undefined;
  const entries: ExpectedVersion[] = [];
  let next: Uint8Array | null = null;
  let bytes = 0;
  for (const [key, version] of walk) {
    bytes += key.length + entryHeaderBytes;
    const last = entries.at(-1);
    if (last !== undefined && bytes > bytesMax) {
      next = new Uint8Array(last.key);
      break;
    }
    entries.push({ key: bytesOfKey(key), version });
  }
  const encoded = pieceCodec.encode({ issued, swept, entries });
  return { bytes: new Uint8Array(Buffer.concat([Uint8Array.of(pieceMark), encoded])), next };
};

/** Whether `versionsPiece` made these bytes. */
export const isVersionsPiece = (bytes: Uint8Array): boolean => bytes[0] === pieceMark;

/** As `Application.join`, for the table. */
export const joinVersions = (watched: Watched, bytes: Uint8Array): E.Either<string, Watched> => {
  const decoded = pieceCodec.decode(bytes.subarray(1));
  // Not simulated: only a faulty peer fails this check.
  if (E.isLeft(decoded)) return decoded;
  const { issued, swept, entries } = decoded.right;
  const versions = watched.versions.withMutations((draft) => {
    for (const { key, version } of entries) draft.set(textOfKey(key), version);
  });
  if (versions.size !== watched.versions.size + entries.length) return E.left('a key has two versions');
  if (entries.some(({ version }) => version > issued)) return E.left('a version is above the highest one issued');
  return E.right({ versions, issued, swept });
};
