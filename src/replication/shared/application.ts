/** The deterministic state machine that an engine replicates (IronFleet, SOSP 2015, section 5.1). */

import type { Budget } from '../../key-value/budget.js';
import type { Quota } from '../../key-value/quota.js';
import type { E } from '../../spec/prelude.js';
import type { ResultHistory } from '../../spec/result-history.js';

/**
 * A state machine. Its state `A` is immutable, and consists of plain objects, arrays, primitives, bytes,
 * `PersistentMap` and `OrderedMap`. Only the leader runs a user's application, from protocol version 10 on. Under
 * earlier versions and in the checkers it must be deterministic, and only those use `applyMany`, `piece` and `join`.
 */
export interface Application<A> {
  readonly name: string;
  /**
   * Raise it whenever a request's reply or effect changes. Replicas of different versions do not form a cluster.
   * Default: 1.
   */
  readonly version?: number;
  readonly initial: A;
  /**
   * Applies one request, without modifying `state` or `request`. If it throws, the request fails.
   *
   * For a read, return the same `state` object, so that the leader can answer without the log. If `apply` takes
   * `timeMs`, also mark that reply `timeless`.
   *
   * `timeMs` is the application's time (docs/nodes.md). It is the same on every replica, never decreases, and has an
   * arbitrary origin.
   */
  apply(state: A, request: Uint8Array, timeMs: number): Applied<A>;
  /**
   * Optional fast path, which can for example update a mutable draft of a map (`withMutations`). Applies any prefix of
   * `requests`, with the same result as repeated calls of `apply`. The rest go to `apply`. Only host code calls it, and
   * the judge (the runtime refinement checker) compares it with `apply`. If its result differs or it throws, the
   * protocol takes over from the host.
   */
  applyMany?(state: A, requests: readonly Uint8Array[], timeMs: number): AppliedMany<A>;
  /**
   * Serializes about `bytesMax` bytes of the state for a lagging replica. `after` is null for the first piece, and
   * otherwise the previous piece's `next`. Returns `undefined` for an invalid cursor. It must be deterministic, and its
   * cost must depend only on the size of the piece. For a small state, use `wholeState`. The cluster's
   * `protocolVersion` tells which forms the receiver can read.
   */
  piece(state: A, after: Uint8Array | null, bytesMax: number, protocolVersion?: number): Piece | undefined;
  /**
   * Adds a piece to `state`. Joining all pieces in order, starting from `initial`, rebuilds the original state. Returns
   * `Left` with the reason if the piece is invalid.
   */
  join(state: A, bytes: Uint8Array): E.Either<string, A>;
  /** How much the state holds, for `status` and the dashboard. It is called several times a second. */
  sizeOf?(state: A): { readonly value: number; readonly unit: string };
  /** Requests that simulated clients choose from, with equal probability. Required for simulation. */
  readonly requests?: readonly (string | Uint8Array)[];
}

/** A piece of a state, and the cursor of the next piece (null after the last). The caller owns both buffers. */
export interface Piece {
  readonly bytes: Uint8Array;
  readonly next: Uint8Array | null;
}

/**
 * Builds `piece` and `join` for a state that fits into one message. `snapshot` must return equal bytes for equal
 * states, and `restore` is its inverse.
 */
export const wholeState = <A>(
  snapshot: (state: A) => Uint8Array,
  restore: (bytes: Uint8Array) => E.Either<string, A>,
): Pick<Application<A>, 'piece' | 'join'> => ({
  piece: (state, after) => (after === null ? { bytes: snapshot(state), next: null } : undefined),
  join: (_, bytes) => restore(bytes),
});

/** The result of `apply`: the next state and the reply to the client. */
export interface Applied<A> {
  readonly state: A;
  readonly reply: Uint8Array;
  /** Set it if the reply does not depend on `timeMs`. If `apply` takes `timeMs`, only such reads bypass the log. */
  readonly timeless?: boolean;
  /** Set if the memory quota refused the request. Only monitoring uses it. */
  readonly isOverQuota?: boolean;
}

/** The result of `applyMany`: the state after the first `replies.length` operations, and their replies. */
export interface AppliedMany<A> {
  readonly state: A;
  readonly replies: readonly Uint8Array[];
}

/**
 * Work that the passing of time triggers: a built-in application removes expired entries, and a service fires timers.
 * The leader proposes a tick, which is a log entry that makes every replica call `sweep`.
 */
export interface Expiry<A> {
  /** Whether any entry has an expiry time. */
  isPending(state: A): boolean;
  /** Whether so many entries have expired that `sweep` should run now. It reads a small sample. */
  hasBacklog(state: A, timeMs: number): boolean;
  /** The time at which `hasBacklog` becomes true, if the application knows it. The leader then proposes a tick. */
  nextDueMs?(state: A): number;
  /**
   * Whether this replica may ask for a tick that executes by `timeMs`. A service rehearses its timers here. The answer
   * is not a part of the replicated state.
   */
  admitsTick?(state: A, timeMs: number): boolean;
  /** For an application that needs regular ticks, even between other batches: the time of the next one. */
  nextTickMs?(state: A): number;
  /**
   * Removes a bounded number of expired entries. Repeated calls reach all of them. It must be deterministic.
   * `pausedMs` is the part of the log's time that has not counted toward `timeMs`.
   */
  sweep(state: A, timeMs: number, pausedMs?: number): A;
}

/** How the log sets the memory quota of a built-in application or a service. */
export interface QuotaAccess<A> {
  /** Whether host and judge share one copy of the state. Its default quota then has room for only one snapshot. */
  readonly isShared?: boolean;
  /** Whether this state can have a quota; by default it can. */
  isSupported?(state: A): boolean;
  /** Whether `apply` sets `isOverQuota`. */
  readonly marksRefusals?: boolean;
  /** See `NodeHealth`. */
  isRefusing?(state: A): boolean;
  /** The state's quota, or `undefined` before the first `set`. */
  of(state: A): Quota | undefined;
  set(state: A, limitBytes: number): A;
}

/** A command that the leader's node appends to the log for a user's service (README.md, "Services"). */
export interface ServiceCommand {
  /** Only the logs of protocol versions before effects hold the first three. */
  readonly command: 'switch' | 'fail' | 'allow' | 'claim' | 'part' | 'effect';
  readonly values: readonly number[];
  /** Only in a part or an effect: the service's time, and the payload. */
  readonly timeMs?: number;
  readonly bytes?: Uint8Array;
}

/** How an application whose leader runs its code executes the log (README.md, "Effects"). */
export interface Effects {
  /** Whether the log holds effects in this state, and not requests. */
  areLogged(state: unknown): boolean;
  /**
   * Executes the whole value of a request in such a state. `undefined` means that the request is void: it changes
   * nothing, gets no reply, and may execute later.
   */
  apply(state: unknown, value: Uint8Array, timeMs: number): Applied<unknown> | undefined;
}

/** The application's `effects`, if they execute the requests in `state`. */
export const effectsIn = ({ effects }: AnyApplication, state: unknown): Effects | undefined =>
  effects?.areLogged(state) === true ? effects : undefined;

/** One call of a user's code for the log. */
export interface LoggedCall {
  /** The position after its batch, and its place in that batch. */
  readonly position: number;
  readonly place: number;
  /** Its operation, or else its kind. */
  readonly subject: Uint8Array | 'timer' | 'migration';
  /** Multiplies the limit on CPU time. */
  readonly scale: number;
}

/** A node's limits on the CPU time and the memory of a user's code. */
export interface CallLimits {
  /** Outside `completes`, a call that exceeds a limit ends the process. */
  run<A>(call: LoggedCall, work: () => A): A;
  /** Returns `false` if a `run` within `work` was aborted. */
  completes(work: () => void): boolean;
  hasEndedProcess(position: number, place: number): boolean;
}

/** What a service does with the requests that fail outside its own code (README.md, "Failed positions"). */
export interface Containment {
  /** The limits of a batch that begins in `state`. Only a running node has them. */
  limits(state: unknown): CallLimits | undefined;
  /** The result of an operation that this replica cannot compute. It is a failure, which the history covers. */
  skipped(state: unknown, operation: Uint8Array): Applied<unknown>;
  /** The state after a command that this replica cannot compute; by default the same. */
  skippedCommand?(state: unknown, command: ServiceCommand): unknown;
  /** The reply to an operation at a failed position. */
  disputed(state: unknown, operation: Uint8Array): Uint8Array;
  /** The state after a tick at a failed position. Without this, the next tick would cause the same dispute. */
  withTimersFailed(state: unknown, timeMs: number): unknown;
}

/** An application whose state the replica does not look into. */
export interface AnyApplication extends Application<unknown> {
  /** Built-in applications charge their work to `budget`, which the operations of a request share. */
  apply(state: unknown, request: Uint8Array, timeMs: number, budget?: Budget): Applied<unknown>;
  applyMany?(state: unknown, requests: readonly Uint8Array[], timeMs: number, budget?: Budget): AppliedMany<unknown>;
  /** Marks a built-in application whose name a user's module may also have. Nodes do not check it for code changes. */
  readonly isBuiltIn?: boolean;
  /**
   * Whether a reply that does not set `timeless` counts as depending on the time. Without `expiry`, it also turns on
   * ticks.
   */
  readonly takesTime?: boolean;
  /**
   * Built-in applications and services only: the state once the cluster has switched to this protocol version. It must
   * return a state of that version unchanged, because a restored cluster switches again.
   */
  upgraded?(state: unknown, protocolVersion: number): unknown;
  /** Built-in applications and services only: removes expired entries or fires timers. */
  readonly expiry?: Expiry<unknown>;
  /** Built-in applications and services only: reads and sets the memory quota. */
  readonly quota?: QuotaAccess<unknown>;
  /** Built-in applications only: see `SnapshotParts.bumpRevision`. It also compacts the history. */
  bumpRevision?(state: unknown, bump: number | 'date', timeMs: number): unknown;
  /** Users' code only: executes a command of the leader's node. */
  command?(state: unknown, command: ServiceCommand, timeMs: number): unknown;
  /**
   * Selects the part of the state that replicas hash and compare to detect divergence. `turn` differs for each
   * comparison, so the selection can rotate. Without this hook, the digest samples the whole state.
   */
  comparedPart?(state: unknown, turn: number, protocolVersion?: number): unknown;
  /** Services only: the form in which replicas compare the joined replies to a request. */
  comparedReply?(reply: Uint8Array, protocolVersion: number): Uint8Array;
  /** Users' code only: the history in `state`, if the cluster confirms results. */
  historyOf?(state: unknown): ResultHistory | undefined;
  /** The first protocol version in which the state can have a history. By default `confirmedVersion`. */
  readonly historySince?: number;
  /**
   * Users' applications over bytes only: `after`, whose history also covers a logged request and its joined replies.
   * `apply` cannot do that, because `applyMany` skips its intermediate states and a read must change nothing.
   */
  recorded?(before: unknown, after: unknown, reply: Uint8Array): unknown;
  /** Services only. */
  readonly effects?: Effects;
  /** Services only. */
  readonly containment?: Containment;
  /** Users' code only: a backup's state for a new cluster. `Left` says why the configured code cannot take it over. */
  restoredService?(state: unknown): E.Either<string, unknown>;
  /** Whether this node waits for a leader to switch the service's code. It is not a part of the replicated state. */
  needsLeader?(): boolean;
  /** Built-in applications and services only: further metrics, each with its description. */
  healthFigures?(state: unknown): Readonly<Record<string, readonly [number, string]>>;
}

export type Hooks<Name extends keyof AnyApplication> = Required<Pick<AnyApplication, Name>>;

/** A user's application under the protocol versions in which every replica executes its requests. */
export type Reexecuted = AnyApplication & Hooks<'command' | 'upgraded' | 'historyOf'>;
