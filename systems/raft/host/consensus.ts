/**
 * The host code of the Raft core: imperative, and written from README.md. A front calls it in each step:
 * `begin`, `receive` for each packet, `decide`, its own actions, and then `flush`.
 */
import { type Boot, bootSource, type EndPoint, type Packet, successor } from '../../../src/host/index.js';
import type { DiscardedCopies } from '../../../src/replication/host/index.js';
import { type Entry, isPeerMessage, type Peered, type PeerMessage } from '../shared/messages.js';
import { actions, consuming } from './actions.js';
import { acceptAppend } from './appends.js';
import { Elections } from './elections.js';
import { Membership } from './membership.js';
import { Replication } from './replication.js';
import { type HostFront, type PeerIo, Server, type ServerOptions } from './server.js';
import { Snapshots } from './snapshots.js';

const receiving = consuming('receive');
const rebooting = consuming('reboot');

/** One Raft server without its state machine. */
export class Consensus {
  readonly server: Server;
  readonly replication: Replication;
  readonly membership: Membership;
  readonly #elections: Elections;
  readonly #snapshots: Snapshots;
  #isStopping = false;
  /** The servers that may take over then; by default all. */
  #successors: readonly EndPoint[] | undefined;

  constructor(options: ServerOptions, front: HostFront) {
    this.server = new Server(options, front);
    this.replication = new Replication(this.server);
    this.membership = new Membership(this.server, this.replication);
    this.#elections = new Elections(this.server, this.replication);
    this.#snapshots = new Snapshots(this.server, this.replication);
  }

  begin(io: PeerIo, nowMs: number, links = io.links): void {
    this.server.links = links;
    this.server.io = io;
    this.server.now = nowMs;
  }

  /** Consumes the step's packet number `index` if it is Raft's or `boot`; returns false for any other packet. */
  receive({ source, message }: Packet<{ readonly tag: string }>, index: number): boolean {
    const s = this.server;
    if (isPeerMessage(message)) {
      let witness = message.tag === 'pull' ? this.#snapshots.choosePieces(source, message) : undefined;
      if (message.tag === 'snapshot') witness = this.#snapshots.chooseToPause(source);
      s.record(witness === undefined ? receiving(index) : { ...receiving(index), witness });
      if (source !== s.me && (s.contacts.includes(source) || s.known().has(source))) this.#process(source, message);
      return true;
    }
    if (message.tag !== 'boot' || source !== bootSource) return false;
    s.record(rebooting(index));
    this.#elections.reboot((message as Boot).seed);
    return true;
  }

  /** Holds elections, installs a complete snapshot, and commits. */
  decide(): void {
    const s = this.server;
    this.#snapshots.install();
    if (s.lead === null) this.#elections.act();
    if (s.lead !== null) this.replication.commit();
  }

  /** The snapshots that the server is sending, for its health report. */
  get transfers(): readonly { readonly to: EndPoint; readonly doneBytes: number; readonly isOutrun: boolean }[] {
    return this.#snapshots.transfers;
  }

  /** The snapshots that the server has discarded, for its health report. */
  get discardedCopies(): DiscardedCopies['recent'] {
    return this.#snapshots.discarded.recent;
  }

  /** The next entry for the state machine; `undefined` if all committed entries are applied. */
  get nextCommitted(): Entry | undefined {
    const s = this.server;
    return s.applied < s.commit ? s.log.at(s.applied + 1) : undefined;
  }

  /** The state machine has applied `nextCommitted`. */
  applied(): void {
    const s = this.server;
    s.applied++;
    if (s.log.configs[1]?.index === s.applied) s.log.configs.shift();
    if (s.inbound !== null && s.inbound.index <= s.applied) s.inbound = null;
  }

  /**
   * Whether `nextCommitted` stays committed even if this leader loses its unsynced steps. If a follower has
   * acknowledged it, the leader synced it before sending it or before committing it. The same must hold for the
   * configuration.
   */
  get isSettled(): boolean {
    return this.isSettledAt(this.server.applied + 1);
  }

  /** Like `isSettled`, for the entries up to `index`. */
  isSettledAt(index: number): boolean {
    const { lead, log } = this.server;
    if (lead === null) return false;
    const needed = Math.max(index, lead.start, log.config.index);
    return lead.peers.some(({ match }) => match >= needed) && this.#hasSyncedQuorum(needed);
  }

  /** The read round for a read that arrives now, at a leader. */
  roundForRead(): number {
    const s = this.server;
    if (s.roundSent) s.round = successor(s.round);
    s.roundSent = false;
    return s.round;
  }

  /** The node is about to stop. Returns whether it leads, and will transfer its leadership in the next step. */
  handOver(successors?: readonly EndPoint[]): boolean {
    this.#successors = successors;
    this.#isStopping = this.membership.mayPropose && this.membership.bestSuccessor() !== undefined;
    return this.#isStopping;
  }

  // Not simulated: only a user's service has builds.
  /** Drops every applied entry, so that a server that lacks one gets a snapshot. */
  dropApplied(): void {
    this.#snapshots.compact(this.server.applied);
  }

  /** Sends what the step has produced, and compacts the log. */
  flush(): void {
    const s = this.server;
    if (this.#isStopping || this.#snapshots.failed.needsOtherSender) this.#handOver();
    if (s.lead !== null) this.membership.abdicate();
    if (s.lead !== null && s.now >= this.#quorumCheckMs) this.replication.checkQuorum(this.#snapshots.awaited);
    this.#snapshots.compact();
    if (s.lead === null) return;
    this.#snapshots.take(s.lead.peers);
    this.replication.replicate();
    if (s.now >= s.beatMs) {
      s.record(actions.heartbeat);
      this.replication.beat();
    }
    this.membership.urge(s.lead);
  }

  wakeAtMs(): number {
    const s = this.server;
    // Not simulated: the node wakes its host at once, and that step clears the flag.
    if (this.#isStopping) return 0;
    if (s.lead === null) return this.#elections.dueMs;
    return Math.min(s.beatMs, this.#quorumCheckMs, this.replication.noticeAtMs);
  }

  get #quorumCheckMs(): number {
    const { timeouts, parameters } = this.server;
    return timeouts.dueMs(parameters.electionTimeoutMs);
  }

  /** Whether a quorum has `index`, counting the leader, whose copy the caller knows to be synced. */
  #hasSyncedQuorum(index: number): boolean {
    const s = this.server;
    let count = Number(s.isVoter);
    for (const peer of s.lead?.peers ?? []) if (peer.match >= index && s.counts(peer.address, peer.life)) count++;
    return count >= s.quorum;
  }

  #handOver(): void {
    this.#isStopping = false;
    this.#snapshots.failed.needsOtherSender = false;
    const to = this.membership.bestSuccessor(this.#successors);
    this.#successors = undefined;
    if (to !== undefined && this.membership.beginHandover(to)) this.server.record({ action: 'handOver', witness: to });
  }

  #process(source: EndPoint, m: PeerMessage): void {
    const s = this.server;
    switch (m.tag) {
      case 'seek':
        this.membership.greet(source, m.configIndex);
        return;
      case 'introduce':
        this.membership.onIntroduce(m.peers);
        return;
      case 'preVote':
        this.membership.greet(source, m.configIndex);
        this.#elections.onPreVote(source, m);
        return;
      case 'preVoted':
        this.#elections.onPreVoted(source, m);
        return;
      default:
    }
    if (m.tag === 'voted' && m.candidateLife === s.life) s.timeouts.onVote(m.sentMs);
    if (m.term < s.term) {
      if (m.tag === 'append' || m.tag === 'snapshot' || m.tag === 'requestVote')
        s.send(source, { tag: 'outdated', term: s.term });
      return;
    }
    if (m.tag === 'requestVote' && !m.forced && this.#elections.isContent(source)) return;
    if (m.term > s.term) s.enterTerm(m.term);
    if (m.tag === 'requestVote') this.#elections.onRequestVote(source, m);
    else if (m.tag === 'voted') this.#elections.onVoted(source, m);
    else if (m.tag === 'appended' || m.tag === 'rejected' || m.tag === 'pull') this.#processAnswer(source, m);
    else if (s.lead === null && m.tag !== 'outdated') this.#processOfLeader(source, m);
  }

  #processAnswer(source: EndPoint, m: Peered<'appended' | 'rejected' | 'pull'>): void {
    const peer = this.server.follower(source);
    if (peer === undefined) return;
    this.server.timeouts.onAnswer(source);
    if (m.tag === 'appended') this.replication.onAppended(peer, m);
    else if (m.tag === 'rejected') this.replication.onRejected(peer, m);
    else this.#snapshots.onPull(peer, m);
  }

  #processOfLeader(source: EndPoint, m: Peered<'append' | 'snapshot' | 'piece' | 'timeoutNow'>): void {
    const s = this.server;
    if (m.tag === 'timeoutNow') {
      if (s.isVoter) this.#elections.stand(true);
      return;
    }
    s.follow(source);
    if (m.tag === 'append') acceptAppend(s, source, m);
    else if (m.tag === 'snapshot') this.#snapshots.onSnapshot(source, m);
    else this.#snapshots.onPiece(source, m);
  }
}
