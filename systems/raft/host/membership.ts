/** Membership changes and leadership transfer (README.md, "Membership" and "Leadership transfer"). */
import type { EndPoint } from '../../../src/host/index.js';
import { caughtUpEntries, type MemberChange } from '../shared/core.js';
import { type Peer, peerWireMax, type Voter } from '../shared/messages.js';
import { actions } from './actions.js';
import type { Replication } from './replication.js';
import type { Follower, Leadership, Server } from './server.js';

const peerOf = ({ address, key }: Peer): Peer => ({ address, key });

/** How a server's members change, and how its leadership moves to one of them. */
export class Membership {
  readonly #server: Server;
  readonly #replication: Replication;

  constructor(server: Server, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  /** Whether the server leads, and is not leaving. */
  get mayPropose(): boolean {
    const s = this.#server;
    return s.lead !== null && s.lead.handover === null && s.isVoter;
  }

  /** Whether no change is pending, and the leader has applied an entry of its own term. */
  get mayChange(): boolean {
    const s = this.#server;
    return this.mayPropose && s.log.configs.length === 1 && s.log.termAt(s.applied) === s.term;
  }

  /** Appends a change that adds no voter, unless it would remove the last one. It requires `mayChange`. */
  change(change: MemberChange, removed: EndPoint | null): void {
    const voters = this.#votersWithout(removed);
    if (voters.length > 0) this.#append(voters, change, change.data(this.#replication.stamp, this.#server.measured));
  }

  /** Whether `peer` has caught up and does not vote. */
  isPromotable(peer: Follower): boolean {
    const s = this.#server;
    if (s.counts(peer.address, peer.life) || peer.mode !== 'stream' || !this.mayChange) return false;
    return peer.match >= s.log.config.index && s.commit - peer.match <= caughtUpEntries;
  }

  /** Action `promote`: removes an earlier incarnation at the peer's address, or else adds the peer as a voter. */
  promote({ address, life }: Follower, change: MemberChange): void {
    const s = this.#server;
    s.record({ action: 'promote', witness: address });
    const voters = this.#votersWithout(address);
    if (voters.length !== s.log.config.members.voters.length) {
      this.#append(voters, change, new Uint8Array());
      return;
    }
    voters.push({ address, key: change.peers.find((peer) => peer.address === address)?.key ?? '', life });
    this.#append(voters, change, change.data(this.#replication.stamp, this.#server.measured));
  }

  /** A node without a leader has asked for one. */
  greet(source: EndPoint, configIndex: number): void {
    const s = this.#server;
    const { index, members } = s.log.config;
    if (s.lead !== null) this.#replication.track(source, s.log.last + 1);
    else if (configIndex !== index) s.send(source, { tag: 'introduce', peers: members.voters.map(peerOf) });
  }

  // Not simulated: all nodes of a run are in its cluster configuration, so an introduction adds none.
  onIntroduce(peers: readonly Peer[]): void {
    const s = this.#server;
    const keys = new Map(s.introduced.map(({ address, key }) => [address, key]));
    const news = peers.filter(({ address, key }) => keys.get(address) !== key && !s.contacts.includes(address));
    if (news.length === 0) return;
    const replaced = new Set(news.map(({ address }) => address));
    s.introduced = [...s.introduced.filter(({ address }) => !replaced.has(address)), ...news].slice(-peerWireMax.peers);
  }

  /** The first of the streaming voters with the longest log. */
  bestSuccessor(candidates?: readonly EndPoint[]): EndPoint | undefined {
    let best: Follower | undefined;
    for (const peer of this.#server.lead?.peers ?? [])
      if (this.#maySucceed(peer) && peer.match > (best?.match ?? -1) && candidates?.includes(peer.address) !== false)
        best = peer;
    return best?.address;
  }

  /** Begins to transfer leadership to `to`; returns false if that is not possible now. */
  beginHandover(to: EndPoint): boolean {
    const s = this.#server;
    const peer = s.follower(to);
    if (s.lead === null || peer === undefined || !this.mayPropose || !this.#maySucceed(peer)) return false;
    s.lead.handover = { to, untilMs: s.now + s.parameters.electionTimeoutMs, urged: false };
    return true;
  }

  /** Action `urge`. */
  urge({ handover }: Leadership): void {
    const s = this.#server;
    if (handover === null || handover.urged || s.follower(handover.to)?.match !== s.log.last) return;
    s.record(actions.urge);
    handover.urged = true;
    s.send(handover.to, { tag: 'timeoutNow', term: s.term });
  }

  /** Action `abdicate`, of a leader. */
  abdicate(): void {
    const s = this.#server;
    if (s.isVoter || s.log.configs.length > 1) return;
    s.record(actions.abdicate);
    this.#replication.beat();
    const best = this.bestSuccessor();
    if (best !== undefined) s.send(best, { tag: 'timeoutNow', term: s.term });
    s.stepDown();
  }

  #maySucceed({ mode, address, life }: Follower): boolean {
    return mode === 'stream' && this.#server.counts(address, life);
  }

  #votersWithout(removed: EndPoint | null): Voter[] {
    return this.#server.log.config.members.voters.filter((voter) => voter.address !== removed);
  }

  #append(voters: readonly Voter[], { peers, former }: MemberChange, data: Uint8Array): void {
    const voting = new Set(voters.map(({ address }) => address));
    const learners = peers.filter(({ address }) => !voting.has(address)).map(peerOf);
    this.#replication.append(data, { voters, learners, former });
    this.#replication.trackMembers(this.#server.log.last);
  }
}
