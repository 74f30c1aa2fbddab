/** The interface between a node's runtime and a user's service on a replication engine. */
import type { EndPoint } from '../spec/endpoint.js';
import type { Rehearser } from './call-limiter.js';

/** The engines' first protocol version in which a switch names a build, and replicas ignore exception texts. */
export const buildsVersion = 5;

/** The engines' first protocol version in which `ActiveCode.isExact` holds. Without an engine, that is version 4. */
export const recordingVersion = 6;

export { confirmedVersion } from '../spec/result-history.js';

/** Starts a reason of `switchMistake` that quotes only the service's code, and no data. `status` may show it. */
export const misfitWords = 'the new code does not fit the data: ';

/** How the pending build on a peer differs from the same build on this node. */
export interface PeerFinding {
  /** Describes a sample request with another result. It may quote data. */
  readonly difference?: string | undefined;
  /** Whether a file or variable that has just changed on this node is unchanged there. */
  readonly lacksChange?: boolean | undefined;
}

/** A node's builds of a service (docs/code-changes.md). */
export interface ServiceBuilds {
  /** The name of the build that executes requests. */
  readonly active: string;
  /** The name of the build with which the node was started. */
  readonly configured: string;
  /** Whether the log has switched to `configured`. A new cluster executes its first build before that. */
  readonly isLogged: boolean;
  /** Whether a new cluster's requests should wait until it has. */
  readonly isAwaited: boolean;
  /** Whether a switch leaves out the members that do not answer. */
  readonly isMajorityEnough: boolean;
  /** The files and variables whose change waits for a switch. Until then, `active` runs an earlier recording. */
  readonly changedInputs?: readonly string[] | undefined;
  /** The findings on the peers that have answered in this round so far. A switch needs all of them to be empty. */
  readonly compare?: ((peers: readonly EndPoint[], round: string) => ReadonlyMap<EndPoint, PeerFinding>) | undefined;
  /** Tells the replica whether a switch waits only for a leader, so that it checks on the present one. */
  readonly onNeedsLeader?: ((needsLeader: boolean) => void) | undefined;
  /** Whether the WAL may hold entries of another build than `active`. */
  hasSeveral(): boolean;
}

/** A pending timer whose last attempt failed. Its key and arguments are left out, because they are users' data. */
export interface FailedTimer {
  readonly request: string;
  readonly cause: string;
  readonly failures: number;
  readonly retryInMs: number;
}

/** A view of the service in one state of its replica. Inputs reach the protocol from `versionSource`. */
export interface ServiceControl<M> {
  readonly name: string;
  /** The latest version in this node's code. */
  readonly supported: number;
  readonly active: number;
  /** Absent unless the node keeps builds. */
  readonly builds?: ServiceBuilds | undefined;
  /** The number of logged attempts to switch versions whose migration failed. */
  readonly failedSwitches: number;
  /** Whether the state is still the initial one. */
  readonly isUnused: boolean;
  /** Why this node's code cannot run the state; `undefined` if it can. */
  problem(): string | undefined;
  /** Equal on nodes that have the same code, and have executed the same switches. */
  fingerprint(): string;
  /** Migrates the state and discards the result. Returns why that failed, if it did. */
  switchMistake(): string | undefined;
  /** The input that switches to `supported`. */
  switchInput(): M;
  /** Whether a message supplies entries of the log to a replica that lags. */
  suppliesEntries?(message: M): boolean;
  /** Whether a transfer will replace the state. The node may lack the build that executed the entries after it. */
  awaitsTransfer?(): boolean;
  /** Equal for a client's request and its retries; `undefined` for other messages. */
  requestIdOf(message: M): string | undefined;
  /**
   * Runs a request as a trial, to see whether it overflows the `stackSlots` words of stack that the caller has left.
   * Returns an input if the log must first record that the request overflows, or that it no longer does.
   */
  overflowInput(message: M, stackSlots: number): M | undefined;
  /** Like `overflowInput`, under the node's limits. With `isAbort`, no replica may hold the request earlier. */
  precondition?(
    message: M,
    stackSlots: number,
    rehearser: Rehearser,
  ): { readonly input: M; readonly isAbort: boolean } | undefined;
  /**
   * From now on, the replica rehearses its due timers before it asks for a tick. If one must fail, it passes the input
   * that says so to `offer` instead, during its step. Switches and watched reads use `rehearser` too.
   */
  screenTicks?(rehearser: Rehearser, offer: (input: M) => void): void;
  /** In the order of their next attempts. */
  failedTimers?(): readonly FailedTimer[];
}

/** How a node finds the service. Both functions return `undefined` for other applications. */
export interface ServiceAccess<S, M> {
  /** The first protocol version that accepts the inputs. */
  readonly since: number;
  readonly inState: (state: S) => ServiceControl<M> | undefined;
  /** For a node whose refinement check is off, and which therefore has no protocol state. */
  readonly inHost: (host: unknown) => ServiceControl<M> | undefined;
}
