/** The state of a WormPaxos replica. */
import type { PersistentMap } from '../../../src/protocol/index.js';
import type * as service from '../../../src/replication/protocol/index.js';
import type { Request } from '../../../src/replication/shared/index.js';
import type { Token } from '../../wormspace/public/shared.js';
import type { Clocks, OpenCall, Parameters, Peer, Slot } from '../shared.js';

/** The state that is small, and is compared as a whole. */
export interface Control {
  /** Replica `epoch % n` is the coordinator: it trims, ticks and, if leadership is sticky, writes. */
  readonly epoch: number;
  readonly peers: readonly Peer[];
  /** Above every position that this replica knows to be in use. */
  readonly next: number;
  readonly clock: service.LogClock;
  /** Absent before protocol version 3. */
  readonly clocks?: Clocks;
  readonly nextCall: number;
  /** The highest segments that this replica has asked to allocate and to trim; -1 for none. */
  readonly prepared: number;
  readonly trimmed: number;
  readonly tokens: readonly { readonly segment: number; readonly token: Token }[];
  readonly heartbeatAtMs: number;
  readonly tickAtMs: number;
  readonly ageAtMs: number;
  readonly executedAtHeartbeat: number;
}

export interface Replica extends service.ServiceReplica<Parameters> {
  readonly control: Control;
  readonly queue: service.Queue<Request>;
  readonly queued: PersistentMap<service.RequestKey, true>;
  readonly slots: PersistentMap<number, Slot>;
  readonly calls: PersistentMap<number, OpenCall>;
}
