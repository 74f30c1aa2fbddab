/** What clients may observe of revisions, leases and watches. It shares only the message types with the store. */
import { eventTypes, type KeyValue, noLease } from './api/messages.js';

/** A put or a delete, with the key's version at the previous revision. */
export interface SpecEvent {
  readonly type: number;
  readonly kv: KeyValue;
  readonly prevKv: KeyValue | undefined;
}

/** The events of a revision, and all keys after them in ascending order. */
export interface SpecRevision {
  readonly events: readonly SpecEvent[];
  readonly keys: readonly KeyValue[];
}

/** The store is its whole history. Compaction only limits what clients may ask for. */
export interface EtcdSpec {
  readonly revision: number;
  readonly compacted: number;
  /** Indexed by revision. */
  readonly history: readonly SpecRevision[];
  readonly leases: readonly { readonly id: string; readonly ttlMs: number; readonly sinceMs: number }[];
}

/** One write of a transaction: a put, or the delete of an existing key if `value` is null. */
export interface SpecWrite {
  readonly key: string;
  readonly value: Uint8Array | null;
  readonly lease: string;
}

/** An atomic step. A request that fails takes none. */
export type SpecStep =
  | { readonly tag: 'write'; readonly writes: readonly SpecWrite[] }
  | { readonly tag: 'grant'; readonly id: string; readonly ttlMs: number }
  | { readonly tag: 'renew' | 'revoke' | 'expire'; readonly id: string }
  | { readonly tag: 'compact'; readonly revision: number };

const empty: SpecRevision = { events: [], keys: [] };

/** An empty store. */
export const init: EtcdSpec = { revision: 1, compacted: -1, history: [empty, empty], leases: [] };

/** The keys that exist at `revision`, in ascending order. */
export const keysAt = ({ history }: EtcdSpec, revision: number): readonly KeyValue[] => history[revision]?.keys ?? [];

/** The fields of a key that does not exist. */
export const absent = { createRevision: 0, modRevision: 0, version: 0, value: new Uint8Array(), lease: noLease };

/** The revision that `writes` would add. */
export const revisionOf = (s: EtcdSpec, writes: readonly SpecWrite[]): SpecRevision => {
  const [before, modRevision] = [keysAt(s, s.revision), s.revision + 1];
  const keys = new Map(before.map((kv) => [kv.key, kv]));
  const events = writes.map(({ key, value, lease }): SpecEvent => {
    const prevKv = before.find((kv) => kv.key === key);
    const { createRevision = modRevision, version = 0 } = keys.get(key) ?? {};
    keys.delete(key);
    if (value === null) return { type: eventTypes.delete, kv: { key, ...absent, modRevision }, prevKv };
    const kv = { key, createRevision, modRevision, version: version + 1, value, lease };
    keys.set(key, kv);
    return { type: eventTypes.put, kv, prevKv: version > 0 ? prevKv : undefined };
  });
  return { events, keys: [...keys.values()].sort((a, b) => (a.key < b.key ? -1 : 1)) };
};

/** Writes share one new revision. */
const written = (s: EtcdSpec, writes: readonly SpecWrite[]): EtcdSpec =>
  writes.length === 0 ? s : { ...s, revision: s.revision + 1, history: [...s.history, revisionOf(s, writes)] };

/** The state after a step at `timeMs`; `undefined` if the step is not allowed. */
export const next = (s: EtcdSpec, step: SpecStep, timeMs: number): EtcdSpec | undefined => {
  const keys = keysAt(s, s.revision);
  if (step.tag === 'compact')
    return step.revision > s.compacted && step.revision <= s.revision ? { ...s, compacted: step.revision } : undefined;
  if (step.tag === 'write') {
    const hasLeases = step.writes.every(({ lease }) => lease === noLease || s.leases.some(({ id }) => id === lease));
    return hasLeases ? written(s, step.writes) : undefined;
  }
  const lease = s.leases.find(({ id }) => id === step.id);
  const others = s.leases.filter((other) => other !== lease);
  if (step.tag === 'grant')
    return lease ? undefined : { ...s, leases: [...others, { id: step.id, ttlMs: step.ttlMs, sinceMs: timeMs }] };
  if (step.tag === 'renew') return lease ? { ...s, leases: [...others, { ...lease, sinceMs: timeMs }] } : s;
  if (lease === undefined || (step.tag === 'expire' && timeMs < lease.sinceMs + lease.ttlMs)) return undefined;
  const deletes = keys.filter((put) => put.lease === step.id).map(({ key }) => ({ key, value: null, lease: noLease }));
  return written({ ...s, leases: others }, deletes);
};

/** A watch of `[key, end)` that has received everything before the revision `next`, on whichever nodes. */
export interface SpecWatch {
  readonly key: string;
  readonly end: string;
  readonly next: number;
  /** The types of events that it drops. */
  readonly filters?: readonly number[];
  readonly prevKv?: boolean;
}

/**
 * The events of the watch's next response, if that has the revision `through`; `undefined` if it must not have that
 * revision. A progress notification is a response without events.
 */
export const eventsDue = (s: EtcdSpec, watch: SpecWatch, through: number): readonly SpecEvent[] | undefined =>
  through < watch.next - 1 || through > s.revision
    ? undefined
    : s.history
        .slice(watch.next, through + 1)
        .flatMap(({ events }) => events)
        .filter(({ type, kv }) => kv.key >= watch.key && kv.key < watch.end && !watch.filters?.includes(type))
        .map((event) => (watch.prevKv ? event : { ...event, prevKv: undefined }));

/** Whether the watch may be canceled because of a compaction at `revision`. */
export const mayCancel = (s: EtcdSpec, watch: SpecWatch, revision: number): boolean =>
  watch.next < revision && revision <= s.compacted;
