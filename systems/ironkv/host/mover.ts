/** Handles admin commands to move ranges, and sends the ranges piece by piece. */
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { add } from '../../../src/spec/nat.js';
import { bytesOfKey, textOfKey } from '../shared/commands.js';
import { delegateOf } from '../shared/delegate.js';
import type { Message, MoveStatus, Pair, ShardRefusal, ShardVerdict } from '../shared/messages.js';
import type { Cluster } from './cluster.js';
import type { DelegationMap } from './delegation-map.js';
import type { Deliveries } from './deliveries.js';
import type { KeyVersions } from './key-versions.js';
import type { OrderedTable } from './ordered-table.js';
import { knowledgeOf, type SessionEntry, type SessionTable } from './session-table.js';
import type { StepScope } from './step-scope.js';
import type { Ttls } from './ttls.js';

/** An outgoing move. Bounds are key texts, and a null `hi` means unbounded. */
export interface Move {
  readonly administrator: EndPoint;
  readonly seqno: number;
  /** `[next, hi)` has yet to be sent. */
  next: string | null;
  readonly hi: string | null;
  /** The index of a host. */
  readonly recipient: number;
  /** Null until the last piece is sent, then that piece's seqno, and finally the seqno of its `settle`. */
  last: number | null;
}

/** An administrator's latest command and its verdict. */
export interface ShardOrder {
  readonly seqno: number;
  readonly verdict: 'accepted' | ShardRefusal;
}

/** A move that has keys left to send. */
type OpenMove = Move & { next: string };

const isOpen = (move: Move): move is OpenMove => move.last === null;

/** The size counted per pair in addition to its key and value. */
const pairOverheadBytes = 16;

const boundOf = (text: string | null): Uint8Array | null => (text === null ? null : bytesOfKey(text));

/** The host state that moves read and modify. */
export interface Holdings {
  readonly table: OrderedTable;
  readonly ttls: Ttls;
  readonly versions: KeyVersions;
  readonly map: DelegationMap;
  readonly sessions: SessionTable;
  readonly deliveries: Deliveries;
  readonly snapshots: { readonly isPaused: boolean };
}

/** The moves from one host, in the order of acceptance. */
export class Mover {
  readonly moves: Move[] = [];
  readonly shards = new Map<EndPoint, ShardOrder>();
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #holdings: Holdings;
  /** No piece is sent before this time. */
  #restsUntilMs = 0;
  /** The recipient of the last piece. */
  #lastServed = -1;

  constructor(cluster: Cluster, scope: StepScope, holdings: Holdings) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#holdings = holdings;
  }

  /** Handles a command to move a range. Returns the verdict, or `undefined` if a later command has superseded it. */
  order(source: EndPoint, shard: Message<'shard'>): ShardVerdict | undefined {
    return this.#once(source, shard.seqno, () => this.#decide(source, shard));
  }

  /** Handles a command to cancel the moves to a host, by calling `takeBack`. Returns a verdict as `order` does. */
  orderBack(
    source: EndPoint,
    { seqno, recipient }: Message<'takeBack'>,
    takeBack: (index: number) => void,
  ): ShardVerdict | undefined {
    return this.#once(source, seqno, () => {
      const index = this.#cluster.indexOf.get(recipient);
      const verdict = index === undefined ? 'UNKNOWN_HOST' : recipient === this.#cluster.me ? 'SAME_HOST' : 'accepted';
      if (index !== undefined && verdict === 'accepted') takeBack(index);
      this.shards.set(source, { seqno, verdict });
      this.#scope.touchAt('shards', source);
      return verdict === 'accepted' ? 'done' : verdict;
    });
  }

  /** Decides a new command. A repeated command gets its current verdict. */
  #once(source: EndPoint, seqno: number, decide: () => ShardVerdict): ShardVerdict | undefined {
    if (!this.#cluster.indexOf.has(source) && !this.#cluster.administrators.has(source)) return 'NOT_ADMINISTRATOR';
    const last = this.shards.get(source);
    if (last === undefined || last.seqno < seqno) return decide();
    if (last.seqno > seqno) return undefined;
    if (last.verdict !== 'accepted') return last.verdict;
    const moving = this.moves.some((move) => move.administrator === source && move.seqno === seqno);
    return moving ? 'moving' : 'done';
  }

  /**
   * Sends at most one `delegate` or `inform`, to the next recipient in turn, and then pauses. This keeps steps short,
   * and bounds the share of time that moves take on this host and on each recipient.
   */
  handOver(): void {
    if (this.moves.length === 0 || this.#scope.now < this.#restsUntilMs) return;
    const position = this.#nextPosition();
    if (position === undefined) return;
    const move = this.moves[position] as OpenMove;
    this.#lastServed = move.recipient;
    this.#restsUntilMs = add(this.#scope.now, this.#cluster.parameters.delegateRestMs);
    this.#handOverPiece(position, move);
  }

  // Not simulated: only replicated IronKV takes this path.
  /** For a replicated host: the position of the move whose turn it is at `nowMs`, if any. */
  dueMove(nowMs: number): number | undefined {
    return nowMs < this.#restsUntilMs ? undefined : this.#nextPosition();
  }

  // Not simulated: only replicated IronKV takes this path.
  /** For a replicated host: takes this action for the move at `position`, if it is enabled. */
  perform(action: 'inform' | 'delegate', position: number): void {
    const move = this.moves[position];
    if (move === undefined || !isOpen(move) || !this.#isReady(move.recipient)) return;
    const { sessionsPerMessageMax: newsMax, delegateRestMs: restMs } = this.#cluster.parameters;
    const { sessions, deliveries } = this.#holdings;
    const hasMoreNews = sessions.changedAfter(deliveries.peer(move.recipient).told, newsMax + 1).length > newsMax;
    if (hasMoreNews !== (action === 'inform')) return;
    [this.#lastServed, this.#restsUntilMs] = [move.recipient, add(this.#scope.now, restMs)];
    this.#handOverPiece(position, move);
  }

  /** When `handOver` is next due, or `Infinity` if there are no moves or all are waiting for acks. */
  wakeAtMs(): number {
    return this.moves.length > 0 && this.#nextPosition() !== undefined ? this.#restsUntilMs : Number.POSITIVE_INFINITY;
  }

  /** Completes the moves whose final `settle` is covered by a peer's ack of `seqno`. */
  acknowledged(index: number, seqno: number): void {
    const { pieces } = this.#holdings.deliveries.peer(index);
    this.#drop(({ recipient, last }) => {
      if (recipient !== index || last === null || last > seqno) return false;
      // While the last piece is unsettled, the recipient does not own it yet.
      return !pieces.some((piece) => piece.seqno === last);
    });
  }

  /**
   * Called when a `settle` with `seqno` is sent to a peer. Each move to that peer whose last piece is acknowledged now
   * completes when this `settle` is acknowledged.
   */
  awaitSettlement(index: number, acked: number, seqno: number): void {
    for (const move of this.moves) {
      if (move.recipient !== index || move.last === null || move.last > acked) continue;
      move.last = seqno;
      this.#scope.touch('moves');
    }
  }

  /** Cancels the moves to the host at `index`. Their unsent keys stay here. */
  takenBack(index: number): void {
    this.#drop(({ recipient, administrator, seqno }) => {
      if (recipient !== index) return false;
      this.#refuseLater(administrator, seqno, 'TAKEN_BACK');
      return true;
    });
  }

  /** Cancels the moves that still have keys to send to a host that is no longer a member. */
  cutMovesToLeavers(): void {
    this.#drop(({ last, recipient, administrator, seqno }) => {
      if (last !== null || this.#cluster.standingOf(recipient) === 'member') return false;
      this.#refuseLater(administrator, seqno, 'HAS_LEFT');
      return true;
    });
  }

  /** Drops the moves to a host that has left. It had received all their pieces. */
  forget(index: number): void {
    this.#drop(({ recipient }) => recipient === index);
  }

  /** The moves, in the form of a status reply. */
  status(): MoveStatus[] {
    return this.moves.map(({ administrator, seqno, next, hi, recipient, last }) => ({
      administrator,
      seqno,
      next: last === null ? boundOf(next) : null,
      hi: boundOf(hi),
      recipient,
    }));
  }

  /** Changes the verdict of an accepted command that can no longer complete. */
  #refuseLater(administrator: EndPoint, seqno: number, verdict: ShardRefusal): void {
    if (this.shards.get(administrator)?.seqno !== seqno) return;
    this.shards.set(administrator, { seqno, verdict });
    this.#scope.touchAt('shards', administrator);
  }

  #drop(isOver: (move: Move) => boolean): void {
    let kept = 0;
    for (const move of this.moves) if (!isOver(move)) this.moves[kept++] = move;
    if (kept === this.moves.length) return;
    this.moves.length = kept;
    this.#scope.touch('moves');
  }

  #decide(source: EndPoint, shard: Message<'shard'>): ShardVerdict {
    const lo = textOfKey(shard.lo);
    const hi = shard.hi === null ? null : textOfKey(shard.hi);
    const recipient = this.#cluster.indexOf.get(shard.recipient);
    const verdict = this.#verdict(lo, hi, recipient);
    this.shards.set(source, { seqno: shard.seqno, verdict });
    this.#scope.touchAt('shards', source);
    if (verdict !== 'accepted') return verdict;
    // `recipient` is defined, or the verdict would be `UNKNOWN_HOST`.
    const move = {
      administrator: source,
      seqno: shard.seqno,
      next: lo,
      hi,
      recipient: recipient as number,
      last: null,
    };
    this.moves.push(move);
    this.#scope.touch('moves');
    return 'moving';
  }

  #verdict(lo: string, hi: string | null, recipient: number | undefined): 'accepted' | ShardRefusal {
    const { keyBytesMax, movesMax } = this.#cluster.parameters;
    if (lo.length > keyBytesMax || (hi !== null && (hi.length > keyBytesMax || lo >= hi))) return 'BAD_RANGE';
    if (recipient === undefined) return 'UNKNOWN_HOST';
    if (recipient === this.#cluster.myIndex) return 'SAME_HOST';
    if (this.#cluster.standingOf(recipient) !== 'member') return 'HAS_LEFT';
    if (!this.#holdings.map.ownsAll(this.#cluster.myIndex, lo, hi)) return 'NOT_OWNER';
    const meets = (move: Move): boolean =>
      isOpen(move) && (move.hi === null || lo < move.hi) && (hi === null || move.next < hi);
    if (this.moves.some(meets)) return 'ALREADY_MOVING';
    return this.moves.length >= movesMax ? 'TOO_MANY_MOVES' : 'accepted';
  }

  /** The position of the oldest move to the next ready recipient, in round-robin order by index. */
  #nextPosition(): number | undefined {
    let best: number | undefined;
    let bestTurn = Number.POSITIVE_INFINITY;
    const hosts = this.#cluster.hosts.length;
    for (let position = 0; position < this.moves.length; position++) {
      const move = this.moves[position] as Move;
      if (!isOpen(move) || !this.#isReady(move.recipient)) continue;
      const turn = (move.recipient - this.#lastServed - 1 + hosts) % hosts;
      if (turn < bestTurn) [best, bestTurn] = [position, turn];
    }
    return best;
  }

  /**
   * Whether a piece may be sent to the peer. The roster must be sent first, because the peer discards sessions opened
   * by hosts that it does not know, and a piece with the empty key puts it in charge of membership changes.
   */
  #isReady(recipient: number): boolean {
    const { deliveries } = this.#holdings;
    if (this.#holdings.snapshots.isPaused) return false;
    if (!deliveries.hasRoomForBytes(recipient)) return false;
    const { introduced, pieces, acked } = deliveries.peer(recipient);
    // Settle acked pieces first, which limits how many pieces a recipient holds.
    return introduced >= this.#cluster.roster.version && pieces.every(({ seqno }) => seqno > acked);
  }

  #handOverPiece(position: number, move: OpenMove): void {
    const { sessions, deliveries } = this.#holdings;
    const { sessionsPerMessageMax } = this.#cluster.parameters;
    const { told } = deliveries.peer(move.recipient);
    const news = sessions.changedAfter(told, sessionsPerMessageMax + 1);
    if (news.length > sessionsPerMessageMax) this.#inform(position, move, news.slice(0, sessionsPerMessageMax));
    else this.#delegate(position, move, news);
  }

  // Sends session updates that would not fit in a delegate.
  #inform(position: number, { recipient }: OpenMove, news: readonly SessionEntry[]): void {
    const { sessions, deliveries } = this.#holdings;
    this.#scope.record({ action: 'inform', witness: position });
    deliveries.peer(recipient).told = (news.at(-1) as SessionEntry).stamp;
    const horizons = sessions.horizons.slice();
    deliveries.send(recipient, { tag: 'inform', horizons, sessions: news.map(knowledgeOf) });
  }

  #delegate(position: number, move: OpenMove, news: readonly SessionEntry[]): void {
    const { ttls: ending, map, sessions, deliveries } = this.#holdings;
    const { recipient } = move;
    this.#scope.record({ action: 'delegate', witness: position });
    const { pairs, texts, end } = this.#piece(move);
    const lo = move.next;
    const hi = end ?? move.hi;
    const ttls = texts.flatMap((text, pair) => {
      const leftMs = ending.leftMs(text);
      return leftMs === null ? [] : [{ pair, leftMs }];
    });
    for (const text of texts) ending.remove(text);
    this.#holdings.versions.leave(lo, hi);
    map.assign(lo, hi, recipient);
    this.#scope.touch('map');
    const peer = deliveries.peer(recipient);
    peer.told = sessions.stamp;
    peer.pieces = [...peer.pieces, { seqno: peer.sent + 1, takenBack: false }];
    const seqno = deliveries.send(
      recipient,
      delegateOf({
        lo: bytesOfKey(lo),
        hi: boundOf(hi),
        ttls,
        pairs,
        horizons: sessions.horizons.slice(),
        sessions: news.map(knowledgeOf),
      }),
    );
    (move as Move).next = hi;
    if (end === undefined) move.last = seqno;
    this.#scope.touch('moves');
  }

  /** The pairs of the next piece, and the key that follows them (`undefined` for the last piece). */
  #piece({ next, hi }: OpenMove): {
    readonly pairs: Pair[];
    readonly texts: string[];
    readonly end: string | undefined;
  } {
    const { delegateBytesMax, delegateKeysMax } = this.#cluster.parameters;
    const pairs: Pair[] = [];
    const texts: string[] = [];
    let bytes = 0;
    for (const [text, value] of this.#holdings.table.from(next)) {
      if (hi !== null && text >= hi) break;
      bytes += text.length + value.length + pairOverheadBytes;
      if (pairs.length > 0 && (bytes > delegateBytesMax || pairs.length === delegateKeysMax)) {
        return { pairs, texts, end: text };
      }
      pairs.push({ key: bytesOfKey(text), value });
      texts.push(text);
    }
    return { pairs, texts, end: undefined };
  }
}
