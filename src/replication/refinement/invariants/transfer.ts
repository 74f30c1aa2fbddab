/** Invariants about what a lagging replica is sent. */
import { type ClusterInvariant, everyPacket } from '../../../refinement/cluster/cluster.js';
import { equalValues } from '../../../refinement/values/index.js';
import { equalBytes } from '../../../spec/bytes.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import type { ServiceReplica } from '../../protocol/state.js';
import { type Cursor, digestOf, type Message, type ServiceMessage, versionOf } from '../../shared/messages.js';
import { supplyScaleMax } from '../../shared/streaming.js';
import type { ServiceCluster, ServiceHistory } from '../history/history.js';

type Invariant = ClusterInvariant<ServiceReplica, ServiceMessage, ServiceHistory>;

/** A packet's source if it is a replica. Nothing is claimed of other senders. */
const senderOf = (p: Packet<unknown>, c: ServiceCluster): EndPoint | undefined =>
  c.hosts.has(p.source) ? p.source : undefined;

export const suppliedOperationsWereChosen: Invariant = everyPacket(
  'the batches of a catch-up were chosen, and its sender executed no more than was chosen',
  'src/replication/README.md, "catchUpRequest"; IronFleet RSL, Chosen: DecidedOperationWasChosen',
  'catchUpSupply',
  (p, c) => {
    const sender = senderOf(p, c);
    if (sender === undefined) return undefined;
    const { opn, batches, opsComplete } = p.message;
    if (opsComplete >= c.history.folds.length) return { sender, opsComplete, chosen: c.history.folds.length - 1 };
    for (const [i, batch] of batches.entries()) {
      const chosen = c.history.chosen.get(opn + i);
      if (chosen === undefined || !equalBytes(chosen, batch))
        return { sender, opn: opn + i, chosen: chosen === undefined ? 'nothing' : 'another batch' };
    }
    return undefined;
  },
);

/**
 * The expected piece at a cursor. It costs only as much as the piece, because the encoded sessions are cached and the
 * application splits its own state.
 */
const foldedPiece = (
  { opn, at }: Message<'statePiece'>,
  history: ServiceHistory,
  version: number,
  scale = 1,
): FoldedPiece | undefined => {
  const { app, parameters } = history.configuration;
  const fold = history.folds[opn];
  const sessions = history.sessionsAt(opn);
  if (fold === undefined || sessions === undefined) return undefined;
  if (at.tag === 'app') {
    const piece = app.piece(fold.app, at.after, parameters.pieceBytesMax * scale, version);
    return piece && { bytes: piece.bytes, next: piece.next === null ? null : { tag: 'app', after: piece.next } };
  }
  const end = Math.min(sessions.length, at.offset + parameters.pieceBytesMax);
  if (at.offset >= end) return undefined;
  const rest: Cursor = end < sessions.length ? { tag: 'sessions', offset: end } : { tag: 'app', after: null };
  return { bytes: sessions.subarray(at.offset, end), next: rest };
};

interface FoldedPiece {
  readonly bytes: Uint8Array;
  readonly next: Cursor | null;
}

export const piecesAreOfTheFold: Invariant = everyPacket(
  'a state transfer chunk and its digest match the state after the chosen operations',
  'IronFleet RSL, Execution: TransferredStateAlwaysValid; src/replication/README.md, "The state on the wire"',
  'statePiece',
  (p, c) => {
    const sender = senderOf(p, c);
    if (sender === undefined) return undefined;
    const { opn, at, bytes, next, digest } = p.message;
    const scaleMax =
      p.message.offset === undefined ? supplyScaleMax(c.history.configuration.parameters.pieceBytesMax) : 1;
    const pieceIn = (version: number): FoldedPiece | undefined => {
      let scaled = foldedPiece(p.message, c.history, version);
      for (let scale = 2; scale <= scaleMax && scaled !== undefined && !equalValues(scaled.next, next); scale++)
        scaled = foldedPiece(p.message, c.history, version, scale);
      return scaled;
    };
    // A sender splits the state as its present protocol version does, which may be later than that of the state.
    const versions = new Set(c.history.folds.slice(opn).flatMap((fold) => (fold ? versionOf(fold.membership) : [])));
    const pieces = [...versions].flatMap((version) => pieceIn(version) ?? []);
    const piece = pieces.find((one) => equalBytes(one.bytes, bytes) && equalValues(one.next, next)) ?? pieces[0];
    if (piece === undefined) return { sender, opn, at, chosen: c.history.folds.length - 1 };
    const same = equalBytes(piece.bytes, bytes);
    const sameNext = equalValues(piece.next, next);
    const sameDigest = equalBytes(digestOf(bytes), digest);
    return same && sameNext && sameDigest ? undefined : { sender, opn, at, same, sameNext, sameDigest };
  },
);
