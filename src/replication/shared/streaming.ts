/** The limits of a state transfer (README.md, "Streaming"). */
import type { Cursor } from './messages.js';

/** The first protocol version in which a transfer keeps several pieces in flight, and retains the log after it. */
export const streamingVersion = 5;

/** The first protocol version in which the receivers of a large built-in store share one snapshot. */
export const sharedSnapshotVersion = 6;

/** The first protocol version in which a `join` counts only if it says that its sender is not behind. */
export const explicitJoinVersion = 7;

/** A sender stays at most this many times `pieceBytesMax` ahead. One step may have to build that much. */
export const windowPieces = 8;

/**
 * On a long link, a supply of batches or an unstreamed piece may have up to this many times `bytesMax`, within 2 MiB.
 * A limit that an operator has lowered below 64 KiB holds on every link.
 */
export const supplyScaleMax = (bytesMax: number): number =>
  bytesMax < 2 ** 16 ? 1 : Math.max(1, Math.min(8, Math.floor(2 ** 21 / bytesMax)));

/** The most pieces that answer one request, so that the number in flight doubles with each round trip. */
export const piecesPerRequest = 2;

/**
 * A piece below this fraction of `pieceBytesMax` waits for its own request. As a single datagram, it would overtake
 * the pieces before it, and the receiver would drop it.
 */
export const shortPieceShare = 1 / 16;

/** The engine's timeouts for which a sender waits for progress: before the first acknowledgement, and after it. */
export const idleEpochsMax = { offered: 10, begun: 30 } as const;

/** The multiples of `transferTriesMax` progress checks after which a receiver asks again, and gives up. */
export const retryRounds: readonly number[] = [1, 2, 4];
export const giveUpRound = 6;

/**
 * How far the log may exceed its limits for a receiver that has acknowledged `receivedBytes`. Host and judge each hold
 * the log, so it costs at most the memory of one more store.
 */
export const logAllowance = (receivedBytes: number): { readonly bytes: number; readonly ops: number } => ({
  bytes: Math.floor(receivedBytes / 2),
  ops: Math.floor(receivedBytes / 4096),
});

/** A sender's position in a transfer. Sizes count the bytes of pieces. */
export interface Stream {
  /** The first piece that has not been sent; null after the last. */
  readonly next: Cursor | null;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** The engine's timeouts since the receiver last made progress. */
  readonly idleEpochs: number;
  /** Whether the receiver has the state, and needs only the log from `Outbound.opn` on. */
  readonly isInstalled: boolean;
}
