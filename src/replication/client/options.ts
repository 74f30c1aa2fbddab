/** The options and side effects of `ClientCore`. */
import type { RetryOptions } from '../../client/retry-clock.js';
import type * as client from '../../client/session-port.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { ServiceMessage } from '../shared/messages.js';
import type { Outcome } from './outcome.js';

/** The callbacks through which a client sends packets and reports outcomes. */
export type ClientEffects = client.ClientEffects<ServiceMessage, Outcome>;

/** The options of `ClientCore`. */
export interface ClientCoreOptions extends RetryOptions {
  readonly replicas: readonly EndPoint[];
  /** Whether requests are executed in the order in which they were made. */
  readonly ordered: boolean;
  /**
   * Whether to repeat a request as soon as a later one is answered. It is of little use in an ordered session, where
   * nothing overtakes a lost request.
   */
  readonly repeatsOvertaken?: boolean;
  /** Caps a request with several operations; at most the cluster's limit. By default, it is learned from refusals. */
  readonly requestBytesMax?: number | undefined;
  /** The size of the largest message that fits one datagram. Unlimited by default. */
  readonly unchunkedBytesMax?: number;
  /** Requests that may be outstanding, at most the cluster's `sessionWindow`; more wait for their turn. */
  readonly window: number;
  /** Generates an unguessable natural number, as the token of the next session. */
  readonly token: () => number;
  /** How often the client refreshes the member list while it gets replies. By default, it does so only when needed. */
  readonly membersMs?: number;
  /** A session that was idle for this long is replaced before its next request. By default, it never is. */
  readonly idleMsMax?: number;
  /** The client's public key, if the cluster has keys. */
  readonly opener?: string;
}

/** A session as its client sees it. */
export interface ClientSession {
  readonly id: number;
  /** The client has the outcome of every seqno below it, or has given up on it. */
  readonly floor: number;
  /** The next seqno. */
  readonly next: number;
}
