/** Deep equality of protocol values; identity comes first, so that what two values share costs nothing. */
import { MapValue } from '../../protocol/maps/map-value.js';
import { isPlainObject, kindOf, type PlainObject, unsupported } from '../../protocol/values/kind.js';
import { equalBytes } from '../../spec/bytes.js';

/**
 * Whether `a` and `b` are the same value: primitives as a `Set` tells them apart (0 and -0 are one number, and NaN is
 * itself), bytes by content, objects by their own keys in any order (`{ x: undefined }` is not `{}`). Throws
 * `UnsupportedValue` where two different objects of another class meet.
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

/** At least one of the two is no object, and they are not identical. */
const equalPrimitives = (a: unknown, b: unknown): boolean => {
  kindOf(a);
  kindOf(b);
  return Number.isNaN(a) && Number.isNaN(b);
};

/** `false`, since `value` is of another kind than what it meets; throws if it is of no kind at all. */
const checked = (value: object): false => {
  kindOf(value);
  return false;
};

const equalArrays = (a: readonly unknown[], b: readonly unknown[]): boolean => {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (!equalValues(a[i], b[i])) return false;
  return true;
};

/** What a plain object may give for a key that is not its own: `toString`, `__proto__`, or nothing. */
const mayBeInherited = (value: unknown): boolean =>
  value === undefined || typeof value === 'function' || value === Object.prototype;

const equalObjects = (a: PlainObject, b: PlainObject): boolean => {
  let count = 0;
  for (const key in a) {
    const value = b[key];
    if (mayBeInherited(value) && !Object.hasOwn(b, key)) return false;
    if (a[key] !== value && !equalValues(a[key], value)) return false;
    count++;
  }
  for (const _ in b) count--;
  return count === 0;
};
