/**
 * Single delivery: streams of numbered bodies between hosts, each accepted once and in order (IronFleet, SOSP 2015,
 * section 5.2.1).
 */

import { Postponement } from '../../../src/host/postponement.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { add, successor } from '../../../src/spec/nat.js';
import { unreachable } from '../../../src/spec/prelude.js';
import type { Body, Knowledge, Message, Pair } from '../shared/messages.js';
import type { Cluster } from './cluster.js';
import type { StepScope } from './step-scope.js';

/** Both streams between this host and another. */
export interface Peer {
  /** The last seqno accepted from the peer. */
  received: number;
  /** The last seqno sent to the peer. */
  sent: number;
  acked: number;
  /** The bodies with seqnos `acked + 1` to `sent`. */
  readonly unacked: Body[];
  /** The sum of their sizes. */
  unackedBytes: number;
  /** The peer has been sent every session entry whose `stamp` is at most this. */
  told: number;
  /** The last bound on this host's sessions that was announced to it. */
  announced: number;
  /** The last horizon for the peer's sessions that was announced to it. */
  warned: number;
  /** The last roster version sent to it, plus 1 once this host has sent `farewell`. */
  introduced: number;
  /** The last roster version received from it. */
  knows: number;
  /** The unsettled delegates sent to it, ascending. */
  pieces: readonly { readonly seqno: number; readonly takenBack: boolean }[];
  resendAtMs: number;
  waitMs: number;
  ackedAtCheck: number;
}

/** The overhead counted per pair, per session and per record. */
const pairOverheadBytes = 16;
const sessionBytes = 16;
const recordBytes = 16;

const pairsBytes = (pairs: readonly Pair[]): number =>
  pairs.reduce((sum, { key, value }) => sum + key.length + value.length + pairOverheadBytes, 0);

const knowledgeBytes = (sessions: readonly Knowledge[]): number =>
  sessions.reduce((sum, { records }) => sum + sessionBytes + recordBytes * records.length, 0);

/** A body's approximate size on the wire. Control messages count as 0. */
const bodyBytes = (body: Body): number => {
  switch (body.tag) {
    case 'announce':
    case 'introduce':
    case 'settle':
    case 'farewell':
      return 0;
    case 'inform':
      return knowledgeBytes(body.sessions);
    case 'delegate':
      return pairsBytes(body.pairs) + knowledgeBytes(body.sessions);
    default:
      return unreachable(body);
  }
};

/** The streams to and from all other hosts. */
export class Deliveries {
  /** By index. */
  readonly peers = new Map<number, Peer>();
  readonly #postponements = new WeakMap<Peer, Postponement>();
  readonly #cluster: Cluster;
  readonly #scope: StepScope;

  constructor(cluster: Cluster, scope: StepScope) {
    this.#cluster = cluster;
    this.#scope = scope;
    for (const index of cluster.hosts.keys()) if (index !== cluster.myIndex) this.peers.set(index, this.#stranger());
  }

  /** Starts the streams to and from a new host. */
  open(index: number): void {
    this.peers.set(index, this.#stranger());
    this.#scope.touchAt('peers', index);
  }

  /** Ends the streams to and from a host that has left. */
  close(index: number): void {
    const peer = this.peers.get(index);
    if (peer === undefined) return;
    for (let seqno = peer.acked + 1; seqno <= peer.sent; seqno++)
      this.#scope.touchAt('peers.unacked', `${index}/${seqno}`);
    this.peers.delete(index);
    this.#scope.touchAt('peers', index);
  }

  /** Flow control: whether the peer has fewer than `deliveriesMax` unacked bodies, so that another may be sent. */
  hasRoom(index: number): boolean {
    return this.peer(index).unacked.length < this.#cluster.parameters.deliveriesMax;
  }

  /** Flow control for `delegate` and `inform`: `hasRoom`, and the unacked bytes are below `deliveryBytesMax`. */
  hasRoomForBytes(index: number): boolean {
    return this.hasRoom(index) && this.peer(index).unackedBytes < this.#cluster.parameters.deliveryBytesMax;
  }

  /** The peer at `index`. Throws if there is none. */
  peer(index: number): Peer {
    const peer = this.peers.get(index);
    if (peer === undefined) throw new Error(`host ${index} is not a peer`);
    return peer;
  }

  /** Sends a body to a peer, and keeps it for retransmission until acked. Returns its seqno. Do not modify the body. */
  send(index: number, body: Body): number {
    const peer = this.peer(index);
    if (peer.unacked.length === 0) {
      const { resendMs } = this.#cluster.parameters;
      peer.resendAtMs = add(this.#scope.now, resendMs);
      peer.waitMs = resendMs;
      peer.ackedAtCheck = peer.acked;
    }
    peer.sent = successor(peer.sent);
    peer.unacked.push(body);
    peer.unackedBytes += bodyBytes(body);
    this.#scope.touchAt('peers', index);
    this.#scope.touchAt('peers.unacked', `${index}/${peer.sent}`);
    this.#deliver(index, peer.sent, body);
    return peer.sent;
  }

  /**
   * Handles a `deliver`. Returns its body if that is next in the stream and valid. `isRight` is called only for the
   * next body.
   */
  receive(
    index: number,
    { seqno, body }: Message<'deliver'>,
    isRight: (body: Body) => boolean,
    // Not simulated: the host always passes this argument.
    hasMemory: (arriving?: Body) => boolean = () => true,
  ): Body | undefined {
    const peer = this.peer(index);
    // Drop a body that overtook its predecessor. The sender will retransmit it.
    if (seqno > peer.received + 1) return undefined;
    const isNext = seqno === peer.received + 1;
    if (isNext) {
      if (!isRight(body)) return undefined;
      peer.received = seqno;
      this.#scope.touchAt('peers', index);
    }
    const sender = this.#endPoint(index);
    if (hasMemory(isNext ? body : undefined)) this.#scope.send(sender, { tag: 'ack', seqno: peer.received });
    else this.#scope.send(sender, { tag: 'takeBack', seqno: peer.received, recipient: this.#cluster.me, full: true });
    return isNext ? body : undefined;
  }

  /** Handles a cumulative ack. Returns whether it acknowledged anything new. */
  acknowledge(index: number, seqno: number): boolean {
    const peer = this.peer(index);
    if (seqno <= peer.acked || seqno > peer.sent) return false;
    for (let dropped = peer.acked + 1; dropped <= seqno; dropped++) {
      this.#scope.touchAt('peers.unacked', `${index}/${dropped}`);
    }
    for (const body of peer.unacked.splice(0, seqno - peer.acked)) peer.unackedBytes -= bodyBytes(body);
    peer.acked = seqno;
    this.#scope.touchAt('peers', index);
    return true;
  }

  /** Takes `resend` for each peer whose timer is due. If acks have advanced, it only restarts the timer. */
  resend(): void {
    const { resendMs, resendMsMax, resendMax } = this.#cluster.parameters;
    for (const [index, peer] of this.peers) {
      if (this.#scope.now < this.#resendDueMs(peer) || this.#isPostponed(index, peer)) continue;
      this.#scope.record({ action: 'resend', witness: index });
      if (peer.acked > peer.ackedAtCheck) peer.waitMs = resendMs;
      else {
        for (const [i, body] of peer.unacked.slice(0, resendMax).entries()) {
          this.#deliver(index, peer.acked + 1 + i, body);
        }
        peer.waitMs = Math.min(2 * peer.waitMs, resendMsMax);
      }
      peer.ackedAtCheck = peer.acked;
      peer.resendAtMs = add(this.#scope.now, peer.waitMs);
      this.#scope.touchAt('peers', index);
    }
  }

  /** When `resend` next has something to do; `Infinity` while nothing is unacked. `notBeforeMs` may delay a peer. */
  wakeAtMs(notBeforeMs?: (peer: EndPoint) => number): number {
    let earliest = Number.POSITIVE_INFINITY;
    for (const [index, peer] of this.peers) {
      if (peer.unacked.length === 0) continue;
      const dueMs = this.#resendDueMs(peer);
      const atMs = this.#postponements.get(peer)?.wakeAtMs(dueMs) ?? dueMs;
      earliest = Math.min(earliest, Math.max(atMs, notBeforeMs?.(this.#endPoint(index)) ?? atMs));
    }
    return earliest;
  }

  /** The transport drops the copies of messages that it still holds, so the other copies would arrive out of order. */
  #isPostponed(index: number, peer: Peer): boolean {
    if (peer.acked > peer.ackedAtCheck || this.#scope.links?.isSendingTo(this.#endPoint(index)) !== true) return false;
    const postponement = this.#postponements.get(peer) ?? new Postponement();
    this.#postponements.set(peer, postponement);
    return postponement.holds(this.#resendDueMs(peer), this.#scope.now, true);
  }

  /** Waits longer for large bodies, which take the receiver longer to store. */
  #resendDueMs({ unacked, unackedBytes, resendAtMs }: Peer): number {
    if (unacked.length === 0) return Number.POSITIVE_INFINITY;
    return add(resendAtMs, Math.floor(unackedBytes / this.#cluster.parameters.deliveryBytesPerMs));
  }

  #stranger(): Peer {
    const { resendMs, sessionsAnnounced } = this.#cluster.parameters;
    const timers = { resendAtMs: 0, waitMs: resendMs, ackedAtCheck: 0 };
    const knowledge = { told: 0, announced: sessionsAnnounced, warned: 0, introduced: 0, knows: 0 };
    return { pieces: [], received: 0, sent: 0, acked: 0, unacked: [], unackedBytes: 0, ...knowledge, ...timers };
  }

  #deliver(index: number, seqno: number, body: Body): void {
    this.#scope.send(this.#endPoint(index), { tag: 'deliver', seqno, body });
  }

  #endPoint(index: number): EndPoint {
    return this.#cluster.hosts[index] as EndPoint;
  }
}
