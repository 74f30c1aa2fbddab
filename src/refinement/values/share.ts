/** Lets a deployed host keep its stored values in its judge's memory (docs/reduction.md). */
import { BytesMap } from '../../protocol/maps/bytes-map.js';
import { isPlainObject, type PlainObject } from '../../protocol/values/kind.js';

const hasFields = (value: unknown): value is PlainObject =>
  typeof value === 'object' && value !== null && isPlainObject(value);

/**
 * Makes each `BytesMap` in the fields of `ofHost` adopt the one at the same place in `ofProtocol`. Skips the parts that
 * the protocol has not changed since `before`. Returns `false` at the first pair that differs, and leaves it apart.
 */
export const shareEqualMaps = (before: unknown, ofProtocol: unknown, ofHost: unknown): boolean => {
  if (before === ofProtocol) return true;
  if (ofProtocol instanceof BytesMap && ofHost instanceof BytesMap) return ofHost.adoptIfEqual(ofProtocol);
  if (!hasFields(ofProtocol) || !hasFields(ofHost)) return true;
  const fieldsBefore = hasFields(before) ? before : undefined;
  for (const name in ofProtocol)
    if (!shareEqualMaps(fieldsBefore?.[name], ofProtocol[name], ofHost[name])) return false;
  return true;
};
