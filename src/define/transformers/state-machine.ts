/** What a replication transformer takes. An `Application` of IronRSM is one. */
import type { Evidence } from '../../refinement/cluster/cluster.js';

/** A deterministic state machine over the immutable state `A`. */
export interface StateMachine<A> {
  readonly name: string;
  /** Nodes with different versions do not form a cluster. Default 1. */
  readonly version?: number;
  readonly initial: A;
  /**
   * Applies one request, without changing its arguments. It must reply to any bytes, because an exception stops the
   * node. `timeMs` is the same on every replica, and never decreases.
   */
  apply(state: A, request: Uint8Array, timeMs: number): { readonly state: A; readonly reply: Uint8Array };
  /** Skips the checks that `apply` is pure and that states can be stored (docs/write-a-protocol.md). */
  readonly unchecked?: boolean;
  /** The requests of simulated clients. A string stands for its UTF-8 bytes. */
  readonly requests?: readonly (string | Uint8Array)[];
  /** Invariants of the state, by name. Each returns `undefined` if it holds, and evidence otherwise. */
  readonly invariants?: Readonly<Record<string, (state: A) => Evidence>>;
}
