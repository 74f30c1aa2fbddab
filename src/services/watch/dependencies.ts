/** Records which parts of a service's state a read uses, so that a write need not repeat the reads of all watches. */
import { MapValue } from '../../protocol/maps/map-value.js';
import type { MapKey } from '../../protocol/maps/persistent-map/hash.js';
import { isPlainObject, type PlainObject } from '../../protocol/values/kind.js';

/** Whether a state still has everything that the read used. States are immutable, so identity is enough. */
export type Holds = (state: unknown) => boolean;

/** A read that looks up more keys of one map depends on all of it. That bounds the memory of a watch. */
const keysMax = 16;

/** A view copies an object's names. An object with more is a table, which each write copies anyway. */
const fieldsMax = 64;

/** Gives the read its own copy of the bytes in a value. */
type Lend = <T>(value: T) => T;

/** A stand-in for a part of the state, and the test of what was read through it. */
export interface Tracked {
  readonly view: unknown;
  /** Call it once, after the read. The result keeps neither the view nor unused parts of the state alive. */
  readonly finish: () => Holds;
}

const isSameAs =
  (value: unknown): Holds =>
  (other) =>
    other === value;

const hasEntries =
  (type: unknown, entries: readonly (readonly [MapKey, Holds])[], size: number | undefined): Holds =>
  (map) =>
    map instanceof MapValue &&
    map.constructor === type &&
    (size === undefined || map.size === size) &&
    entries.every(([key, holds]) => holds(map.get(key)));

const hasFields =
  (names: readonly string[], fields: readonly (readonly [string, Holds])[]): Holds =>
  (record) => {
    if (typeof record !== 'object' || record === null || !isPlainObject(record)) return false;
    // A view does not notice a test for a missing field, or a walk over the names.
    const own = Object.keys(record);
    if (own.length !== names.length || !own.every((name, i) => name === names[i])) return false;
    return fields.every(([name, holds]) => holds(record[name]));
  };

const trackedMap = (map: MapValue<MapKey, unknown>, lend: Lend): Tracked => {
  const lent = lend(map);
  const entries = new Map<MapKey, Holds>();
  let size: number | undefined;
  let isWhole = false;
  const get = (key: MapKey): unknown => {
    const value = map.get(key);
    if (entries.size < keysMax || entries.has(key)) entries.set(key, isSameAs(value));
    else isWhole = true;
    return lend(value);
  };
  const partOf = (_: object, name: string | symbol): unknown => {
    if (name === 'get') return get;
    if (name === 'has') return (key: MapKey): boolean => get(key) !== undefined;
    if (name === 'size') size = map.size;
    else isWhole = true;
    const part: unknown = Reflect.get(lent, name);
    return typeof part === 'function' && name !== 'constructor' ? part.bind(lent) : part;
  };
  return {
    view: new Proxy(lent, { get: partOf }),
    finish: () => (isWhole ? isSameAs(map) : hasEntries(map.constructor, [...entries], size)),
  };
};

const trackedRecord = (record: PlainObject, names: readonly string[], lend: Lend): Tracked => {
  const fields = new Map<string, Tracked>();
  const view: object = Object.create(Object.getPrototypeOf(record));
  for (const name of names) {
    const get = (): unknown => {
      const field = fields.get(name) ?? tracked(record[name], lend);
      fields.set(name, field);
      return field.view;
    };
    Object.defineProperty(view, name, { get, enumerable: true });
  }
  const finish = (): Holds =>
    hasFields(
      names,
      Array.from(fields, ([name, field]) => [name, field.finish()]),
    );
  return { view: Object.freeze(view), finish };
};

/** Follows the fields of small records and the lookups in maps. A read depends on the whole of anything else. */
export const tracked = (value: unknown, lend: Lend): Tracked => {
  if (value instanceof MapValue) return trackedMap(value, lend);
  const names = typeof value === 'object' && value !== null && isPlainObject(value) ? Object.keys(value) : undefined;
  if (names !== undefined && names.length <= fieldsMax) return trackedRecord(value as PlainObject, names, lend);
  return { view: lend(value), finish: () => isSameAs(value) };
};
