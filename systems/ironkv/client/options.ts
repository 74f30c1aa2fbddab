/** The options and effects of an IronKV client core. */
import type { RetryOptions } from '../../../src/client/retry-clock.js';
import type * as client from '../../../src/client/session-port.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Command } from '../shared/commands.js';
import type { KvMessage } from '../shared/messages.js';
import type { HostDirectory } from './directory.js';
import type { HostTimes } from './host-times.js';
import type { Outages } from './outages.js';
import type { Settlement } from './outcome.js';
import type { RangeCache } from './range-cache.js';
import type { Repeats } from './repeats.js';

/** The callbacks through which a client core sends messages and reports results. */
export type ClientEffects = client.ClientEffects<KvMessage, Settlement>;

/** The options of a client core. */
export interface ClientCoreOptions extends RetryOptions {
  /** The hosts that are known at first, by index. */
  readonly hosts: readonly EndPoint[];
  /** Whether requests are executed in the order in which they were made. */
  readonly ordered: boolean;
  /**
   * The maximum number of requests in flight per session, up to the cluster's `sessionWindowMax`. Further requests
   * queue.
   */
  readonly window: number;
  /** The age at which an active session is replaced, because hosts expire the oldest sessions first. */
  readonly renewMs: number;
  /** An unpredictable number of 53 bits. */
  readonly nonce: () => number;
  /**
   * The `directory` number of a host whose link neither loses nor reorders messages, if there is one. For a gateway,
   * this is the host in its own process.
   */
  readonly reliableHost?: number;
  /** Commands that go only to `reliableHost`. If it does not own their key, they fail with `KEYS_APART`. */
  readonly localOnly?: WeakSet<Command>;
  /**
   * Whether a request that is refused with `SESSION_EXPIRED` is retried in a new session. This applies only if it was
   * the session's only pending request and went only to `reliableHost`, so that it cannot have executed.
   */
  readonly survivesExpiry?: boolean;
  /** The index of the host to ask first; by default `reliableHost`, or a random one. */
  readonly firstHost?: number;
  /**
   * Whether an ordered session sends a read as unordered once all earlier requests are settled. This preserves the
   * order, because nothing follows a read over a lossy link until it is answered. A replicated group answers such a
   * read without its log, unless it may change the state, as by removing an expired key.
   */
  readonly unorderedReads?: boolean;
  /** The cache of range owners. Clients may share it if they also share `directory`. */
  readonly ranges?: RangeCache;
  /** The addresses of the known hosts. */
  readonly directory?: HostDirectory;
  /** Estimates of the hosts' clocks. Clients may share them if they use the same clock and `directory`. */
  readonly times?: HostTimes;
  /**
   * The retry budget. Clients with the same `directory` can share it, so that their combined retries do not overload a
   * host.
   */
  readonly repeats?: Repeats;
}

/** The further option of a gateway's clients. */
export interface ScaleOptions extends ClientCoreOptions {
  /** What a gateway knows of silent hosts. The client refuses requests for those that are down. */
  readonly outages?: Outages;
}
