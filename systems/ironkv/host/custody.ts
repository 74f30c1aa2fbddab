/**
 * The two-phase transfer of pieces. A recipient holds a piece until the sender settles it. A sender can take a piece
 * back until the recipient's ack arrives (README.md, "settle", "takeBack").
 */
import { textOfKey } from '../shared/commands.js';
import type { Delegate } from '../shared/delegate.js';
import type { Body, Pair } from '../shared/messages.js';
import type { Cluster } from './cluster.js';
import type { Deliveries } from './deliveries.js';
import type { Holdings, Mover } from './mover.js';
import type { StepScope } from './step-scope.js';
import type { ValueStore } from './value-store.js';

type Settlement = Extract<Body, { tag: 'settle' }>;

const endOf = ({ hi }: Delegate): string | null => (hi === null ? null : textOfKey(hi));

/** The key of a piece in `held`. */
const placeOf = (sender: number, seqno: number): string => `${sender}/${seqno}`;

/** This host's unsettled pieces, both received and sent. */
export class Custody {
  /** Received pieces that are not yet settled, by sender's index and seqno. */
  readonly held = new Map<string, Delegate>();
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #holdings: Holdings;
  readonly #values: ValueStore;
  readonly #mover: Mover;

  constructor(cluster: Cluster, scope: StepScope, holdings: Holdings, values: ValueStore, mover: Mover) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#holdings = holdings;
    this.#values = values;
    this.#mover = mover;
  }

  /** Holds a received piece. It must not be served yet, because the sender may still take it back. */
  hold(sender: number, seqno: number, piece: Delegate): void {
    const place = placeOf(sender, seqno);
    this.held.set(place, piece);
    this.#scope.touchAt('held', place);
  }

  /** Whether the `settle` is valid: it gives this host no key that it already owns, and no key twice. */
  isRight(sender: number, settlement: Settlement): boolean {
    const { map } = this.#holdings;
    const pieces = [...this.#settled(sender, settlement)].flatMap(({ piece, isMine }) => (isMine ? [piece] : []));
    let free: string | null = '';
    for (const piece of pieces.sort((a, b) => Buffer.compare(a.lo, b.lo))) {
      const lo = textOfKey(piece.lo);
      // Not simulated: only a faulty peer fails this check.
      if (free === null || lo < free) return false;
      free = endOf(piece);
      // Not simulated: only a faulty peer fails this check.
      if (map.ownsAny(this.#cluster.myIndex, lo, free)) return false;
    }
    return true;
  }

  /** Applies a `settle`: takes in the pieces that it covers, and discards those that were taken back. */
  settle(sender: number, settlement: Settlement): void {
    for (const { place, piece, isMine } of [...this.#settled(sender, settlement)]) {
      this.held.delete(place);
      this.#scope.touchAt('held', place);
      if (isMine) this.#own(piece);
    }
  }

  /** Sends `settle` to each peer that has acknowledged pieces that it does not own yet, if flow control allows. */
  tellWhose(): void {
    for (const [index, peer] of this.#deliveries.peers) {
      const { acked } = peer;
      const come = peer.pieces.filter(({ seqno }) => seqno <= acked);
      if (come.length === 0 || !this.#deliveries.hasRoom(index)) continue;
      this.#scope.record({ action: 'settle', witness: index });
      const takenBack = come.filter((piece) => piece.takenBack).map(({ seqno }) => seqno);
      peer.pieces = peer.pieces.slice(come.length);
      const seqno = this.#deliveries.send(index, { tag: 'settle', upTo: acked, takenBack });
      this.#mover.awaitSettlement(index, acked, seqno);
    }
  }

  /** Takes back the pieces that the host at `index` has not acknowledged, and cancels all moves to it. */
  takeBack(index: number): void {
    const peer = this.#deliveries.peers.get(index);
    if (peer === undefined) return;
    const { acked, unacked } = peer;
    peer.pieces = peer.pieces.map((piece) => {
      if (piece.seqno <= acked || piece.takenBack) return piece;
      this.#own(unacked[piece.seqno - acked - 1] as Delegate);
      return { seqno: piece.seqno, takenBack: true };
    });
    this.#scope.touchAt('peers', index);
    this.#mover.takenBack(index);
  }

  get #deliveries(): Deliveries {
    return this.#holdings.deliveries;
  }

  /** The held pieces that a `settle` covers. After a restart, their order is arbitrary. */
  *#settled(sender: number, { upTo, takenBack }: Settlement) {
    for (const [place, piece] of this.held) {
      const [from, seqno] = place.split('/').map(Number) as [number, number];
      if (from === sender && seqno <= upTo) yield { place, piece, isMine: !takenBack.includes(seqno) };
    }
  }

  #own(piece: Delegate): void {
    const { map, table, ttls } = this.#holdings;
    map.assign(textOfKey(piece.lo), endOf(piece), this.#cluster.myIndex);
    this.#scope.touch('map');
    for (const { key, value } of piece.pairs) {
      const text = textOfKey(key);
      table.set(text, this.#values.copy(value));
      this.#scope.touchAt('table', text);
    }
    // TTLs were paused in transit.
    for (const { pair, leftMs } of piece.ttls) ttls.give(textOfKey((piece.pairs[pair] as Pair).key), leftMs);
  }
}
