/**
 * What versions and changes count toward the quota. The log's meaning depends on these numbers. No packed charge is
 * above the earlier one, so an upgrade never fills a store.
 */
import { storedEntries } from '../../protocol/maps/shared-ordered-map.js';
import { type KeyValue, noLease } from '../api/messages.js';
import type { StoredVersion } from '../api/slices.js';
import { keyInPast, valueSpan } from './packing.js';
import { alarms, type EtcdState, leaseBytes } from './state.js';

type Charges = Pick<EtcdState, 'hasPackedCharges'>;

/** A key with a lease is stored again in `attached`. */
const packedBytes = (key: string, valueBytes: number, hasLease: boolean): number =>
  key.length + valueBytes + 88 + (hasLease ? key.length + 96 : 0);

/** What a version counts. One with a long value is a record, whose key is stored again in `past` or `attached`. */
export const versionBytes = ({ hasPackedCharges }: Charges, { key, value, lease }: KeyValue): number =>
  hasPackedCharges && value.length <= 256
    ? packedBytes(key, value.length, lease !== noLease)
    : 2 * key.length + value.length + 320;

/** What a change counts. Only a put is packed. */
export const changeBytes = ({ hasPackedCharges }: Charges, key: string, isDelete: boolean): number =>
  key.length + (hasPackedCharges && !isDelete ? 80 : 128);

const packed: Charges = { hasPackedCharges: true };

const storedBytes = (key: string, version: StoredVersion): number => {
  if (typeof version !== 'string') return versionBytes(packed, version);
  const { start, end } = valueSpan(version);
  return packedBytes(key, end - start, end < version.length);
};

/** Counts a store at its packed sizes. It unpacks nothing, because all replicas do this in the same step. */
export const withPackedCharges = (state: EtcdState): EtcdState => {
  let usedBytes = state.leases.size * leaseBytes;
  for (const [key, version] of storedEntries(state.live)) usedBytes += storedBytes(key, version);
  for (const [at, version] of storedEntries(state.past)) usedBytes += storedBytes(keyInPast(at), version);
  for (const [, change] of storedEntries(state.changes))
    usedBytes +=
      typeof change === 'string'
        ? changeBytes(packed, change, false)
        : changeBytes(packed, change.key, change.isDelete);
  const isRelieved = usedBytes < state.usedBytes && state.alarm === alarms.refusedWrite;
  return { ...state, ...packed, usedBytes, alarm: isRelieved ? alarms.none : state.alarm };
};
