/** The context that the command line passes to a system's tools. */
import type { Result } from '../../checks/linearizability/index.js';
import type { ClientSocketOptions } from '../../client/session-port.js';
import type { StatusFields } from '../../operations/admin/status.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import type { E } from '../../spec/prelude.js';

/** A cluster, and the means to reach it. */
export interface ToolContext {
  readonly config: ClusterConfig;
  /** Options for a client of this cluster. They include the key given with `--key`. */
  readonly socket: ClientSocketOptions;
  /** Sends one of the system's `asks` and waits for the reply. Throws if the system has no such request. */
  ask(request: string, timeoutMs: number): Promise<E.Either<{ readonly message: string }, Result>>;
  /** Each node's status as the system's `status` part reads it, in configuration order; `undefined` for no reply. */
  askNodes(timeoutMs: number): Promise<readonly (StatusFields | undefined)[]>;
}
