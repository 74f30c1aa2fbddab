/** Bytes cannot be frozen, so code that only judges a live state gets copies of them. */
import { MapValue } from '../maps/map-value.js';
import type { PersistentMap } from '../maps/persistent-map.js';
import { mayHoldBytes } from './storable.js';

const copied = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Uint8Array) return new Uint8Array(value);
  const isMap = value instanceof MapValue;
  const changes: [string | number, unknown][] = [];
  for (const [key, part] of isMap ? value : Object.entries(value)) {
    const copy = copied(part);
    if (!Object.is(copy, part)) changes.push([key, copy]);
  }
  if (changes.length === 0) return value;
  if (isMap)
    return (value as PersistentMap<string | number, unknown>).withMutations((draft) => {
      for (const [key, copy] of changes) draft.set(key, copy);
    });
  const fields = Object.fromEntries(changes);
  return Object.freeze(
    Array.isArray(value)
      ? Object.assign(value.slice(), fields)
      : Object.setPrototypeOf({ ...value, ...fields }, Object.getPrototypeOf(value)),
  );
};

/** A frozen, stored state with a copy of each byte array. All parts without bytes stay shared. */
export const withCopiedBytes = (state: unknown): unknown => (mayHoldBytes() ? copied(state) : state);
