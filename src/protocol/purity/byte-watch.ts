/** Notices writes to the bytes in a step's arguments. Those cannot be frozen, so they are copied and compared. */
import { equalBytes } from '../../spec/bytes.js';
import { MapValue } from '../maps/map-value.js';
import { isPlainObject } from '../values/kind.js';

/** These bound the cost of a step. They cover the small states of a new cluster and of a simulation. */
const partsMax = 64;
const bytesMax = 16 * 1024;

const partsOf = (value: object): Iterable<unknown> => {
  if (Array.isArray(value)) return value;
  if (value instanceof MapValue) return value.values();
  return isPlainObject(value) ? Object.values(value) : [];
};

/** Copies the bytes nearest to the roots. The result tells whether any of them has changed since. */
export const watchBytes = (roots: readonly unknown[]): (() => boolean) => {
  const watched: Uint8Array[] = [];
  const queue = [...roots];
  let room = bytesMax;
  for (const value of queue) {
    if (value instanceof Uint8Array) {
      watched.push(value.length <= room ? value : value.subarray(0, room));
      room -= Math.min(room, value.length);
    } else if (typeof value === 'object' && value !== null && queue.length < partsMax) {
      let seen = 0;
      for (const part of partsOf(value)) {
        if (typeof part === 'object') queue.push(part);
        if (++seen >= partsMax / 2) break;
      }
    }
  }
  const copies = watched.map((bytes) => Buffer.from(bytes));
  return () => watched.some((bytes, i) => !equalBytes(bytes, copies[i] as Uint8Array));
};
