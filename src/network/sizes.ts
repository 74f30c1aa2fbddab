/**
 * A transport's cache sizes and concurrency limits. They never affect the content of messages. Simulations use small
 * values, so that short runs exercise eviction too.
 */

/** The default sizes. */
export const transportSizes = {
  /** Destinations that are remembered between flushes. */
  outboxesMax: 16_384,
  /** Cached source endpoints. A flood of addresses clears the cache instead of growing it. */
  sourcesMax: 16_384,
  /** Datagrams that are buffered until the cluster ID is known. */
  earlyMax: 64,
  /** Destinations whose congestion windows are retained while they are idle. */
  lanesMax: 1024,
  /**
   * Large messages sent concurrently to a destination; more are queued. It is below the receiver's per-source limit.
   */
  activeMax: 32,
  /**
   * Completed message IDs retained per source, so that a late chunk is acknowledged and does not restart reassembly.
   * `finishedSourcesMax` limits the number of sources.
   */
  finishedPerSourceMax: 256,
  finishedSourcesMax: 1024,
  /** Sources with partial messages. Beyond this, the stalest messages are evicted. */
  sharesMax: 1024,
} as const;

/** A number for each of `transportSizes`. */
export type TransportSizes = { readonly [name in keyof typeof transportSizes]: number };
