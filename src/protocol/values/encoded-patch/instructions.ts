/** The vocabulary of a patch (src/FORMATS.md, "Patches"). A patch is one instruction, and the instructions in it. */
import { hasHoles, itemsWithHoles } from '../exact-forms.js';
import { searchable } from '../shared-run.js';

/** Each instruction makes a value from its source, which is a part of the earlier state. */
export const codes = {
  same: 0,
  /** The new value follows. */
  value: 1,
  /** Steps follow. */
  array: 2,
  /** Steps follow, for a string or a byte string. */
  text: 3,
  bytes: 4,
  /** An instruction for the list of names follows, and then each changed field's index and instruction, and `end`. */
  object: 5,
  bare: 6,
  /** A count follows, and then as many keys with an instruction each. `undefined` deletes an entry. */
  map: 7,
  /** Like `map`, but the result has only the listed keys. */
  newMap: 8,
  newOrdered: 9,
  /** For a field or an entry: the key follows at which its container had the value. */
  moved: 10,
} as const;

/** A step is one of these, or else the length of a run to copy, which the run's position in the source follows. */
export const steps = {
  end: -1,
  /** An array, string or byte string with new items follows. */
  insert: -2,
  /** The position of an item follows, and an instruction for it. */
  change: -3,
} as const;

/** The items of an array, with `hole` for each hole. */
export const itemsOf = (array: readonly unknown[]): readonly unknown[] =>
  hasHoles(array) ? itemsWithHoles(array) : searchable(array);

/** A shorter string or run of bytes costs little more to repeat than to refer to. */
export const sharedLengthMin = 32;

export const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** Whether `value` is worth finding in another place. */
export const isLarge = (value: unknown): boolean =>
  typeof value === 'string' ? value.length >= sharedLengthMin : isObject(value);
