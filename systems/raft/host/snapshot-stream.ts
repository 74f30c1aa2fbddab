/** Which pieces of a snapshot a leader sends to one follower (README.md, "Compaction and snapshots"). */
import { equalBytes } from '../../../src/host/index.js';
import type { Cursor, Peered } from '../shared/messages.js';
import { preferredCursor } from '../shared/split-image.js';

/** A piece with its position. */
export type Piece = Pick<Peered<'piece'>, 'at' | 'bytes' | 'next'>;

/** The leader stays at most this many times `pieceBytesMax` ahead. One step may have to build that much. */
const windowPieces = 8;

/** A shorter piece may be a single datagram, which would overtake the others. It waits for its own pull. */
const shortPieceShare = 1 / 16;

export const isExpected = (expected: Cursor | null, at: Cursor): boolean => {
  if (expected?.tag === 'head') return at.tag === 'head' && at.offset === expected.offset;
  if (expected === null || at.tag === 'head') return false;
  if (expected.after === null || at.after === null) return expected.after === at.after;
  return equalBytes(expected.after, at.after);
};

/** One follower's transfer, until it has also caught up with the log. The protocol knows nothing of it. */
export class SnapshotStream {
  readonly index: number;
  /** Whether the log after the follower's previous snapshot was compacted before it got there. */
  readonly isOutrun: boolean;
  /** The bytes that the follower has acknowledged, and the most that it ever had. A restart loses them. */
  receivedBytes = 0;
  receivedBytesMax = 0;
  /** The follower needs the entries after this one. */
  needed: number;
  /** When the follower last made progress, and when the leader last answered a pull. */
  progressMs: number;
  sentMs = -Infinity;
  #inFlight: { readonly at: Cursor; readonly length: number }[] = [];
  #next: Cursor | null = null;

  constructor(index: number, nowMs: number, isOutrun: boolean) {
    this.index = index;
    this.needed = index;
    this.progressMs = nowMs;
    this.isOutrun = isOutrun;
  }

  get isAllSent(): boolean {
    return this.#next === null;
  }

  /** A pull acknowledges the pieces before `at`. Returns whether any of them was in flight. */
  acknowledge(at: Cursor, nowMs: number): boolean {
    const all = this.#inFlight;
    if (isExpected(preferredCursor(this.#next), at)) this.#next = at;
    const count = isExpected(this.#next, at) ? all.length : all.findIndex((piece) => isExpected(piece.at, at));
    if (count <= 0) return false;
    for (const { length } of all.splice(0, count)) this.receivedBytes += length;
    this.receivedBytesMax = Math.max(this.receivedBytesMax, this.receivedBytes);
    this.progressMs = nowMs;
    return true;
  }

  /** Takes the pieces in flight for lost. */
  rewind(at: Cursor): void {
    // Counting the same pieces again would let a follower that repeats them raise the log's limits without end.
    if (!isExpected(this.#inFlight[0]?.at ?? this.#next, at)) this.receivedBytes = 0;
    this.#inFlight = [];
    this.#next = at;
  }

  /** Up to `count` further pieces, as far as the window allows. */
  take(count: number, pieceBytesMax: number, pieceAt: (at: Cursor) => Piece | undefined): readonly Piece[] {
    const pieces: Piece[] = [];
    while (this.#next !== null && pieces.length < count) {
      if (this.#inFlight.reduce((sum, { length }) => sum + length, 0) >= windowPieces * pieceBytesMax) break;
      const piece = pieceAt(this.#next);
      if (piece === undefined) break;
      if (this.#inFlight.length > 0 && piece.bytes.length < shortPieceShare * pieceBytesMax) break;
      pieces.push(piece);
      this.#inFlight.push({ at: piece.at, length: piece.bytes.length });
      this.#next = piece.next;
    }
    return pieces;
  }
}
