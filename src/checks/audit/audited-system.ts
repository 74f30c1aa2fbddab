/** The interface that a system implements for audits. */
import type { SystemDefinition } from '../../refinement/definition.js';
import type { ModelOf, SystemTypes } from '../../refinement/system-types.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';

/** The audit state that a system may prune. */
export interface Retained<T extends SystemTypes> {
  readonly history: T['history'];
  readonly spec: T['spec'];
  /** The last known state of every host. */
  readonly hosts: ReadonlyMap<EndPoint, T['state']>;
  /** Hosts that take no further step. */
  readonly ended: ReadonlySet<EndPoint>;
  /** Keeps only the `needed` client packets. The spec no longer sees the others, unless they are received again. */
  readonly keepFromOutside: (needed: (packet: Packet<T['message']>) => boolean) => void;
}

/** Describes a system to the audit, which takes ownership of the values that these functions return. */
export interface AuditedSystem<T extends SystemTypes> {
  readonly definition: SystemDefinition<T>;
  readonly model: (constants: T['constants']) => ModelOf<T>;
  /** The message tags that senders outside the cluster may use. */
  readonly clientMessages: readonly T['message']['tag'][];
  /** The number of client requests that a spec step answers, for comparison with the clients' history. */
  readonly requestsIn: (step: T['specStep']) => number;
  /**
   * Prunes the history in place, and returns the pruned spec state. It must keep everything that a later invariant or
   * reply could need, whatever the running hosts do. Without it, memory grows with the journals.
   */
  readonly forget?: (retained: Retained<T>) => T['spec'];
}
