/** Log compaction and snapshot transfer (README.md, "Compaction and snapshots"). */
import { E, type EndPoint, equalBytes } from '../../../src/host/index.js';
import { catchUpFactor, compactionEntries } from '../shared/core.js';
import type { Config, Cursor, Entry, Peered } from '../shared/messages.js';
import { actions } from './actions.js';
import type { Replication } from './replication.js';
import type { Follower, ReceivedSnapshot, Server } from './server.js';

const isExpected = (expected: Cursor | null, at: Cursor): boolean => {
  if (expected?.tag === 'head') return at.tag === 'head' && at.offset === expected.offset;
  if (expected === null || at.tag === 'head') return false;
  if (expected.after === null || at.after === null) return expected.after === at.after;
  return equalBytes(expected.after, at.after);
};

/** Both sides of a snapshot transfer, and the compaction that makes one necessary. */
export class Snapshots {
  readonly #server: Server;
  readonly #replication: Replication;
  /** The applied index at the last look for entries to compact. */
  #lookedAt = 0;

  constructor(server: Server, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  /** Action `compact`. */
  compact(): void {
    const s = this.#server;
    const { log, parameters } = s;
    const enough = Math.min(compactionEntries, parameters.retainOpsMax);
    if (s.applied - this.#lookedAt < enough && log.bytes <= parameters.retainBytesMax) return;
    this.#lookedAt = s.applied;
    const base = this.#compactionTarget();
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
    s.record(actions.takeSnapshot);
    const { head, app } = s.front.capture();
    const lastTerm = s.log.termAt(s.applied) as number;
    s.outbound = { index: s.applied, lastTerm, config: s.log.configs[0] as Config, head, app };
    for (const { mode, address } of peers) if (mode === 'snapshot') this.#replication.offer(address);
  }

  onPull(peer: Follower, { index, at }: Peered<'pull'>): void {
    const s = this.#server;
    peer.active = true;
    if (s.outbound === null || s.outbound.index !== index) return;
    const { head, app } = s.outbound;
    const { pieceBytesMax } = s.parameters;
    const send = (bytes: Uint8Array, next: Cursor | null): void =>
      s.send(peer.address, { tag: 'piece', term: s.term, index, at, bytes, next });
    if (at.tag === 'head') {
      const end = at.offset + pieceBytesMax;
      send(
        head.subarray(at.offset, end),
        end >= head.length ? { tag: 'app', after: null } : { tag: 'head', offset: end },
      );
      return;
    }
    const piece = s.front.pieces.piece(app, at.after, pieceBytesMax);
    if (piece !== undefined) send(piece.bytes, piece.next === null ? null : { tag: 'app', after: piece.next });
  }

  onSnapshot(leader: EndPoint, { index, lastTerm, config }: Peered<'snapshot'>): void {
    const s = this.#server;
    if (s.log.matches(index, lastTerm)) {
      this.#acknowledge(leader, index);
      return;
    }
    if (s.inbound === null || s.inbound.index < index)
      s.inbound = { index, lastTerm, config, at: { tag: 'head', offset: 0 }, head: [], app: s.front.pieces.initial };
    this.#pull(leader, s.inbound);
  }

  onPiece(leader: EndPoint, { index, at, bytes, next }: Peered<'piece'>): void {
    const s = this.#server;
    const { inbound } = s;
    if (inbound === null || inbound.index !== index || !isExpected(inbound.at, at)) return;
    if (at.tag === 'head') s.inbound = { ...inbound, at: next, head: [...inbound.head, new Uint8Array(bytes)] };
    else {
      const joined = s.front.pieces.join(inbound.app, bytes);
      // Not simulated: only a faulty peer fails this check.
      s.inbound = E.isLeft(joined) ? null : { ...inbound, at: next, app: joined.right };
    }
    if (s.inbound !== null) this.#pull(leader, s.inbound);
  }

  /** Action `install`. */
  install(): void {
    const s = this.#server;
    if (s.inbound === null || s.inbound.at !== null) return;
    s.record(actions.install);
    const { index, lastTerm, config, head, app } = s.inbound;
    s.inbound = null;
    // Not simulated: rare; delayed appends must reach the snapshot's index during its transfer.
    if (s.log.matches(index, lastTerm)) return;
    // Not simulated: only a faulty peer fails this check.
    if (!s.front.install(index, { head: new Uint8Array(Buffer.concat(head)), app })) return;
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
      bytes -= (log.at(++base) as Entry).data.length;
    }
    return base;
  }
}
