/** Guards for the packets that resources exchange. */
import { type Data, isSequence, itemsOf } from '../values/index.js';

export const isNat = (value: Data | undefined): value is number =>
  Number.isSafeInteger(value) && (value as number) >= 0;

/** The elements of a sequence, or `undefined` for any other value. */
export const listOf = (value: Data | undefined): readonly Data[] | undefined =>
  value !== undefined && isSequence(value) ? itemsOf(value) : undefined;
