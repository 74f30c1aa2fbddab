/** Lets a deployed host keep its stored values in its judge's memory (src/REDUCTION.md). */
import { fieldAt } from '../../platform/field.js';
import { BytesMap } from '../../protocol/maps/bytes-map.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { SharedOrderedMap } from '../../protocol/maps/shared-ordered-map.js';
import { isPlainObject, type PlainObject } from '../../protocol/values/kind.js';
import { equalValues } from './equality.js';

/** Whether `a` and `b` are maps that use the same memory, and are therefore equal. */
export const areShared = (a: unknown, b: unknown): boolean =>
  (a instanceof BytesMap || a instanceof SharedOrderedMap) && a.isSharedWith(b);

const hasFields = (value: unknown): value is PlainObject =>
  typeof value === 'object' && value !== null && isPlainObject(value);

/** The quota of `kv` charges a TTL once. Expiry times that differ stay apart, and the usual comparison finds them. */
const shareExpiryTimes = ({ values, ends }: PlainObject, { ends: own }: PlainObject): void => {
  if (values instanceof BytesMap && ends instanceof PersistentMap && own instanceof PersistentMap)
    BytesMap.adoptCompanion(own, ends);
};

/**
 * Makes each `BytesMap` and `SharedOrderedMap` in the fields of `ofHost` adopt the one at the same place in
 * `ofProtocol`. Skips the parts that the protocol has not changed since `before`. Returns `false` at the first pair
 * that differs, and leaves that pair unshared.
 */
export const shareEqualMaps = (before: unknown, ofProtocol: unknown, ofHost: unknown): boolean => {
  if (before === ofProtocol) return true;
  if (ofProtocol instanceof BytesMap && ofHost instanceof BytesMap) return ofHost.adoptIfEqual(ofProtocol);
  if (ofProtocol instanceof SharedOrderedMap && ofHost instanceof SharedOrderedMap)
    return ofHost.adoptIfEqual(ofProtocol, equalValues);
  if (!hasFields(ofProtocol) || !hasFields(ofHost)) return true;
  const fieldsBefore = hasFields(before) ? before : undefined;
  if (fieldsBefore?.ends !== ofProtocol.ends) shareExpiryTimes(ofProtocol, ofHost);
  for (const name in ofProtocol)
    if (!shareEqualMaps(fieldsBefore && fieldAt(fieldsBefore, name), fieldAt(ofProtocol, name), fieldAt(ofHost, name)))
      return false;
  return true;
};
