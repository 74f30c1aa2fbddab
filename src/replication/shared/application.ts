/** What IronRSM replicates: a deterministic state machine (IronFleet, SOSP 2015, section 5.1, "app state machine"). */

import type { Quota } from '../../key-value/quota.js';
import type { E } from '../../spec/prelude.js';

/**
 * A deterministic state machine over a state `A`, which is a persistent value: plain readonly objects, arrays,
 * primitives, bytes and `PersistentMap`. Two replicas that apply the same requests at the same times hold equal states
 * and gave equal replies; whoever reads a clock, a random source or anything outside the arguments breaks that, and the
 * judge stops the node.
 */
export interface Application<A> {
  readonly name: string;
  /**
   * Goes up with each change after which some request has another reply or leads to another state: replicas of
   * different versions do not form a cluster. 1 where nothing is said.
   */
  readonly version?: number;
  readonly initial: A;
  /**
   * Applies one request. Must not change `state` or `request`. A request that makes no sense gets a reply that says so;
   * throwing stops the node. What only reads should give the very `state` that it was given: then the leader may answer
   * it without the log, unless `apply` takes the time, and does not say that this reply is `timeless`. `timeMs` is the
   * application's time (docs/clocks.md), the same on every replica: it never goes back, and counts from nowhere in
   * particular.
   */
  apply(state: A, request: Uint8Array, timeMs: number): Applied<A>;
  /**
   * A faster way through operations that came together, such as on a draft of a map (`withMutations`): applies the
   * first ones, as many as it likes, and gives what `apply` would, one after the other. The rest go to `apply`. Only
   * host code calls it, and is judged by `apply`: where it differs or throws, the protocol goes on in the host's place.
   */
  applyMany?(state: A, requests: readonly Uint8Array[], timeMs: number): AppliedMany<A>;
  /**
   * A piece of the state as bytes, for a replica that lags: the first one where `after` is null, else the one that
   * follows the piece whose `next` was `after`. A function of its arguments, of about `bytesMax` bytes, however large
   * the state is; costs what the piece costs. `undefined` where no piece has such a `next`. An application whose state
   * is small uses `wholeState`.
   */
  piece(state: A, after: Uint8Array | null, bytesMax: number): Piece | undefined;
  /**
   * The state with a piece taken in. The pieces of a state, taken in order into `initial`, give that state. `Left` says
   * why the bytes are no piece.
   */
  join(state: A, bytes: Uint8Array): E.Either<string, A>;
  /** How much the state holds, for `status` and the dashboard. It is called several times a second. */
  sizeOf?(state: A): { readonly value: number; readonly unit: string };
  /** What clients ask in a simulation, one as often as the other. Where there are none, it cannot be simulated. */
  readonly requests?: readonly (string | Uint8Array)[];
}

/** A piece of a state, and where the next one begins: null after the last. The caller's own. */
export interface Piece {
  readonly bytes: Uint8Array;
  readonly next: Uint8Array | null;
}

/**
 * `piece` and `join` of an application whose state fits into one message: it goes in one piece. `snapshot` gives equal
 * bytes for equal states; `restore` is its inverse.
 */
export const wholeState = <A>(
  snapshot: (state: A) => Uint8Array,
  restore: (bytes: Uint8Array) => E.Either<string, A>,
): Pick<Application<A>, 'piece' | 'join'> => ({
  piece: (state, after) => (after === null ? { bytes: snapshot(state), next: null } : undefined),
  join: (_, bytes) => restore(bytes),
});

/** What `apply` gives: the next state and the reply to the client. */
export interface Applied<A> {
  readonly state: A;
  readonly reply: Uint8Array;
  /** The reply would be the same at any other time, though `apply` takes the time. */
  readonly timeless?: boolean;
}

/** What `applyMany` gives: the state after so many operations as there are replies. */
export interface AppliedMany<A> {
  readonly state: A;
  readonly replies: readonly Uint8Array[];
}

/** How a built-in application removes expired entries in the background, and how a service fires its timers. */
export interface Expiry<A> {
  /** Whether any entry has an expiry time. */
  isPending(state: A): boolean;
  /** Whether so many entries have expired that `sweep` should run now. It reads a small sample. */
  hasBacklog(state: A, timeMs: number): boolean;
  /** The time from which `hasBacklog` holds, if the application knows it. The leader then wakes for it. */
  nextDueMs?(state: A): number;
  /** Removes a bounded number of expired entries. Repeated calls reach all of them. It must be deterministic. */
  sweep(state: A, timeMs: number): A;
}

/** How the log sets the memory quota of a built-in application. */
export interface QuotaAccess<A> {
  /** Whether this state can have a quota; by default it can. */
  isSupported?(state: A): boolean;
  /** `undefined` before the first `set`. */
  of(state: A): Quota | undefined;
  set(state: A, limitBytes: number): A;
}

/** What the leader's node logs for a user's service (README.md, "Services"). */
export interface ServiceCommand {
  readonly command: 'switch' | 'fail' | 'allow';
  readonly values: readonly number[];
}

/** An application whose state the replica does not look into. */
export interface AnyApplication extends Application<unknown> {
  /** Whether its answers may depend on the log's time. */
  readonly takesTime?: boolean;
  /**
   * Built-in applications only: the state once the cluster has switched to this protocol version. It must return a
   * state of that version unchanged, because a restored cluster switches again.
   */
  upgraded?(state: unknown, protocolVersion: number): unknown;
  /** Built-in applications only. */
  readonly expiry?: Expiry<unknown>;
  /** Built-in applications only. */
  readonly quota?: QuotaAccess<unknown>;
  /** Services only: executes a command of the leader's node. */
  command?(state: unknown, command: ServiceCommand, timeMs: number): unknown;
  /** Built-in applications only: the bounded part of the state that replicas compare in a turn. */
  comparedPart?(state: unknown, turn: number, protocolVersion?: number): unknown;
  /** Built-in applications only: further metrics, each with its description. */
  healthFigures?(state: unknown): Readonly<Record<string, readonly [number, string]>>;
}
