/** The model's state: etcd's spec, plus the quota and its alarm. Usage is recomputed from the history each time. */
import { type EtcdSpec, init, keysAt, type SpecWrite } from '../../spec.js';
import { refusals } from './refusal.js';

/** The store decides when these change, so the model takes them as inputs. */
interface Background {
  /** Negative without a quota. */
  readonly limitBytes: number;
  /** The last compaction whose memory has been freed. */
  readonly purged: number;
  readonly hasPackedCharges?: true | undefined;
}

/** Everything that a reply depends on. */
export interface Model extends Background {
  readonly spec: EtcdSpec;
  readonly alarm: 'none' | 'refusedWrite' | 'operator';
}

/** An empty store. */
export const emptyModel: Model = { spec: init, limitBytes: -1, purged: 0, alarm: 'none' };

/** What a lease counts toward the quota. */
export const bytesOfLease = 256;

const bytesOfVersion = ({ hasPackedCharges }: Model, { key, value, lease }: SpecWrite): number => {
  if (value === null) return 0;
  if (!hasPackedCharges || value.length > 256) return 2 * key.length + value.length + 320;
  return value.length + (lease === '0' ? key.length + 88 : 2 * key.length + 184);
};

const bytesOfEvent = ({ hasPackedCharges }: Model, key: string, isPut: boolean): number =>
  key.length + (hasPackedCharges && isPut ? 80 : 128);

/** What `writes` add toward the quota. */
export const bytesOfWrites = (model: Model, writes: readonly SpecWrite[]): number =>
  writes.reduce(
    (sum, write) => sum + bytesOfEvent(model, write.key, write.value !== null) + bytesOfVersion(model, write),
    0,
  );

/** The leases, the keys and events of the purged revision, and everything written since. */
export const usedBytesOf = (model: Model): number => {
  const { spec, purged } = model;
  let bytes = spec.leases.length * bytesOfLease;
  for (const kv of keysAt(spec, purged)) bytes += bytesOfVersion(model, kv);
  for (const { events } of spec.history.slice(purged))
    for (const { kv } of events)
      bytes +=
        bytesOfEvent(model, kv.key, kv.version > 0) +
        (kv.version > 0 && kv.modRevision > purged ? bytesOfVersion(model, kv) : 0);
  return bytes;
};

/** Throws unless `bytes` more fit. */
export const requireSpace = (model: Model, bytes: number): void => {
  if (model.alarm === 'operator') throw refusals.noSpace;
  if (model.limitBytes >= 0 && usedBytesOf(model) + bytes > model.limitBytes) throw refusals.noSpace;
};

/** The model after a tick or a new quota. More room clears the alarm of a refused write. */
export const withBackground = (before: Model, { limitBytes, purged, hasPackedCharges }: Background): Model => {
  const after = { ...before, limitBytes, purged, hasPackedCharges };
  const hasMoreRoom = limitBytes > before.limitBytes || usedBytesOf(after) < usedBytesOf(before);
  return before.alarm === 'refusedWrite' && hasMoreRoom ? { ...after, alarm: 'none' } : after;
};
