/** A replicated service as the HTTP port in a replica's process sees it. */
import type { OnReply } from '../client/local-service.js';
import type { Definition } from './definition.js';
import type { Layout } from './layout.js';
import type { Subscription } from './watch/watch-client.js';

/** The active version of a service. */
export interface ActiveService {
  /** As this node's code declares it. */
  readonly service: Definition;
  /** The latest version in this node's code, which may not be active yet. */
  readonly latest: Definition;
  /** What the log says about the code that last led. It keeps its identity until other code leads. */
  readonly logged: { readonly layout: Layout } | null;
}

/** Operations go to the leader through shared sessions. */
export interface ServiceLink {
  /** As of the local replica's last step. `undefined` until the cluster logs effects, and without the module. */
  active(): ActiveService | undefined;
  /** Executes an operation at most once, and calls back later. If `reads` is set, it may bypass the log. */
  request(operation: Uint8Array, reads: boolean, done: OnReply): void;
  /** Starts a watch, and returns the function that cancels it. */
  watch(subscription: Subscription): () => void;
  close(): Promise<void>;
}
