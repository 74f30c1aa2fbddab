/** The mutable state of a Raft server, which the parts of its host share (README.md, "State"). */

import { type ActionRecord, drawInt, type EndPoint, largeMessageBytes, type StepIo } from '../../../src/host/index.js';
import { type Measurement, measuredSince, type SeenBatch } from '../../../src/replication/shared/index.js';
import {
  type CapturedImage,
  type CoreParameters,
  clockLagPeriodMs,
  type Image,
  type Pieces,
  type Verifier,
} from '../shared/core.js';
import type { Config, Cursor, Entry, Peer, PeerMessage, ServerId } from '../shared/messages.js';
import { EarlyMessages } from './early.js';
import { Log } from './log.js';
import { RepeatedHeartbeats } from './repeated-heartbeats.js';
import { Timeouts } from './timeouts.js';

/** A generous estimate of the time that a busy server needs to store and apply `bytes`. */
export const handlingMs = (bytes: number): number => Math.ceil(bytes / 2048);

/** What the core does with the I/O of a step. */
export type PeerIo = Pick<
  StepIo<PeerMessage, ActionRecord>,
  'send' | 'record' | 'touch' | 'links' | 'durability' | 'early' | 'syncMs'
>;

/** What a server knows from its cluster configuration. */
export interface ServerOptions {
  readonly me: EndPoint;
  readonly founders: readonly EndPoint[];
  /** The founders, and the other nodes of the cluster configuration. */
  readonly contacts: readonly EndPoint[];
  readonly parameters: CoreParameters;
}

/** What the core asks of the state machine that it replicates. */
export interface HostFront {
  readonly pieces: Pieces;
  /** The node's incarnation ID. */
  life(): number;
  capture(): CapturedImage;
  /** The applied state as one immutable value, if `capture` would encode all of it in one step. */
  plainState?(): unknown;
  /** Takes over the state after `index` entries. Returns false, and changes nothing, if the image is wrong. */
  install(index: number, image: Image, verifies?: Verifier): boolean;
  /** Whether a leader may send the digest of a snapshot; by default it may. */
  maySendDigest?(): boolean;
  /** The data of a new leader's first entry; by default empty. */
  firstEntry?(): Uint8Array;
  /** Whether a leader may keep several pieces of a snapshot in flight; by default it may. */
  mayStream?(): boolean;
  /** Whether a repeated heartbeat may leave without a sync; by default it may not. */
  mayRepeat?(): boolean;
  /** Whether a leader's appends may leave during its sync; by default they may not. */
  mayAppendEarly?(): boolean;
  /** Whether a follower may confirm a read round without a sync; by default it may not. */
  mayConfirmEarly?(): boolean;
}

/** What a leader knows of one follower. */
export class Follower {
  readonly address: EndPoint;
  life = 0;
  mode: 'probe' | 'stream' | 'snapshot' = 'probe';
  next: number;
  match = 0;
  round = 0;
  sentRound = 0;
  sentCommit = 0;
  active = false;

  constructor(address: EndPoint, next: number) {
    this.address = address;
    this.next = next;
  }
}

/** The state that only a leader has. */
export interface Leadership {
  readonly start: number;
  readonly firstRound: number;
  peers: Follower[];
  handover: { readonly to: EndPoint; readonly untilMs: number; urged: boolean } | null;
}

interface SnapshotPosition {
  readonly index: number;
  readonly lastTerm: number;
  readonly config: Config;
}

/** A snapshot that is being sent. */
export interface SentSnapshot extends SnapshotPosition, Image {
  /** Present if its receivers get a digest: the `headDigestOf` the state in `head`. */
  readonly headDigest?: number;
}

/** A snapshot that is being received. It is replaced for each piece, so the judge compares only what is new. */
export interface ReceivedSnapshot extends SnapshotPosition {
  readonly at: Cursor | null;
  readonly head: readonly Uint8Array[];
  readonly app: unknown;
  /** The digest of the sender's state, which comes with the last piece. */
  readonly digest?: number;
}

/** One server. */
export class Server {
  term = 0;
  votedFor: ServerId | null = null;
  role: 'follower' | 'preCandidate' | 'candidate' | 'leader' = 'follower';
  leader: EndPoint | null = null;
  votes: EndPoint[] = [];
  forced = false;
  readonly log: Log;
  commit = 0;
  applied = 0;
  stable = 0;
  clockStamp = 0;
  clockAtMs = 0;
  /** The last appended entry that has data; `undefined` before `startMeasuring`. */
  lastBatch: SeenBatch | undefined;
  ahead = 0;
  seed = 0;
  heardMs = 0;
  /**
   * Until then, a silent peer is probably storing or applying a large entry, so the server neither campaigns nor steps
   * down. A new leader would get the same request again, and stall in the same way.
   */
  busyUntilMs = 0;
  waitMs = 0;
  beatMs = 0;
  round = 0;
  roundSent = false;
  lead: Leadership | null = null;
  outbound: SentSnapshot | null = null;
  inbound: ReceivedSnapshot | null = null;
  introduced: readonly Peer[] = [];
  /** The commit index that a leader last reported; -1 before the first. Only health reports read it. */
  reportedCommit = -1;
  /** The clock reading of the current step. */
  now = 0;
  /** The I/O of the current step; `undefined` before the first. */
  io: PeerIo | undefined;
  /** The time of the last message to a peer. */
  sentMs = -1;
  readonly early = new EarlyMessages(this);
  readonly timeouts = new Timeouts(this);
  readonly #repeated = new RepeatedHeartbeats();
  /** The transport's hints, if there are any. */
  links?: PeerIo['links'];
  readonly me: EndPoint;
  readonly parameters: CoreParameters;
  readonly contacts: readonly EndPoint[];
  readonly front: HostFront;

  constructor({ me, founders, contacts, parameters }: ServerOptions, front: HostFront) {
    this.me = me;
    this.contacts = contacts;
    this.parameters = parameters;
    this.front = front;
    this.log = new Log(founders, (index) => this.io?.touch('raft.log', index));
  }

  get life(): number {
    return this.front.life();
  }

  get quorum(): number {
    return (this.log.config.members.voters.length >> 1) + 1;
  }

  /** Whether this server votes in the configuration in effect. */
  get isVoter(): boolean {
    return this.counts(this.me, this.life);
  }

  /** Whether it is a voter, or its removal is not applied yet. */
  get mayCampaign(): boolean {
    const { me, life } = this;
    return this.log.configs.some(({ members }) => members.voters.some((v) => v.address === me && v.life === life));
  }

  /** Its estimate of the log's time. */
  get logTime(): number {
    const elapsedMs = this.now - this.clockAtMs;
    return this.clockStamp + elapsedMs - Math.floor(elapsedMs / clockLagPeriodMs);
  }

  /** Whether the vote of this incarnation counts. */
  counts(address: EndPoint, life: number): boolean {
    const { voters } = this.log.config.members;
    for (let i = 0; i < voters.length; i++) if (voters[i]?.address === address) return voters[i]?.life === life;
    return false;
  }

  /** The other nodes that this server accepts messages from. */
  known(): ReadonlySet<EndPoint> {
    const { voters, learners, former } = this.log.config.members;
    const known = new Set(this.contacts);
    for (const peers of [voters, learners, this.introduced]) for (const { address } of peers) known.add(address);
    for (const address of former) known.add(address);
    known.delete(this.me);
    return known;
  }

  follower(address: EndPoint): Follower | undefined {
    return this.lead?.peers.find((peer) => peer.address === address);
  }

  send(target: EndPoint, message: PeerMessage, isEarly = false): void {
    const isSettled =
      this.front.mayRepeat?.() && this.#repeated.isSettled(target, message, this.now, this.io?.durability);
    this.io?.send(target, message, isEarly || isSettled);
    this.sentMs = this.now;
  }

  record(action: ActionRecord): void {
    this.io?.record(action);
  }

  /** From now on, the server measures the time between entries. */
  startMeasuring(): void {
    this.lastBatch ??= { stamp: 0, atMs: 0 };
  }

  /** The measurement for an entry that is appended now. */
  get measured(): Measurement | undefined {
    return this.lastBatch && measuredSince(this.lastBatch, this.now);
  }

  // Not simulated: no entry of a run is large enough.
  /**
   * A client is sending the leader a request of `bytes`. The allowance counts from the leader's last message, so that
   * repeated announcements cannot keep a dead leader in office.
   */
  expectRequest(bytes: number): void {
    if (this.lead === null && this.leader !== null)
      this.busyUntilMs = Math.max(this.busyUntilMs, this.heardMs + handlingMs(bytes));
  }

  /** An entry was appended. */
  observeEntry({ stamp, data }: Entry): void {
    this.observeStamp(stamp);
    // Not simulated: no entry of a run is large enough.
    if (data.length >= largeMessageBytes)
      this.busyUntilMs = Math.max(this.busyUntilMs, this.now + handlingMs(data.length));
    if (this.lastBatch !== undefined && data.length > 0) this.lastBatch = { stamp, atMs: this.now };
  }

  /** The log's time has reached `stamp`. */
  observeStamp(stamp: number): void {
    if (stamp <= this.logTime) return;
    this.clockStamp = stamp;
    this.clockAtMs = this.now;
  }

  /** Starts the election timer with a new random length. */
  restartTimer(): void {
    const { electionTimeoutMs } = this.parameters;
    const drawn = drawInt(this.seed, electionTimeoutMs, 2 * electionTimeoutMs);
    this.seed = drawn.seed;
    this.waitMs = drawn.value;
    this.heardMs = this.now;
  }

  /** Becomes a follower that knows no leader. */
  stepDown(): void {
    if (this.lead !== null) this.restartTimer();
    this.role = 'follower';
    this.leader = null;
    this.votes = [];
    this.forced = false;
    this.ahead = 0;
    this.lead = null;
    this.outbound = null;
  }

  /** Becomes a follower in a higher term. */
  enterTerm(term: number): void {
    this.stepDown();
    this.term = term;
    this.votedFor = null;
    this.inbound = null;
  }

  /** A message of the current term's leader has arrived. */
  follow(leader: EndPoint): void {
    this.heardMs = this.now;
    if (this.leader === leader) return;
    this.stepDown();
    this.restartTimer();
    this.leader = leader;
  }
}
