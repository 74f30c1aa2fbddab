/** Notices writes to the parts of a step's arguments that are not frozen, such as bytes, by comparing copies. */
import { equalBytes } from '../../spec/bytes.js';
import { MapValue } from '../maps/map-value.js';
import { isPlainObject } from '../values/kind.js';
import { isFreezing } from './storable.js';

/**
 * Limits on the objects and bytes that are watched in each step, to bound its cost. They suffice for the small states
 * of a new cluster or a simulation.
 */
const partsMax = 64;
const bytesMax = 16 * 1024;

/**
 * The larger byte limit outside maps, for a step that is retried on copies after a write. Such a retry is possible only
 * if the write was watched, because it must be undone first.
 */
const undoneBytesMax = 1024 * 1024;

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

/** The watched parts of one call's arguments. */
export interface WriteWatch {
  /** What has been written to, if anything. */
  readonly written: () => string | undefined;
  /** Restores the watched bytes. Returns false if something else was written to. */
  readonly undo: () => boolean;
  /** Whether `part` is bytes that are not watched in full. */
  readonly cannotUndo: (part: unknown) => boolean;
}

/** Saves copies of the unfrozen parts of `roots`, breadth first and up to the limits above, to detect later writes. */
export const watchWrites = (roots: readonly unknown[], mayWrite: boolean): WriteWatch => {
  const objects: (() => boolean)[] = [];
  const watched: Uint8Array[] = [];
  const queue = [...roots];
  const small = { room: bytesMax };
  const ofRoots = mayWrite ? { room: undoneBytesMax } : small;
  const budgets = roots.map(() => ofRoots);
  for (let i = 0; i < queue.length; i++) {
    const [value, budget = small] = [queue[i], budgets[i]];
    if (value instanceof Uint8Array) {
      watched.push(value.length <= budget.room ? value : value.subarray(0, budget.room));
      budget.room -= Math.min(budget.room, value.length);
    } else if (typeof value === 'object' && value !== null && queue.length < partsMax) {
      if (!isFreezing() && (Array.isArray(value) || isPlainObject(value))) objects.push(watchFields(value));
      let seen = 0;
      for (const part of partsOf(value)) {
        if (typeof part === 'object') {
          queue.push(part);
          budgets.push(value instanceof MapValue ? small : budget);
        }
        if (++seen >= partsMax / 2) break;
      }
    }
  }
  const copies = watched.map((bytes) => Buffer.from(bytes));
  const hasChangedObject = (): boolean => objects.some((hasChanged) => hasChanged());
  return {
    written: () => {
      if (watched.some((bytes, i) => !equalBytes(bytes, copies[i] as Uint8Array))) return 'a Uint8Array';
      return hasChangedObject() ? 'an object or an array' : undefined;
    },
    undo: () => {
      for (const [i, bytes] of watched.entries()) bytes.set(copies[i] as Uint8Array);
      return !hasChangedObject();
    },
    cannotUndo: (part) => part instanceof Uint8Array && !watched.includes(part),
  };
};
