/**
 * Objects without a prototype, and arrays with holes. Files and pieces keep these forms only for the objects that are
 * registered here. A step registers them only under a protocol version whose members can all read them, so no writer
 * needs to know the version, and the pieces in an earlier WAL replay unchanged.
 */
import { MapValue } from '../maps/map-value.js';
import { isPlainObject } from './kind.js';

const registered = new WeakSet<object>();

/** Registers `value`, which has no prototype or has holes, and returns it. */
export const keepingForm = <T extends object>(value: T): T => {
  registered.add(value);
  return value;
};

/** Removes the prototype of the new object `fields`, registers it, and returns it. */
export const madeBare = <T extends object>(fields: T): T => keepingForm(Object.setPrototypeOf(fields, null));

/** Whether `fields` is stored without a prototype. */
export const isStoredBare = (fields: object): boolean =>
  Object.getPrototypeOf(fields) === null && registered.has(fields);

/** Whether `items` is stored with its holes. */
export const isStoredSparse = (items: readonly unknown[]): boolean => registered.has(items);

/** Stands for a hole in a list of items that is being written or read. */
export const hole = Symbol('hole');

/** Whether `items` has a hole, be it registered or not. */
export const hasHoles = (items: readonly unknown[]): boolean =>
  items.includes(undefined) && items.findIndex((_, i) => !(i in items)) >= 0;

/** A copy of `items` with `hole` for each hole. */
export const itemsWithHoles = (items: readonly unknown[]): readonly unknown[] =>
  Array.from(items, (item, i) => (i in items ? item : hole));

/** The items to write for an array, with `hole` for each hole that is stored. */
export const itemsToStore = (items: readonly unknown[]): readonly unknown[] =>
  isStoredSparse(items) ? itemsWithHoles(items) : items;

/** Turns each `hole` in the new array `items` into a real one, and returns the array. */
export const withHoles = (items: unknown[]): unknown[] => {
  for (let i = items.indexOf(hole); i >= 0; i = items.indexOf(hole, i + 1)) delete keepingForm(items)[i];
  return items;
};

/** The parts of `value` that have no prototype or have holes, whether they are registered or not. */
export function* exactFormsIn(value: unknown, seen = new Set<unknown>()): Generator<object, void, undefined> {
  if (typeof value !== 'object' || value === null || seen.has(value)) return;
  seen.add(value);
  if (value instanceof MapValue) for (const part of value.values()) yield* exactFormsIn(part, seen);
  else if (Array.isArray(value) || isPlainObject(value)) {
    const parts = Object.values(value);
    if (Array.isArray(value) ? parts.length < value.length : Object.getPrototypeOf(value) === null) yield value;
    for (const part of parts) if (typeof part === 'object') yield* exactFormsIn(part, seen);
  }
}
