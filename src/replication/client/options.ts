/** What a client of IronRSM is made of, and what it does to the world. */
import type { RetryOptions } from '../../client/retry-clock.js';
import type * as client from '../../client/session-port.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { ServiceMessage } from '../shared/messages.js';
import type { Outcome } from './outcome.js';

/** What a client does to the world. */
export type ClientEffects = client.ClientEffects<ServiceMessage, Outcome>;

/** What a client is made of. */
export interface ClientCoreOptions extends RetryOptions {
  readonly replicas: readonly EndPoint[];
  /** Whether requests are executed in the order in which they were made. */
  readonly ordered: boolean;
  /**
   * Bytes of a request that carries several operations, at most the cluster's `requestBytesMax`; learnt from refusals
   * where it is not told.
   */
  readonly requestBytesMax?: number | undefined;
  /** Bytes of the longest message that leaves in one datagram; where it is not told, all do. */
  readonly unchunkedBytesMax?: number;
  /** Requests that may be outstanding, at most the cluster's `sessionWindow`; more wait for their turn. */
  readonly window: number;
  /** A natural that nobody guesses, another one each time: the token of the next session. */
  readonly token: () => number;
  /** How old the news of the members may be while the client is served; without it, it asks only where it must. */
  readonly membersMs?: number;
  /** An ordered session that was idle for this long is replaced before its next request. By default, it never is. */
  readonly idleMsMax?: number;
  /** The client's public key, where the cluster has keys. */
  readonly opener?: string;
}

/** A session as its client sees it. */
export interface ClientSession {
  readonly id: number;
  /** The client has the outcome of every seqno below. */
  readonly floor: number;
  /** The next seqno. */
  readonly next: number;
}
