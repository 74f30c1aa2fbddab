/** Leases on the application's clock, which counts only time that a leader has measured (docs/nodes.md). */

import { errors } from '../api/errors.js';
import { noLease } from '../api/messages.js';
import { bypassesDeletions, deleteAttached, isDeletingOf, mustRevokeLater } from './deletions.js';
import { checkSpace } from './operations.js';
import { endWithGrace, expectTicks } from './outages.js';
import { type Draft, type EtcdState, type Lease, leaseBytes, sortable } from './state.js';
import type { Budget } from './work.js';

/** etcd's bounds with its default election timeout, in seconds. A shorter TTL is raised. */
const ttlMin = 2;
const ttlMax = 9_000_000_000;

/** A tick starts no further revocation after so many leases and keys. */
const expiredPerTick = 1024;

const deadlineOf = (id: string, { endsAtMs }: Lease): string => sortable(endsAtMs) + id;

const schedule = (draft: Draft, id: string, lease: Lease): void => {
  draft.leases = draft.leases.set(id, lease);
  draft.deadlines = draft.deadlines.set(deadlineOf(id, lease), id);
};

const start = (draft: Draft, id: string, ttl: number, timeMs: number): number => {
  schedule(draft, id, { ttl, endsAtMs: timeMs + ttl * 1000 });
  return ttl;
};

/** Creates a lease, and returns its TTL. */
export const grant = (draft: Draft, id: string, ttl: number, timeMs: number): number => {
  if (id === noLease) throw errors.leaseNotFound;
  if (ttl > ttlMax) throw errors.ttlTooLarge;
  if (draft.leases.has(id)) throw errors.leaseExists;
  // The keys of the new lease would be removed with those of the old one.
  if (isDeletingOf(draft, id)) throw errors.deleting;
  draft.usedBytes += leaseBytes;
  checkSpace(draft);
  expectTicks(draft, timeMs);
  return start(draft, id, Math.max(ttl, ttlMin), timeMs);
};

/** Restarts a lease's TTL, and returns it; 0 if the lease has ended. */
export const renew = (draft: Draft, id: string, timeMs: number): number => {
  const lease = draft.leases.get(id);
  if (lease === undefined) return 0;
  draft.deadlines = draft.deadlines.delete(deadlineOf(id, lease));
  return start(draft, id, lease.ttl, timeMs);
};

/** Ends a lease, and deletes its keys in one revision. */
export const revoke = (draft: Draft, id: string, budget?: Budget): void => {
  const lease = draft.leases.get(id);
  if (lease === undefined) throw errors.leaseNotFound;
  deleteAttached(draft, id, budget);
  draft.leases = draft.leases.delete(id);
  draft.deadlines = draft.deadlines.delete(deadlineOf(id, lease));
  draft.usedBytes -= leaseBytes;
};

/** The ID of the lease that has been overdue longest. Clocks round down, so the last millisecond must pass in full. */
export const firstExpired = ({ deadlines, leases }: EtcdState, timeMs: number, from = ''): string | undefined => {
  const id = deadlines.entriesFrom(from).next().value?.[1];
  return id !== undefined && (leases.get(id) as Lease).endsAtMs < timeMs ? id : undefined;
};

/** Revokes a bounded number of overdue leases, or extends those that are in the grace period after an outage. */
export const expire = (draft: Draft, timeMs: number): void => {
  let sizeMin = draft.leases.size + draft.live.size - expiredPerTick;
  let from = '';
  while (draft.leases.size + draft.live.size > sizeMin) {
    const id = firstExpired(draft, timeMs, from);
    if (id === undefined) return;
    const lease = draft.leases.get(id) as Lease;
    if (mustRevokeLater(draft, id)) {
      if (!bypassesDeletions(draft)) return;
      // A later lease may hold a lock that the large delete does not concern.
      from = `${deadlineOf(id, lease)}\0`;
      sizeMin++;
      continue;
    }
    const endsAtMs = endWithGrace(draft, lease);
    if (endsAtMs < timeMs) revoke(draft, id);
    else {
      draft.deadlines = draft.deadlines.delete(deadlineOf(id, lease));
      schedule(draft, id, { ttl: lease.ttl, endsAtMs, extensions: (lease.extensions ?? 0) + 1 });
      sizeMin++;
    }
  }
};
