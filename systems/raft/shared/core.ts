/** What the Raft core needs from the system around it, in the host and in the protocol alike. */

import type { E, EndPoint, ParametersIn, ParameterTable } from '../../../src/host/index.js';
import type { Measurement } from '../../../src/replication/shared/index.js';
import { sliceOfParts } from '../../../src/replication/shared/index.js';
import type { Peer } from './messages.js';

const messageBytes = 16 * 1024 * 1024;

/** The parameters of the core: default, minimum, maximum, meaning. All are node-local. */
export const coreParameterTable = {
  electionTimeoutMs: [500, 2, 600_000, 'a follower campaigns after 1 to 2 times this long without a leader', 'own'],
  heartbeatPeriodMs: [100, 1, 60_000, "between a leader's heartbeats, and between a candidate's requests", 'own'],
  commitNoticeMs: [5, 0, 60_000, 'how long a leader waits for an append to carry a new commit index', 'own'],
  inflightEntriesMax: [2048, 1, 65_536, 'entries sent to a follower and not yet acknowledged', 'own'],
  inflightBytesMax: [1 << 22, 16, 2 ** 30, 'bytes sent to a follower and not yet acknowledged', 'own'],
  catchUpOpsMax: [1024, 1, 4096, 'entries in one append message', 'own'],
  catchUpBytesMax: [1 << 18, 16, messageBytes, 'bytes of one append message; a single entry may exceed it', 'own'],
  retainOpsMax: [65_536, 1, 2 ** 24, 'applied entries that are kept for lagging followers', 'own'],
  retainBytesMax: [1 << 24, 0, 2 ** 34, 'bytes of entries that are kept for lagging followers', 'own'],
  pieceBytesMax: [1 << 17, 16, messageBytes, 'bytes of one piece of a snapshot', 'own'],
  receiveMax: [256, 1, 65_536, 'packets that a host takes in one step', 'own'],
} as const satisfies ParameterTable;

/** A value for each of `coreParameterTable`. */
export type CoreParameters = ParametersIn<typeof coreParameterTable>;

/** The mistakes that involve more than one parameter, one sentence each. */
export const coreMistakes = ({ electionTimeoutMs, heartbeatPeriodMs }: CoreParameters): readonly string[] =>
  electionTimeoutMs >= 2 * heartbeatPeriodMs
    ? []
    : [
        `electionTimeoutMs (${electionTimeoutMs}) must be at least twice heartbeatPeriodMs (${heartbeatPeriodMs}), so that one lost heartbeat does not start an election`,
      ];

/** On slow disks, a host stretches the election timeout to these multiples of a delay. */
export const stretchFactors = {
  /** Of its own sync, while it follows a leader, whose heartbeats leave once per sync. */
  following: 2,
  /** Of its own sync otherwise. A request and its answer each wait for a sync in progress, and then for their own. */
  electing: 5,
  /** Of the time that a peer has needed to answer. */
  lag: 3,
} as const;

/** A delay of more than this many election timeouts is an outage, and stretches nothing further. */
export const lagTimeoutsMax = 20;

/** A learner that is at most this many entries behind the commit index has caught up. */
export const caughtUpEntries = 16;

/** While a follower is catching up, the leader keeps this many times `retainOpsMax` and `retainBytesMax` for it. */
export const catchUpFactor = 4;

/** A leader waits this many election timeouts for a follower that has received a part of a snapshot. */
export const snapshotIdleTimeouts = 30;

/** Compaction waits until it can drop this many entries, or `retainOpsMax` if that is less. */
export const compactionEntries = 64;

/** A follower's estimate of the log's time loses 1 ms in this many, so that a fast clock never overtakes the leader. */
export const clockLagPeriodMs = 2048;

/** A state machine's state for a snapshot: bytes, and a persistent value that is sent in pieces. */
export interface Image {
  readonly head: Uint8Array;
  /** Only in a captured image: further parts of `head`, which need not be copied. The receiver gets them in `head`. */
  readonly tail?: readonly Uint8Array[] | undefined;
  readonly app: unknown;
}

/** An image that was just captured. */
export interface CapturedImage extends Image {
  /**
   * All of the state that is not in `app`, before it was encoded. It is read at once, so it may change later. Without
   * it, a receiver cannot verify its copy.
   */
  readonly headState?: unknown;
}

/** Whether a state that was assembled from a snapshot has the digest of its original. */
export type Verifier = (copy: Pick<CapturedImage, 'headState' | 'app'>) => boolean;

/** The `head` of a received image, from its pieces. It copies them once. */
export const joinedHead = (pieces: readonly Uint8Array[]): Uint8Array =>
  sliceOfParts({ head: new Uint8Array(), tail: pieces }, 0, Infinity).bytes;

/** Splits and joins `Image.app`. An `Application` has these members. */
export interface Pieces {
  readonly initial: unknown;
  piece(
    app: unknown,
    after: Uint8Array | null,
    bytesMax: number,
  ): { readonly bytes: Uint8Array; readonly next: Uint8Array | null } | undefined;
  join(app: unknown, bytes: Uint8Array): E.Either<string, unknown>;
  /** Whether `join` only collects the bytes, which are decoded when the snapshot is installed. */
  readonly isCollected?: boolean;
  /** Converts the state of a split image (split-image.ts) to the image that a follower of release 0.4.0 reads. */
  unsplit?(state: unknown): Image;
}

/** A membership change that a state machine asks for. */
export interface MemberChange {
  /** The input that tells the state machine of the change, for an entry with this stamp. */
  readonly data: (stamp: number, measured?: Measurement) => Uint8Array;
  /** All nodes that receive the log afterwards. Those that do not vote are learners. */
  readonly peers: readonly Peer[];
  readonly former: readonly EndPoint[];
}
