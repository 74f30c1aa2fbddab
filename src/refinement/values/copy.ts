/** Deep copies of protocol values, for a host that mutates its state. */

import { BytePool } from '../../network/codec/byte-pool.js';
import { fieldAt } from '../../platform/field.js';
import { BytesMap } from '../../protocol/maps/bytes-map.js';
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { type MapKey, PersistentMap } from '../../protocol/maps/persistent-map.js';
import { SharedOrderedMap } from '../../protocol/maps/shared-ordered-map.js';
import { isStoredState } from '../../protocol/purity/storable.js';
import { isStoredBare, isStoredSparse, keepingForm, madeBare } from '../../protocol/values/exact-forms.js';
import { kindIfAny, type PlainObject } from '../../protocol/values/kind.js';
import { isLoaded, noteLoaded } from '../../protocol/values/loaded.js';

const pool = new BytePool();

function* copiedEntries<K>(map: Iterable<readonly [K, unknown]>): Generator<readonly [K, unknown]> {
  for (const [key, value] of map) yield [key, copied(value)];
}

const copiedFields = (value: PlainObject, copyOf: (field: unknown) => unknown): PlainObject => {
  const copy: Record<string, unknown> = { ...value };
  for (const name in copy) {
    const field = fieldAt(copy, name);
    if (typeof field !== 'object' || field === null) continue;
    const own = copyOf(field);
    copy[name] = own;
    // A user's state would otherwise be copied once more, at the first request after a restart.
    if (isLoaded(field) || isStoredState(field)) noteLoaded(own, 0);
  }
  return isStoredBare(value) ? madeBare(copy) : copy;
};

/**
 * Returns a deep copy of `value`. Parts that are not protocol values are not copied. An array that is referenced twice
 * becomes two arrays, because the new owner may mutate one of them.
 */
export const copied = (value: unknown): unknown => {
  const v = kindIfAny(value);
  switch (v?.kind) {
    case 'bytes':
      // Use the pool only if the original is a view too. Other code may assume that the bytes fill their buffer.
      return v.value.byteOffset > 0 ? pool.copy(v.value) : new Uint8Array(v.value);
    case 'array': {
      const items = v.value.map((item) => copied(item));
      return isStoredSparse(v.value) ? keepingForm(items) : items;
    }
    case 'object':
      return copiedFields(v.value, copied);
    case 'map':
      if (v.value instanceof BytesMap) return v.value.copy();
      if (v.value instanceof SharedOrderedMap)
        return v.value.withStored(OrderedMap.of(copiedEntries(v.value.asStored())));
      if (v.value instanceof PersistentMap) return PersistentMap.mapValues(v.value, copied);
      return v.value instanceof OrderedMap
        ? OrderedMap.of(copiedEntries(v.value as OrderedMap<unknown>))
        : PersistentMap.of(copiedEntries<MapKey>(v.value));
    default:
      return value;
  }
};

/** Like `copied`, but without a copy of the maps that a deployed host would give up at once (`shareEqualMaps`). */
export const copiedExceptStores = (value: unknown): unknown => {
  if (value instanceof BytesMap) return new BytesMap(value.asStored());
  if (value instanceof SharedOrderedMap) return value.twin();
  const v = kindIfAny(value);
  return v?.kind === 'object' ? copiedFields(v.value, copiedExceptStores) : copied(value);
};
