/** Notices writes to the parts of a step's arguments that are not frozen, such as bytes, by comparing copies. */
import { equalBytes } from '../../spec/bytes.js';
import { MapValue } from '../maps/map-value.js';
import { isPlainObject } from '../values/kind.js';
import { isFreezing } from './storable.js';

/** These bound the cost of a step. They cover the small states of a new cluster and of a simulation. */
const partsMax = 64;
const bytesMax = 16 * 1024;

const partsOf = (value: object): Iterable<unknown> => {
  if (Array.isArray(value)) return value;
  if (value instanceof MapValue) return value.values();
  return isPlainObject(value) ? Object.values(value) : [];
};

const fieldsOf = (value: object): readonly unknown[] =>
  Array.isArray(value) ? [value.length, ...value.slice(0, partsMax)] : Object.values(value);

const watchFields = (value: object): (() => boolean) => {
  const before = fieldsOf(value);
  return () => {
    const after = fieldsOf(value);
    return after.length !== before.length || after.some((field, i) => !Object.is(field, before[i]));
  };
};

/** Copies the parts nearest to the roots. The result says what has been written to since, if anything. */
export const watchWrites = (roots: readonly unknown[]): (() => string | undefined) => {
  const objects: (() => boolean)[] = [];
  const watched: Uint8Array[] = [];
  const queue = [...roots];
  let room = bytesMax;
  for (const value of queue) {
    if (value instanceof Uint8Array) {
      watched.push(value.length <= room ? value : value.subarray(0, room));
      room -= Math.min(room, value.length);
    } else if (typeof value === 'object' && value !== null && queue.length < partsMax) {
      if (!isFreezing() && (Array.isArray(value) || isPlainObject(value))) objects.push(watchFields(value));
      let seen = 0;
      for (const part of partsOf(value)) {
        if (typeof part === 'object') queue.push(part);
        if (++seen >= partsMax / 2) break;
      }
    }
  }
  const copies = watched.map((bytes) => Buffer.from(bytes));
  return () => {
    if (watched.some((bytes, i) => !equalBytes(bytes, copies[i] as Uint8Array))) return 'a Uint8Array';
    return objects.some((hasChanged) => hasChanged()) ? 'an object or an array' : undefined;
  };
};
