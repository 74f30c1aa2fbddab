/**
 * Sends a large state that has no piece format of its own (README.md, "Compaction and snapshots"). Release 0.4.0 reads
 * such a state only as one JSON text in the head, and encoding that stalls the leader. These systems have no protocol
 * version to switch on, so the receiver chooses: the first piece is empty, and points to the text. An old follower
 * pulls that cursor, and a new one pulls the value in pieces instead. Such followers are no longer supported, but a WAL
 * holds the pieces that a leader sent to one, and its replay must produce them again.
 */
import type { E } from '../../../src/host/index.js';
import { sliceOfParts, valuePieces } from '../../../src/replication/shared/index.js';
import type { CapturedImage, Image, Pieces } from './core.js';
import type { Cursor, Peered } from './messages.js';

type Piece = Pick<Peered<'piece'>, 'bytes' | 'next'>;

/** A smaller state is encoded in one step. */
const wholeBytesMax = 1 << 16;

/** The offsets of the JSON text start here, far beyond those of any other head. */
const textOffset = 2 ** 40;

/** Starts the cursors of the value. The pieces after the JSON text have none that starts with it. */
const valueMark = 0x2b;

const valueCursor = (position: Iterable<number>): Cursor => ({
  tag: 'app',
  after: Uint8Array.of(valueMark, ...position),
});

export const isWorthSplitting = (state: unknown): boolean => valuePieces.bytesOf(state, wholeBytesMax) > wholeBytesMax;

/** An image whose `app` is the whole applied state. Every other image has a head. */
export const splitImage = (state: unknown): CapturedImage => ({ head: new Uint8Array(), app: state, headState: null });

export const isSplit = ({ head }: Image): boolean => head.length === 0;

/** Whether the pieces of a head that were received so far are those of a split image. */
export const hasSplitHead = (head: readonly Uint8Array[]): boolean => head.length === 1 && head[0]?.length === 0;

/** The cursor that a follower of this release pulls when a piece points to `next`. */
export const preferredCursor = (next: Cursor | null): Cursor | null =>
  next?.tag === 'head' && next.offset === textOffset ? valueCursor([]) : next;

/** Adds a piece after the head to a snapshot that is being received. */
export const joinedApp = (
  pieces: Pieces,
  { head, app }: { readonly head: readonly Uint8Array[]; readonly app: unknown },
  bytes: Uint8Array,
): E.Either<string, unknown> => (hasSplitHead(head) ? valuePieces : pieces).join(app, bytes);

const wholeImages = new WeakMap<Image, Image>();

const wholePieceAt = (pieces: Pieces, image: Image, at: Cursor, bytesMax: number): Piece | undefined => {
  const whole = wholeImages.get(image) ?? pieces.unsplit?.(image.app);
  if (whole === undefined) return undefined;
  wholeImages.set(image, whole);
  if (at.tag === 'head') {
    const { bytes, hasMore } = sliceOfParts(whole, at.offset - textOffset, bytesMax);
    return { bytes, next: hasMore ? { tag: 'head', offset: at.offset + bytesMax } : { tag: 'app', after: null } };
  }
  const piece = pieces.piece(whole.app, at.after, bytesMax);
  return piece && { bytes: piece.bytes, next: piece.next && { tag: 'app', after: piece.next } };
};

/** A piece of a split image; `undefined` for an invalid cursor. */
export const splitPieceAt = (pieces: Pieces, image: Image, at: Cursor, bytesMax: number): Piece | undefined => {
  if (at.tag === 'head' && at.offset < textOffset)
    return at.offset === 0 ? { bytes: new Uint8Array(), next: { tag: 'head', offset: textOffset } } : undefined;
  if (at.tag === 'head' || at.after?.[0] !== valueMark) return wholePieceAt(pieces, image, at, bytesMax);
  const piece = valuePieces.piece(image.app, at.after.length > 1 ? at.after.subarray(1) : null, bytesMax);
  return piece && { bytes: piece.bytes, next: piece.next && valueCursor(piece.next) };
};
