/** What a node's runtime does for a user's service, outside the steps of its protocol. */
import type { EndPoint } from '../spec/endpoint.js';
import type { Packet } from '../spec/packet.js';
import type { Rehearser } from './call-limiter.js';

/** A replica's state after `position` requests. `state` and `timeMs` are the same on every replica at that position. */
export interface ReplicaState {
  readonly position: number;
  readonly timeMs: number;
  readonly state: unknown;
}

/** A member of a group, and the other voters, with which it compares its state. */
export interface GroupReplica extends ReplicaState {
  readonly peers: readonly EndPoint[];
}

/** A service in a node's current state. */
export interface RunningService<M> {
  /** Present if the replicas compare their states. */
  readonly replica?: ReplicaState;
  /**
   * If executing a client's request would need almost the whole call stack, returns an input that replaces the request
   * and makes it fail. Whether a call overflows can vary, so this decision is logged: the request then fails in the
   * same way in the host, in the judge, in a replay and on other replicas.
   * The same holds for a request that `rehearser` aborts.
   */
  screen(packet: Packet<M>, rehearser?: Rehearser): Packet<M> | undefined;
}
