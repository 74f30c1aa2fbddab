/** What a client of IronKV is made of, and what it does to the world. */
import type { RetryOptions } from '../../../src/client/retry-clock.js';
import type * as client from '../../../src/client/session-port.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Command } from '../shared/commands.js';
import type { KvMessage } from '../shared/messages.js';
import type { HostDirectory } from './directory.js';
import type { HostTimes } from './host-times.js';
import type { Settlement } from './outcome.js';
import type { RangeCache } from './range-cache.js';
import type { Repeats } from './repeats.js';

/** What a client does to the world. */
export type ClientEffects = client.ClientEffects<KvMessage, Settlement>;

/** What a client is made of. */
export interface ClientCoreOptions extends RetryOptions {
  /** The hosts that are known at first, by index. */
  readonly hosts: readonly EndPoint[];
  /** Whether requests are executed in the order in which they were made. */
  readonly ordered: boolean;
  /** Requests that may be outstanding, at most the cluster's `sessionWindowMax`; more wait for their turn. */
  readonly window: number;
  /** The age at which a session in use is changed for a new one, so that it stays among the young. */
  readonly renewMs: number;
  /** An unpredictable number of 53 bits. */
  readonly nonce: () => number;
  /** The index of the host, if there is one, to and from which nothing is lost or changes its order. */
  readonly reliableHost?: number;
  /** Commands that go only to `reliableHost`. If it does not own their key, they fail with `KEYS_APART`. */
  readonly localOnly?: WeakSet<Command>;
  /** Whether a lone request that only `reliableHost` has seen goes on in a new session if its own has expired. */
  readonly survivesExpiry?: boolean;
  /** The index of the host to ask first; by default `reliableHost`, or a random one. */
  readonly firstHost?: number;
  /**
   * Whether an ordered session sends a read as unordered once all earlier requests are settled. The order stays,
   * because nothing follows a read until it is answered. A replicated group answers such a read without its log.
   */
  readonly unorderedReads?: boolean;
  /** What is known of who owns what; may be shared, together with `directory`. */
  readonly ranges?: RangeCache;
  /** What is known of where hosts are. */
  readonly directory?: HostDirectory;
  /** What is known of the hosts' clocks; may be shared by clients with one clock. */
  readonly times?: HostTimes;
  /**
   * What is repeated where no answer comes; shared by clients that share a socket, so that they do not ask a host
   * together for what one alone would not.
   */
  readonly repeats?: Repeats;
}
