/** The IDs of leases whose clients have chosen none. */
import { randomBytes } from 'node:crypto';

/** Random, so that a cluster that was restored from a backup does not issue the ID of a lease that it has lost. */
export const newLeaseId = (): string => String((randomBytes(8).readBigUInt64BE() >> 2n) | (1n << 62n));
