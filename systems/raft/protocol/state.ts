/** The state of a Raft server, without its state machine (README.md, "State"; Ongaro and Ousterhout, 2014). */
import { type EndPoint, type Packet, SequenceMap, type Successor } from '../../../src/protocol/index.js';
import { type Measurement, measuredSince, type SeenBatch } from '../../../src/replication/shared/index.js';
import { type CoreParameters, clockLagPeriodMs, type Image } from '../shared/core.js';
import type { Config, Cursor, Entry, Peer, PeerMessage, ServerId } from '../shared/messages.js';
import type { Log } from './log.js';

/** What a server knows from its cluster configuration and its runtime. */
export interface Context {
  readonly me: EndPoint;
  readonly life: number;
  /** The nodes that the cluster configuration names. */
  readonly contacts: readonly EndPoint[];
  readonly parameters: CoreParameters;
  /** The data of a new leader's first entry; by default empty. */
  readonly firstEntry?: (r: Raft, nowMs: number) => Uint8Array;
}

/** What a leader knows of one follower. */
export interface Progress {
  readonly address: EndPoint;
  /** The incarnation that `match` and `round` are about. */
  readonly life: number;
  readonly mode: 'probe' | 'stream' | 'snapshot';
  readonly next: number;
  readonly match: number;
  /** The last read round that it confirmed. */
  readonly round: number;
  readonly sentRound: number;
  readonly sentCommit: number;
  /** Whether it has answered since the last quorum check. */
  readonly active: boolean;
}

/** A leadership transfer in progress. */
export interface Handover {
  readonly to: EndPoint;
  readonly untilMs: number;
  readonly urged: boolean;
}

/** The state that only a leader has. */
export interface Lead {
  /** The index of the first entry of its term. */
  readonly start: number;
  /** The first read round of its term. */
  readonly firstRound: number;
  readonly peers: readonly Progress[];
  readonly handover: Handover | null;
}

/** The position in the log that a snapshot replaces. */
interface SnapshotPosition {
  readonly index: number;
  readonly lastTerm: number;
  readonly config: Config;
}

/** The snapshot that a leader is sending. */
export interface Outbound extends SnapshotPosition, Pick<Image, 'head' | 'app'> {
  /** Present if its receivers get a digest: the `headDigestOf` the state in `head`. */
  readonly headDigest?: number;
}

/** A server whose front captures images with a `tail`. Only the replicated service does. */
export interface RaftWithTail extends Raft {
  readonly outbound: (Outbound & Image) | null;
}

/** The snapshot that a follower is receiving. */
export interface Inbound extends SnapshotPosition {
  /** The next piece; null once the snapshot is complete. */
  readonly at: Cursor | null;
  readonly head: readonly Uint8Array[];
  readonly app: unknown;
  /** The digest of the sender's state, which comes with the last piece. */
  readonly digest?: number;
}

/** A time of the log, and the server's own clock when it learned of that time. */
export interface LogClock {
  readonly stamp: number;
  readonly atMs: number;
}

/** One server. */
export interface Raft {
  readonly term: number;
  readonly votedFor: ServerId | null;
  readonly role: 'follower' | 'preCandidate' | 'candidate' | 'leader';
  readonly leader: EndPoint | null;
  /** The voters that granted the current pre-vote or vote, sorted. */
  readonly votes: readonly EndPoint[];
  /** Whether the previous leader asked for this campaign. */
  readonly forced: boolean;
  readonly log: Log;
  /** The last applied configuration, and the later ones in the log. The last one is in effect. */
  readonly configs: readonly Config[];
  readonly commit: number;
  readonly applied: number;
  /** The leader's last report of the index that all its followers have. */
  readonly stable: number;
  readonly clock: LogClock;
  /** The last appended entry that has data. Absent until the state machine asks for measurements. */
  readonly lastBatch?: SeenBatch;
  /** For a candidate and a leader: the log's time minus its own clock. */
  readonly ahead: number;
  readonly seed: number;
  /** When the election timer started. For a leader, the time of its last quorum check. */
  readonly heardMs: number;
  readonly waitMs: number;
  /** When the next heartbeat is due, or the next request for votes. */
  readonly beatMs: number;
  /** The current read round. It never decreases. */
  readonly round: number;
  readonly roundSent: boolean;
  readonly lead: Lead | null;
  readonly outbound: Outbound | null;
  readonly inbound: Inbound | null;
  /** Voters that another server has named, and that this server's log may not have yet. */
  readonly introduced: readonly Peer[];
}

/** A server that leads. */
export type Leader = Raft & { readonly lead: Lead };

/** The result of an action of the core. */
export type Effect = Successor<Raft, PeerMessage>;

export const isLeader = (r: Raft): r is Leader => r.lead !== null;

/** A server before its first step, in a cluster that `founders` bootstrap. */
export const initRaft = (founders: readonly EndPoint[]): Raft => ({
  term: 0,
  votedFor: null,
  role: 'follower',
  leader: null,
  votes: [],
  forced: false,
  log: { base: 0, baseTerm: 0, last: 0, bytes: 0, entries: SequenceMap.of(1) },
  configs: [
    {
      index: 0,
      members: { voters: founders.map((address) => ({ address, key: '', life: 0 })), learners: [], former: [] },
    },
  ],
  commit: 0,
  applied: 0,
  stable: 0,
  clock: { stamp: 0, atMs: 0 },
  ahead: 0,
  seed: 0,
  heardMs: 0,
  waitMs: 0,
  beatMs: 0,
  round: 0,
  roundSent: false,
  lead: null,
  outbound: null,
  inbound: null,
  introduced: [],
});

/** A change of state that sends nothing. */
export const silent = (state: Raft): Effect => ({ state, sends: [] });

export const packetTo = (c: Context, target: EndPoint, message: PeerMessage): Packet<PeerMessage> => ({
  source: c.me,
  target,
  message,
});

/** A change of state that sends one message. */
export const replying = (c: Context, state: Raft, target: EndPoint, message: PeerMessage): Effect => ({
  state,
  sends: [packetTo(c, target, message)],
});

/** The server's estimate of the log's time. */
export const estimatedTime = ({ stamp, atMs }: LogClock, nowMs: number): number =>
  stamp + (nowMs - atMs) - Math.floor((nowMs - atMs) / clockLagPeriodMs);

/** The clock after an entry with this stamp has arrived. */
export const clockAfter = (clock: LogClock, stamp: number, nowMs: number): LogClock =>
  stamp > estimatedTime(clock, nowMs) ? { stamp, atMs: nowMs } : clock;

/** `r`, which measures the time between entries from now on. */
export const measuring = (r: Raft): Raft =>
  r.lastBatch === undefined ? { ...r, lastBatch: { stamp: 0, atMs: 0 } } : r;

/** `r` after it has appended `entries`. */
export const measuringFrom = <R extends Raft>(r: R, entries: readonly Entry[], nowMs: number): R => {
  const last = r.lastBatch && entries.findLast(({ data }) => data.length > 0);
  return last === undefined ? r : { ...r, lastBatch: { stamp: last.stamp, atMs: nowMs } };
};

/** The measurement for an entry that is appended now; `undefined` unless the server is `measuring`. */
export const measuredBy = ({ lastBatch }: Raft, nowMs: number): Measurement | undefined =>
  lastBatch && measuredSince(lastBatch, nowMs);
