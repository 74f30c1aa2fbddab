/** What clients may observe of revisions, leases and watches. It shares no code with the store. */

/** A put, or a delete if `value` is null. */
export interface SpecEvent {
  readonly revision: number;
  readonly key: string;
  readonly value: string | null;
  readonly lease: string | null;
}

/** The store is its whole history. Compaction only limits what clients may ask for. */
export interface EtcdSpec {
  readonly revision: number;
  readonly compacted: number;
  readonly events: readonly SpecEvent[];
  readonly leases: readonly { readonly id: string; readonly ttlMs: number; readonly sinceMs: number }[];
}

/** One write of a transaction. */
export type SpecWrite = Omit<SpecEvent, 'revision'>;

/** An atomic step. A request that fails takes none. */
export type SpecStep =
  | { readonly tag: 'write'; readonly ifAbsent: readonly string[]; readonly writes: readonly SpecWrite[] }
  | { readonly tag: 'grant'; readonly id: string; readonly ttlMs: number }
  | { readonly tag: 'renew' | 'revoke' | 'expire'; readonly id: string }
  | { readonly tag: 'compact'; readonly revision: number };

/** An empty store. */
export const init: EtcdSpec = { revision: 1, compacted: 0, events: [], leases: [] };

/** The last put of each key that exists at `revision`, by ascending key. */
export const keysAt = ({ events }: EtcdSpec, revision: number): readonly SpecEvent[] => {
  const last = new Map(events.filter((event) => event.revision <= revision).map((event) => [event.key, event]));
  return [...last.values()].filter(({ value }) => value !== null).sort((a, b) => (a.key < b.key ? -1 : 1));
};

/** Writes share one new revision, unless they change nothing. */
const written = (s: EtcdSpec, writes: readonly SpecWrite[]): EtcdSpec => {
  const revision = s.revision + 1;
  const events = writes.map((write) => ({ ...write, revision }));
  return events.length === 0 ? s : { ...s, revision, events: [...s.events, ...events] };
};

/** The state after a step at `timeMs`; `undefined` if the step is not allowed. */
export const next = (s: EtcdSpec, step: SpecStep, timeMs: number): EtcdSpec | undefined => {
  const keys = keysAt(s, s.revision);
  if (step.tag === 'compact')
    return step.revision > s.compacted && step.revision <= s.revision ? { ...s, compacted: step.revision } : undefined;
  if (step.tag === 'write') {
    const exists = (key: string): boolean => keys.some((put) => put.key === key);
    if (step.ifAbsent.some(exists)) return s;
    if (step.writes.some(({ lease }) => lease !== null && !s.leases.some(({ id }) => id === lease))) return undefined;
    return written(
      s,
      step.writes.filter(({ key, value }) => value !== null || exists(key)),
    );
  }
  const lease = s.leases.find(({ id }) => id === step.id);
  const others = s.leases.filter((other) => other !== lease);
  if (step.tag === 'grant')
    return lease ? undefined : { ...s, leases: [...others, { id: step.id, ttlMs: step.ttlMs, sinceMs: timeMs }] };
  if (step.tag === 'renew') return lease ? { ...s, leases: [...others, { ...lease, sinceMs: timeMs }] } : s;
  if (lease === undefined || (step.tag === 'expire' && timeMs < lease.sinceMs + lease.ttlMs)) return undefined;
  const deletes = keys.filter((put) => put.lease === step.id).map(({ key }) => ({ key, value: null, lease: null }));
  return written({ ...s, leases: others }, deletes);
};

/** A watch of `[key, end)` that has received everything before the revision `next`, on whichever nodes. */
export interface SpecWatch {
  readonly key: string;
  readonly end: string;
  readonly next: number;
}

/**
 * The events of the watch's next response, if that has the revision `through`; `undefined` if it must not have that
 * revision. A progress notification is a response without events.
 */
export const eventsDue = (s: EtcdSpec, watch: SpecWatch, through: number): readonly SpecEvent[] | undefined =>
  through < watch.next - 1 || through > s.revision
    ? undefined
    : s.events.filter(
        ({ key, revision }) => key >= watch.key && key < watch.end && revision >= watch.next && revision <= through,
      );

/** Whether the watch may be canceled because of a compaction at `revision`. */
export const mayCancel = (s: EtcdSpec, watch: SpecWatch, revision: number): boolean =>
  watch.next < revision && revision <= s.compacted;
