/** Log compaction and snapshot transfer (README.md, "Compaction and snapshots"). */

import { E, type EndPoint } from '../../../src/host/index.js';
import { DiscardedCopies } from '../../../src/replication/host/index.js';
import { headDigestOf, sliceOfParts } from '../../../src/replication/shared/index.js';
import { catchUpFactor, compactionEntries, joinedHead, snapshotIdleTimeouts } from '../shared/core.js';
import type { Config, Cursor, Entry, Peered } from '../shared/messages.js';
import {
  isSplit,
  isWorthSplitting,
  joinedApp,
  preferredCursor,
  splitImage,
  splitPieceAt,
} from '../shared/split-image.js';
import { digestAt, hashAssembled, pieceWithDigest, verifierOf } from '../shared/verified-image.js';
import { actions } from './actions.js';
import { FailedCopies } from './failed-copies.js';
import type { Replication } from './replication.js';
import type { Follower, ReceivedSnapshot, SentSnapshot, Server } from './server.js';
import { isExpected, type Piece, SnapshotStream } from './snapshot-stream.js';

/** A group's member is silent while it installs a snapshot, for a time that grows with the number of keys. */
const installTimeouts = 10 * snapshotIdleTimeouts;

/** Both sides of a snapshot transfer, and the compaction that makes one necessary. */
export class Snapshots {
  readonly discarded: DiscardedCopies;
  readonly failed = new FailedCopies();
  readonly #server: Server;
  readonly #replication: Replication;
  /** The applied index at the last look for entries to compact. */
  #lookedAt = 0;
  readonly #streams = new WeakMap<Follower, SnapshotStream>();
  /** The sender of the last piece that was taken. */
  #sender: EndPoint | undefined;
  /** The result of `choosePieces` for the pull that is being consumed. */
  #chosen: readonly Piece[] | undefined;

  constructor(server: Server, replication: Replication) {
    this.discarded = new DiscardedCopies(server.me);
    this.#server = server;
    this.#replication = replication;
  }

  /** Action `compact`. It drops at least the entries up to `baseMin`, which must be applied. */
  compact(baseMin = 0): void {
    const s = this.#server;
    const { log, parameters } = s;
    if (s.lead !== null) for (const peer of s.lead.peers) this.#follow(peer);
    const enough = Math.min(compactionEntries, parameters.retainOpsMax);
    if (baseMin <= log.base && s.applied - this.#lookedAt < enough && log.bytes <= parameters.retainBytesMax) return;
    this.#lookedAt = s.applied;
    const base = Math.max(baseMin, this.#compactionTarget());
    if (base === log.base) return;
    s.record({ action: 'compact', witness: base });
    log.compactTo(base);
    for (const peer of s.lead?.peers ?? []) {
      if (peer.next > base) continue;
      peer.next = base + 1;
      if (peer.mode === 'stream') peer.mode = 'probe';
    }
  }

  /** Action `takeSnapshot`, of a leader. */
  take(peers: readonly Follower[]): void {
    const s = this.#server;
    if (s.outbound !== null && s.outbound.index >= s.log.base) return;
    if (!peers.some(({ mode }) => mode === 'snapshot')) return;
    const state = s.front.plainState?.();
    const splits = isWorthSplitting(state);
    const { head, tail, app, headState } = splits ? splitImage(state) : s.front.capture();
    const hasDigest = headState !== undefined && s.front.maySendDigest?.() !== false;
    s.record(
      hasDigest || splits ? { ...actions.takeSnapshot, witness: hasDigest ? { splits } : true } : actions.takeSnapshot,
    );
    const lastTerm = s.log.termAt(s.applied) as number;
    s.outbound = { index: s.applied, lastTerm, config: s.log.configs[0] as Config, head, ...(tail && { tail }), app };
    if (hasDigest) s.outbound = { ...s.outbound, headDigest: headDigestOf(headState) };
    for (const { mode, address } of peers) if (mode === 'snapshot') this.#replication.offer(address);
  }

  /** The transfers that the leader is sending, for monitoring. */
  get transfers(): readonly { readonly to: EndPoint; readonly doneBytes: number; readonly isOutrun: boolean }[] {
    return (this.#server.lead?.peers ?? []).flatMap((peer) => {
      const stream = this.#streams.get(peer);
      if (stream === undefined || !this.#isLive(stream)) return [];
      const isOutrun = stream.isOutrun || stream.needed < this.#server.log.base;
      const { head = [], tail = [] } = this.#server.outbound ?? {};
      const headBytes = tail.reduce((sum: number, { length }) => sum + length, head.length);
      return [{ to: peer.address, doneBytes: stream.receivedBytes, headBytes, isOutrun }];
    });
  }

  /** The silent followers whose transfer survives a quorum check. */
  get awaited(): readonly EndPoint[] {
    const waits = (peer: Follower): boolean => {
      const stream = this.#streams.get(peer);
      return !peer.active && peer.mode === 'snapshot' && stream !== undefined && this.#isLive(stream);
    };
    return (this.#server.lead?.peers ?? []).filter(waits).map(({ address }) => address);
  }

  /**
   * The witness of a pull: the pieces that `onPull` then sends. Without a transport that keeps them in order, there is
   * none, and each pull gets its own piece.
   */
  choosePieces(source: EndPoint, { term, index, at }: Peered<'pull'>): readonly Cursor[] | undefined {
    const s = this.#server;
    const peer = s.follower(source);
    this.#chosen = undefined;
    if (s.links === undefined || s.front.mayStream?.() === false) return undefined;
    if (peer?.mode !== 'snapshot' || term !== s.term || s.outbound?.index !== index) return undefined;
    let stream = this.#streams.get(peer);
    if (stream?.index !== index) {
      stream = new SnapshotStream(
        index,
        s.now,
        stream !== undefined && this.#isLive(stream) && stream.needed < s.log.base,
      );
      this.#streams.set(peer, stream);
    }
    this.#chosen = [];
    const isProgress = stream.acknowledge(at, s.now);
    if (!isProgress) {
      // The follower repeats its pull for every heartbeat, although the piece is usually on its way.
      if (s.links.isSendingTo(source)) stream.sentMs = Math.max(stream.sentMs, s.now - s.parameters.heartbeatPeriodMs);
      if (s.now < stream.sentMs + s.parameters.electionTimeoutMs) return [];
      stream.rewind(at);
    }
    stream.sentMs = s.now;
    this.#chosen = stream.take(isProgress ? 2 : 1, s.parameters.pieceBytesMax, (from) => this.#pieceAt(from));
    return this.#chosen.map((piece) => piece.at);
  }

  onPull(peer: Follower, { index, at }: Peered<'pull'>): void {
    const s = this.#server;
    peer.active = true;
    if (s.outbound === null || s.outbound.index !== index) return;
    this.failed.pulled(peer, s.term, index, at);
    for (const piece of this.#chosen ?? [this.#pieceAt(at)])
      if (piece !== undefined) s.send(peer.address, { tag: 'piece', term: s.term, index, ...piece });
    this.#chosen = undefined;
  }

  #pieceAt(at: Cursor): Piece | undefined {
    const outbound = this.#server.outbound as SentSnapshot;
    const piece = pieceWithDigest(outbound, at, () => this.#dataAt(outbound, at));
    return piece && { at, bytes: piece.bytes, next: piece.next };
  }

  #dataAt(outbound: SentSnapshot, at: Cursor): Piece | undefined {
    const { parameters, front } = this.#server;
    if (isSplit(outbound)) {
      const piece = splitPieceAt(front.pieces, outbound, at, parameters.pieceBytesMax);
      return piece && { at, ...piece };
    }
    if (at.tag === 'head') {
      const { bytes, hasMore } = sliceOfParts(outbound, at.offset, parameters.pieceBytesMax);
      return {
        at,
        bytes,
        next: hasMore ? { tag: 'head', offset: at.offset + bytes.length } : { tag: 'app', after: null },
      };
    }
    const piece = front.pieces.piece(outbound.app, at.after, parameters.pieceBytesMax);
    return piece && { at, bytes: piece.bytes, next: piece.next === null ? null : { tag: 'app', after: piece.next } };
  }

  #isLive({ receivedBytesMax, progressMs }: SnapshotStream, timeouts = snapshotIdleTimeouts): boolean {
    const { now, parameters } = this.#server;
    return receivedBytesMax > 0 && now - progressMs < timeouts * parameters.electionTimeoutMs;
  }

  /** Follows a peer through the log after its snapshot, until it has caught up. */
  #follow(peer: Follower): void {
    const s = this.#server;
    const stream = peer.mode === 'stream' ? this.#streams.get(peer) : undefined;
    if (stream === undefined) return;
    if (peer.next > s.applied) this.#streams.delete(peer);
    else if (peer.match > stream.needed) [stream.needed, stream.progressMs] = [peer.match, s.now];
  }

  /**
   * Whether the receiver of a snapshot needs the entries after `base`, and they are within its allowance. Host and
   * judge each hold the log, so half of the received bytes cost at most the memory of one more store.
   */
  #isPinned(base: number, bytes: number): boolean {
    const { lead, applied, parameters } = this.#server;
    for (const peer of lead?.peers ?? []) {
      const stream = this.#streams.get(peer);
      if (stream?.needed !== base) continue;
      if (!this.#isLive(stream, stream.isAllSent ? installTimeouts : snapshotIdleTimeouts)) continue;
      const fits = bytes <= catchUpFactor * parameters.retainBytesMax + stream.receivedBytesMax / 2;
      if (fits && applied - base <= catchUpFactor * parameters.retainOpsMax + stream.receivedBytesMax / 4096)
        return true;
    }
    return false;
  }

  /** The witness of an offer: no pieces, while the follower pauses after a copy from this leader. */
  chooseToPause(leader: EndPoint): readonly Cursor[] | undefined {
    return this.discarded.isPaused(leader, this.#server.now) ? [] : undefined;
  }

  onSnapshot(leader: EndPoint, { index, lastTerm, config }: Peered<'snapshot'>): void {
    const s = this.#server;
    if (s.log.matches(index, lastTerm)) {
      this.#acknowledge(leader, index);
      return;
    }
    if (this.discarded.isPaused(leader, s.now)) return;
    if (s.inbound === null || s.inbound.index < index)
      s.inbound = { index, lastTerm, config, at: { tag: 'head', offset: 0 }, head: [], app: s.front.pieces.initial };
    this.#pull(leader, s.inbound);
  }

  onPiece(leader: EndPoint, { index, at, bytes, next }: Peered<'piece'>): void {
    const s = this.#server;
    const { inbound } = s;
    if (inbound === null || inbound.index !== index || !isExpected(inbound.at, at)) return;
    const digest = digestAt(at);
    this.#sender = leader;
    if (digest !== undefined) s.inbound = { ...inbound, at: null, digest };
    else if (at.tag === 'head')
      s.inbound = { ...inbound, at: preferredCursor(next), head: [...inbound.head, new Uint8Array(bytes)] };
    else {
      const joined = joinedApp(s.front.pieces, inbound, bytes);
      // Not simulated: only a faulty peer fails this check.
      s.inbound = E.isLeft(joined) ? null : { ...inbound, at: next, app: joined.right };
      if (E.isLeft(joined)) this.discarded.add(leader, 'refused', s.now);
      else hashAssembled(s.front.pieces, inbound, joined.right, bytes);
    }
    if (s.inbound !== null) this.#pull(leader, s.inbound);
  }

  /** Action `install`. Throws `CopyDiffers`. */
  install(): void {
    const s = this.#server;
    if (s.inbound === null || s.inbound.at !== null) return;
    s.record(actions.install);
    const { index, lastTerm, config, head, app } = s.inbound;
    const verifies = verifierOf(s.inbound);
    s.inbound = null;
    // Not simulated: rare; delayed appends must reach the snapshot's index during its transfer.
    if (s.log.matches(index, lastTerm)) return;
    const image = { head: joinedHead(head), app };
    if ((isSplit(image) && verifies?.(splitImage(app)) === false) || !s.front.install(index, image, verifies)) {
      if (this.#sender !== undefined) this.discarded.add(this.#sender, verifies ? 'differs' : 'refused', s.now);
      return;
    }
    this.discarded.installed();
    s.log.resetTo(index, lastTerm, config);
    s.commit = index;
    s.applied = index;
    if (s.leader !== null) this.#acknowledge(s.leader, index);
  }

  #pull(leader: EndPoint, { index, at }: ReceivedSnapshot): void {
    if (at !== null) this.#server.send(leader, { tag: 'pull', term: this.#server.term, index, at });
  }

  #acknowledge(leader: EndPoint, match: number): void {
    const s = this.#server;
    s.send(leader, { tag: 'appended', term: s.term, life: s.life, match, round: 0 });
  }

  /** Drops what every follower has, and what exceeds the limits. A follower that is catching up gets higher limits. */
  #compactionTarget(): number {
    const s = this.#server;
    const { log, applied, parameters } = s;
    const stable = s.lead === null ? s.stable : this.#replication.stableIndex;
    let needed = s.outbound?.index ?? applied;
    for (const { mode, match } of s.lead?.peers ?? []) if (mode === 'stream' && match < needed) needed = match;
    let { base, bytes } = log;
    while (base < applied) {
      const factor = base >= needed ? catchUpFactor : 1;
      const isOver = applied - base > factor * parameters.retainOpsMax || bytes > factor * parameters.retainBytesMax;
      if (!isOver && base >= stable) break;
      if (isOver && this.#isPinned(base, bytes)) break;
      bytes -= (log.at(++base) as Entry).data.length;
    }
    return base;
  }
}
