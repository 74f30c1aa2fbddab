/**
 * Carries the digest of a snapshot's state to its receiver (README.md, "Compaction and snapshots"). The last piece of
 * data points to an empty piece, whose offset holds the digest. A follower of release 0.7.0 pulls that piece like any
 * other, so this also works in a system that has no protocol version to switch on.
 */
import { copyDigest, hashWhileAssembling, hashWhileSending, isCopyOf } from '../../../src/replication/shared/index.js';
import type { Pieces, Verifier } from './core.js';
import type { Cursor, Peered } from './messages.js';
import { hasSplitHead } from './split-image.js';

type Piece = Pick<Peered<'piece'>, 'bytes' | 'next'>;

/** The witness of `takeSnapshot`. The first two forms, which earlier WALs have, send no digest. `true` splits. */
export type SnapshotForm = undefined | true | { readonly splits: boolean };

/** No other offset is this high, and a digest is below it. */
const digestOffset = 2 ** 52;

/** The digest in a cursor; `undefined` for the cursor of a piece of data. */
export const digestAt = (at: Cursor): number | undefined =>
  at.tag === 'head' && at.offset >= digestOffset ? at.offset - digestOffset : undefined;

/** The piece at `at` of a snapshot that is being sent. `dataAt` gives the pieces of its data. */
export const pieceWithDigest = (
  { headDigest, app }: { readonly headDigest?: number; readonly app: unknown },
  at: Cursor,
  dataAt: () => Piece | undefined,
): Piece | undefined => {
  if (headDigest === undefined) return dataAt();
  if (digestAt(at) !== undefined) return { bytes: new Uint8Array(), next: null };
  const piece = dataAt();
  if (piece === undefined) return undefined;
  if (piece.next === null)
    return { ...piece, next: { tag: 'head', offset: digestOffset + copyDigest(headDigest, app) } };
  hashWhileSending(app, piece.bytes.length);
  return piece;
};

/** A piece of `bytes` has turned the `app` of an inbound snapshot into `after`. */
export const hashAssembled = (
  pieces: Pieces,
  { head, app }: { readonly head: readonly Uint8Array[]; readonly app: unknown },
  after: unknown,
  bytes: Uint8Array,
): void => {
  if (pieces.isCollected !== true || hasSplitHead(head)) hashWhileAssembling(app, after, bytes.length);
};

/** The verifier of a complete inbound snapshot; `undefined` if its sender gave no digest. */
export const verifierOf = ({ digest }: { readonly digest?: number }): Verifier | undefined =>
  digest === undefined ? undefined : ({ headState, app }) => isCopyOf(digest, headState, app);
