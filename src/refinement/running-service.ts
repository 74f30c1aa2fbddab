/** What a node's runtime does for a user's service, outside the steps of its protocol. */
import type { Packet } from '../spec/packet.js';

/** A replica's state after `position` requests. `state` and `timeMs` are the same on every replica at that position. */
export interface ReplicaState {
  readonly position: number;
  readonly timeMs: number;
  readonly state: unknown;
}

/** A service in a node's current state. */
export interface RunningService<M> {
  /** Present if the replicas compare their states. */
  readonly replica?: ReplicaState;
  /**
   * The input that replaces a client's request if that needs almost the whole call stack. The replacement is logged, so
   * the request fails alike in the host, in the judge, in a replay and on other replicas.
   */
  screen(packet: Packet<M>): Packet<M> | undefined;
}
