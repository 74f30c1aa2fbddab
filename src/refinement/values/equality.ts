/** Deep equality of protocol values. It checks identity first, so shared structure costs nothing. */
import { fieldAt } from '../../platform/field.js';
import { MapValue } from '../../protocol/maps/map-value.js';
import { isPlainObject, kindOf, type PlainObject, unsupported } from '../../protocol/values/kind.js';
import { equalBytes } from '../../spec/bytes.js';

/**
 * Deep equality. Primitives compare as in a `Set` (0 equals -0, and NaN equals NaN), bytes by content, and objects by
 * their own keys in any order (`{ x: undefined }` differs from `{}`). Throws `UnsupportedValue` for anything that is
 * not a protocol value, unless both sides are the same object.
 */
export const equalValues = (a: unknown, b: unknown): boolean => {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return equalPrimitives(a, b);
  if (Array.isArray(a)) return Array.isArray(b) ? equalArrays(a, b) : checked(b);
  if (Array.isArray(b)) return checked(a);
  if (a instanceof Uint8Array) return b instanceof Uint8Array ? equalBytes(a, b) : checked(b);
  if (isPlainObject(a)) return isPlainObject(b) ? equalObjects(a, b) : checked(b);
  if (a instanceof MapValue) return b instanceof MapValue ? a.equals(b, equalValues) : checked(b);
  throw unsupported(a);
};

/** For two values that are not identical, and not both objects. */
const equalPrimitives = (a: unknown, b: unknown): boolean => {
  kindOf(a);
  kindOf(b);
  return Number.isNaN(a) && Number.isNaN(b);
};

/** The result for values of different kinds. Throws if `value` is not a protocol value. */
const checked = (value: object): false => {
  kindOf(value);
  return false;
};

const equalArrays = (a: readonly unknown[], b: readonly unknown[]): boolean => {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i] && !equalValues(a[i], b[i])) return false;
  return true;
};

const equalObjects = (a: PlainObject, b: PlainObject): boolean => {
  let count = 0;
  for (const key in a) {
    const own = fieldAt(a, key);
    const other = fieldAt(b, key);
    // The lookup may have missed, or found an inherited property such as `toString` or `__proto__`.
    const mayBeInherited = other === undefined || typeof other === 'function' || other === Object.prototype;
    if (mayBeInherited && !Object.hasOwn(b, key)) return false;
    if (own !== other && !equalValues(own, other)) return false;
    count++;
  }
  for (const _ in b) count--;
  return count === 0;
};
