/** What a store's `draw` and the simulator give each other for a run with large values. */
import type { Resequencer } from '../../../network/inbox.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Progress } from '../checkers/progress.js';

/** A call in flight. `hasSucceeded` is set when it ends. */
export interface BulkCall {
  hasSucceeded?: boolean;
}

/** One session of a store's real client. */
export interface BulkSession {
  /** Writes `value`, or reads the key if there is none. */
  call(key: string, value: Uint8Array | undefined, timeoutMs: number): BulkCall;
}

/** A store under the workload. */
export interface BulkStore<M = unknown> {
  /** Lets a new process of `host` hold early requests, as a real node does. */
  readonly resequencer: (host: EndPoint) => Resequencer<M>;
  /** One session for small values, and two for large ones. The last is ordered. */
  readonly sessions: readonly BulkSession[];
  /** Moves the keys from `firstKey` on to another host. */
  readonly move?: (firstKey: string) => BulkCall;
  /** The further copies of a value that the protocol itself sends to a follower. */
  readonly extraCopies?: number;
  /** Whether a follower that is cut off makes itself the leader, because the protocol has no pre-vote. */
  readonly lacksPreVote?: boolean;
  /** How many state transfers have begun. */
  readonly transfers?: () => number;
}

/** Asks `draw` for a cluster with default parameters, whose clients the simulator drives. */
export interface BulkWorkload {
  /** If set, the cluster keeps only this much of its log, so that a short outage needs a state transfer. */
  readonly retainBytesMax: number | undefined;
  /** Whether each host is a replicated group. */
  readonly isGrouped?: boolean;
  /**
   * Takes down the links of `hosts`, and restores all others. The reported costs end at the first call. Present only if
   * neither faults nor the link can cause a retry.
   */
  readonly cutOff?: ((hosts: readonly EndPoint[]) => void) | undefined;
  /** Starts the workload, and returns the cluster's liveness goal. */
  drive<M>(store: BulkStore<M>): Progress;
}
