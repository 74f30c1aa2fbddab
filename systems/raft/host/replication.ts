/** A leader's side of replication, and when it sends (README.md, "Replication" and "What the host adds"). */
import { add, type EndPoint } from '../../../src/host/index.js';
import type { Entry, Members, Peered } from '../shared/messages.js';
import { actions } from './actions.js';
import { LargeAppends } from './large-appends.js';
import { Follower, type Leadership, type Server } from './server.js';

const matchOf = (peer: Follower): number => peer.match;
const roundOf = (peer: Follower): number => peer.round;
const activityOf = (peer: Follower): number => (peer.active ? 1 : 0);

/** Its methods are called only while the server leads. */
export class Replication {
  /** When the followers get a commit index or a read round that no append has carried by then. */
  noticeAtMs = Infinity;
  readonly #server: Server;
  readonly #large: LargeAppends;
  /** The last append of this step. Followers at the same index get the same object, which is then encoded once. */
  #lastAppend: Peered<'append'> | undefined;

  constructor(server: Server) {
    this.#server = server;
    this.#large = new LargeAppends(server);
  }

  get #lead(): Leadership {
    return this.#server.lead as Leadership;
  }

  /** The stamp of an entry that is appended now. */
  get stamp(): number {
    return add(this.#server.now, this.#server.ahead);
  }

  /** The index that the leader and all its followers have. */
  get stableIndex(): number {
    let stable = this.#server.log.last;
    for (const { match } of this.#lead.peers) if (match < stable) stable = match;
    return stable;
  }

  /** The last read round that a quorum has confirmed. */
  get confirmedRound(): number {
    return this.#reachedByQuorum(this.#server.round, roundOf);
  }

  append(data: Uint8Array, members: Members | null): void {
    const s = this.#server;
    const entry = { term: s.term, stamp: this.stamp, data, members };
    s.log.push(entry);
    s.observeEntry(entry);
  }

  /** Starts to probe, at `next`, the members that the leader does not track yet. */
  trackMembers(next: number): void {
    const s = this.#server;
    const { voters, learners } = s.log.config.members;
    for (const { address } of [...voters, ...learners]) this.track(address, next);
  }

  track(address: EndPoint, next: number): void {
    const s = this.#server;
    if (address !== s.me && s.follower(address) === undefined) this.#lead.peers.push(new Follower(address, next));
  }

  onAppended(peer: Follower, m: Peered<'appended'>): void {
    const s = this.#server;
    // Not simulated: only a faulty peer fails this check.
    if (m.match > s.log.last || m.round > s.round) return;
    this.#answered(peer, m.life);
    if (m.match > peer.match) peer.match = m.match;
    if (m.round > peer.round) peer.round = m.round;
    if (peer.match < (peer.mode === 'snapshot' ? s.log.base : peer.next - 1)) return;
    peer.mode = 'stream';
    peer.next = peer.match + 1;
    this.#releaseSnapshot();
  }

  onRejected(peer: Follower, m: Peered<'rejected'>): void {
    const { log } = this.#server;
    this.#answered(peer, m.life);
    if (peer.mode === 'snapshot') return;
    if (peer.mode === 'probe' ? m.prevIndex + 1 !== peer.next : m.prevIndex <= peer.match) return;
    let index = Math.min(log.last, m.prevIndex - 1, m.hintIndex);
    while (index > peer.match && index >= log.base && (log.termAt(index) as number) > m.hintTerm) index--;
    index = Math.max(index, peer.match);
    peer.mode = index < log.base ? 'snapshot' : 'probe';
    peer.next = Math.max(index, log.base) + 1;
    this.#contact(peer);
  }

  /** Action `commit`. */
  commit(): void {
    const s = this.#server;
    if (s.commit === s.log.last) return;
    const index = this.#reachedByQuorum(s.log.last, matchOf);
    if (index <= s.commit || s.log.termAt(index) !== s.term) return;
    if (s.early.postponesCommit(index)) return;
    s.record(actions.commit);
    s.commit = index;
  }

  /**
   * Action `replicate`. Entries go out at once. A new read round goes at once to as many followers as a quorum needs.
   * All other news wait `commitNoticeMs` for an append to carry them, because each message costs a step and a sync.
   */
  replicate(): void {
    const s = this.#server;
    const { peers } = this.#lead;
    if (s.early.postponesAppends()) {
      this.noticeAtMs = Infinity;
      return;
    }
    for (const peer of peers) {
      for (let count = this.#sendable(peer); count > 0; count = this.#sendable(peer)) this.#stream(peer, count);
    }
    if (!s.roundSent) this.#sendRound();
    const isDue = s.now >= this.noticeAtMs;
    let waits = false;
    for (const peer of peers) {
      if (!this.#streamsTo(peer) || (peer.sentCommit === s.commit && peer.sentRound === s.round)) continue;
      if (isDue) this.#stream(peer, 0);
      else waits = true;
    }
    this.noticeAtMs = waits ? Math.min(this.noticeAtMs, s.now + s.parameters.commitNoticeMs) : Infinity;
    this.#lastAppend = undefined;
  }

  /** The effect of action `heartbeat`. */
  beat(): void {
    const s = this.#server;
    const lead = this.#lead;
    for (const peer of lead.peers) this.#contact(peer);
    s.roundSent = true;
    s.beatMs = s.now + s.parameters.heartbeatPeriodMs;
    if (lead.handover === null) return;
    lead.handover.urged = false;
    if (s.now >= lead.handover.untilMs) lead.handover = null;
  }

  /** Action `checkQuorum`. The `awaited` followers keep their snapshot although they are silent. */
  checkQuorum(awaited: readonly EndPoint[] = []): void {
    const s = this.#server;
    s.record(awaited.length === 0 ? actions.checkQuorum : { ...actions.checkQuorum, witness: awaited });
    if (this.#reachedByQuorum(1, activityOf) === 0) {
      s.stepDown();
      return;
    }
    s.heardMs = s.now;
    const lead = this.#lead;
    const { voters, learners } = s.log.config.members;
    const members = new Set([...voters, ...learners].map(({ address }) => address));
    for (const peer of lead.peers) peer.active ||= awaited.includes(peer.address);
    lead.peers = lead.peers.filter((peer) => peer.active || members.has(peer.address));
    for (const peer of lead.peers) {
      if (!peer.active) {
        peer.mode = 'probe';
        peer.next = s.log.last + 1;
      }
      peer.active = false;
    }
    this.#releaseSnapshot();
  }

  /** Offers the outbound snapshot, if there is one. */
  offer(target: EndPoint): void {
    const s = this.#server;
    if (s.outbound === null) return;
    const { index, lastTerm, config } = s.outbound;
    s.send(target, { tag: 'snapshot', term: s.term, index, lastTerm, config });
  }

  #answered(peer: Follower, life: number): void {
    peer.active = true;
    if (peer.life === life) return;
    peer.life = life;
    peer.match = 0;
    peer.round = 0;
    if (peer.mode === 'stream') peer.mode = 'probe';
  }

  #releaseSnapshot(): void {
    const s = this.#server;
    if (s.outbound !== null && this.#lead.peers.every(({ mode }) => mode !== 'snapshot')) s.outbound = null;
  }

  #reachedByQuorum(own: number, reached: (peer: Follower) => number): number {
    const s = this.#server;
    const values = s.isVoter ? [own] : [];
    for (const peer of this.#lead.peers) if (s.counts(peer.address, peer.life)) values.push(reached(peer));
    return values.sort((a, b) => b - a)[s.quorum - 1] ?? 0;
  }

  #streamsTo(peer: Follower): boolean {
    return !this.#large.awaits(peer) && peer.mode === 'stream';
  }

  #sendable(peer: Follower): number {
    const { next, match } = peer;
    const { log, parameters } = this.#server;
    if (next > log.last || !this.#streamsTo(peer)) return 0;
    let room = parameters.inflightBytesMax;
    for (let index = match + 1; index < next; index++) room -= log.at(index)?.data.length ?? 0;
    const end = Math.min(log.last, match + parameters.inflightEntriesMax, next - 1 + parameters.catchUpOpsMax);
    let count = 0;
    for (let bytes = 0; next + count <= end && bytes < room; count++) {
      bytes += (log.at(next + count) as Entry).data.length;
      if (bytes > parameters.catchUpBytesMax && count > 0) break;
    }
    return count;
  }

  /** Prefers the voters that have confirmed the latest rounds. If one has failed, the notice reaches the rest. */
  #sendRound(): void {
    const s = this.#server;
    const voters = this.#lead.peers.filter((peer) => this.#streamsTo(peer) && s.counts(peer.address, peer.life));
    voters.sort((a, b) => b.round - a.round);
    for (const peer of voters.slice(0, s.quorum - Number(s.isVoter))) this.#stream(peer, 0);
  }

  #stream(peer: Follower, count: number): void {
    this.#server.record({ action: 'replicate', witness: peer.address });
    const last = this.#lastAppend;
    const isSame = last !== undefined && last.prevIndex === peer.next - 1 && last.entries.length === count;
    this.#lastAppend = isSame ? last : this.#appendAt(peer.next, count);
    this.#large.sent(peer, this.#lastAppend.entries);
    this.#sendAppend(peer, this.#lastAppend, this.#server.early.streams);
  }

  /**
   * Sends a message that the follower answers: an empty append, or the offer of a snapshot. It is never early, so that
   * a leader whose disk hangs is replaced.
   */
  #contact(peer: Follower): void {
    if (peer.mode === 'snapshot') this.offer(peer.address);
    else this.#sendAppend(peer, this.#appendAt(peer.next, 0));
  }

  #appendAt(next: number, count: number): Peered<'append'> {
    const { term, log, commit, round } = this.#server;
    const prevTerm = log.termAt(next - 1) as number;
    const entries = log.slice(next, count);
    return { tag: 'append', term, prevIndex: next - 1, prevTerm, entries, commit, stable: this.stableIndex, round };
  }

  #sendAppend(peer: Follower, append: Peered<'append'>, isEarly = false): void {
    const s = this.#server;
    s.send(peer.address, append, isEarly);
    s.roundSent = true;
    peer.next += append.entries.length;
    peer.sentCommit = s.commit;
    peer.sentRound = s.round;
  }
}
