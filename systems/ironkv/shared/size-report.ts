/**
 * How a size report travels in a `status` (README.md, "Size reports"). The protocol leaves its loads and counters
 * to the host code, so the report needs no protocol version (docs/adr/0063-size-reports.md).
 */
import type { Quota } from '../../../src/key-value/quota.js';
import type { KvCounters } from './messages.js';

/** The nonces that request a size report. Clients draw the nonce of an ordinary status below 2^32. */
export const sizeNonces = { first: 0x5_12e5_0000_0000, count: 2 ** 24 } as const;

/** Whether a `statusRequest` with this nonce requests a size report. */
export const asksForSizes = (nonce: number): boolean =>
  nonce >= sizeNonces.first && nonce < sizeNonces.first + sizeNonces.count;

/** The most that lies between two cuts, as a share of the host's data, unless it is a single key or tag. */
export const partShare = 1 / 64;

/** A count that no host reaches. It distinguishes a size report from the ordinary status that an older host sends. */
const mark = sizeNonces.first;

// Not simulated: only tools request size reports.
/** The counters of a size report. `limitBytes` is 0 for a host without a quota. */
export const countersOfQuota = ({ usedBytes, limitBytes }: Quota): KvCounters => ({
  ...{ strangers: mark, delegatesRefused: usedBytes, shardsRefused: limitBytes },
  ...{ requestsRefused: 0, requestsRedirected: 0, requestsUnannounced: 0 },
});

// Not simulated: only tools request size reports.
/** The inverse of `countersOfQuota`; `undefined` for the counters of an ordinary status. */
export const quotaInCounters = ({ strangers, delegatesRefused, shardsRefused }: KvCounters): Quota | undefined =>
  strangers === mark ? { usedBytes: delegatesRefused, limitBytes: shardsRefused } : undefined;
