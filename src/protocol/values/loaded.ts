/** Remembers the values that a reader has built. They share no parts, so a user's code can get them without a copy. */
import { isRecord } from './kind.js';

const loaded = new WeakSet<object>();

/** An object with more fields is a user's table, and does not wrap a user's state. */
const wrapperFieldsMax = 64;

/** Notes that a reader has built all of `value`. A user's state may lie up to `depth` fields below it. */
export const noteLoaded = (value: unknown, depth: number): void => {
  if (typeof value !== 'object' || value === null) return;
  loaded.add(value);
  const fields = depth > 0 && isRecord(value) ? Object.values(value) : [];
  if (fields.length <= wrapperFieldsMax) for (const field of fields) noteLoaded(field, depth - 1);
};

export const isLoaded = (value: unknown): boolean => loaded.has(value as object);
