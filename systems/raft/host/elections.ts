/** Pre-votes and votes (README.md, "Elections"). */
import { type EndPoint, successor } from '../../../src/host/index.js';
import type { Peered, PeerMessage } from '../shared/messages.js';
import { actions } from './actions.js';
import type { Replication } from './replication.js';
import type { Server } from './server.js';

/** A server's part in elections, as a candidate and as a voter. */
export class Elections {
  readonly #server: Server;
  readonly #replication: Replication;

  constructor(server: Server, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  /** When a server that does not lead has to act next. */
  get dueMs(): number {
    const s = this.#server;
    return Math.min(s.timeouts.dueMs(s.waitMs), this.#canvasses ? s.beatMs : Infinity);
  }

  get #canvasses(): boolean {
    const s = this.#server;
    return s.leader === null && !(s.role === 'follower' && s.mayCampaign);
  }

  /** The process has started. */
  reboot(seed: number): void {
    const s = this.#server;
    const { voters } = s.log.config.members;
    const opens = (s.term === 0 || voters.length === 1) && voters[0]?.address === s.me;
    const startsAtOnce = opens || s.lead !== null || !s.mayCampaign;
    s.stepDown();
    s.inbound = null;
    s.seed = seed;
    s.restartTimer();
    if (startsAtOnce) s.waitMs = 0;
  }

  /** Whether this server ignores `candidate` because it has a working leader. */
  isContent(candidate: EndPoint): boolean {
    const s = this.#server;
    if (s.lead !== null) return true;
    return s.leader !== null && s.leader !== candidate && s.now - s.heardMs < s.parameters.electionTimeoutMs;
  }

  onPreVote(source: EndPoint, m: Peered<'preVote'>): void {
    const s = this.#server;
    if (m.term <= s.term) s.send(source, { tag: 'outdated', term: s.term });
    else if (!this.isContent(source) && this.#isUpToDate(m))
      s.send(source, { tag: 'preVoted', term: m.term, life: s.life });
  }

  onPreVoted(source: EndPoint, m: Peered<'preVoted'>): void {
    const s = this.#server;
    if (s.role === 'preCandidate' && m.term - 1 === s.term) this.#count(source, m.life);
  }

  onRequestVote(source: EndPoint, m: Peered<'requestVote'>): void {
    const s = this.#server;
    if (s.votedFor !== null && (s.votedFor.address !== source || s.votedFor.life !== m.life)) return;
    if (!this.#isUpToDate(m)) return;
    s.votedFor = { address: source, life: m.life };
    s.restartTimer();
    s.send(source, {
      tag: 'voted',
      term: s.term,
      life: s.life,
      candidateLife: m.life,
      sentMs: m.sentMs,
      time: s.logTime,
    });
  }

  onVoted(source: EndPoint, m: Peered<'voted'>): void {
    const s = this.#server;
    if (s.role === 'candidate' && m.candidateLife === s.life && this.#count(source, m.life))
      s.ahead = Math.max(s.ahead, m.time - m.sentMs);
  }

  /** Becomes a candidate in the next term. */
  stand(forced: boolean): void {
    const s = this.#server;
    s.enterTerm(successor(s.term));
    s.restartTimer();
    s.role = 'candidate';
    s.votedFor = { address: s.me, life: s.life };
    s.forced = forced;
    s.ahead = s.logTime - s.now;
    s.beatMs = s.now;
    this.#count(s.me, s.life);
  }

  /** Takes the actions of a server that does not lead. A quorum that has just arrived goes before the timeout. */
  act(): void {
    const s = this.#server;
    this.#advance();
    if (s.lead === null && s.now >= s.timeouts.dueMs(s.waitMs)) {
      this.#timeOut();
      this.#advance();
    }
    if (s.now >= s.beatMs && this.#canvasses) this.#canvass();
  }

  #advance(): void {
    const s = this.#server;
    if (s.role === 'preCandidate' && s.votes.length >= s.quorum) {
      s.record(actions.campaign);
      this.stand(false);
    }
    if (s.role === 'candidate' && s.votes.length >= s.quorum) this.#lead();
  }

  #timeOut(): void {
    const s = this.#server;
    s.record(actions.timeout);
    s.stepDown();
    s.restartTimer();
    s.beatMs = s.now;
    if (!s.mayCampaign) return;
    s.role = 'preCandidate';
    this.#count(s.me, s.life);
  }

  #canvass(): void {
    const s = this.#server;
    s.record(actions.canvass);
    s.beatMs = s.now + s.parameters.heartbeatPeriodMs;
    const { last: lastIndex, lastTerm, config } = s.log;
    const seek: PeerMessage = { tag: 'seek', configIndex: config.index };
    const request: PeerMessage =
      s.role === 'candidate'
        ? { tag: 'requestVote', term: s.term, life: s.life, lastIndex, lastTerm, forced: s.forced, sentMs: s.now }
        : { tag: 'preVote', term: successor(s.term), lastIndex, lastTerm, configIndex: config.index };
    for (const target of s.known()) {
      if (s.role === 'follower' || config.members.voters.every(({ address }) => address !== target))
        s.send(target, seek);
      else if (!s.votes.includes(target)) s.send(target, request);
    }
  }

  #lead(): void {
    const s = this.#server;
    s.record(actions.becomeLeader);
    s.timeouts.onElected();
    s.role = 'leader';
    s.leader = s.me;
    s.votes = [];
    s.forced = false;
    s.heardMs = s.now;
    s.beatMs = s.now;
    s.round = successor(s.round);
    s.roundSent = false;
    s.lead = { start: s.log.last + 1, firstRound: s.round, peers: [], handover: null };
    this.#replication.trackMembers(s.lead.start);
    this.#replication.append(s.front.firstEntry?.() ?? new Uint8Array(), null);
  }

  #isUpToDate({ lastIndex, lastTerm }: Peered<'preVote' | 'requestVote'>): boolean {
    const { log } = this.#server;
    return lastTerm === log.lastTerm ? lastIndex >= log.last : lastTerm > log.lastTerm;
  }

  /** Returns whether the vote is new, and counts. */
  #count(voter: EndPoint, life: number): boolean {
    const s = this.#server;
    if (!s.counts(voter, life) || s.votes.includes(voter)) return false;
    s.votes.push(voter);
    s.votes.sort();
    return true;
  }
}
