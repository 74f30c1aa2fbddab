/** A part of a value, as Redis's GETRANGE names it. */
import { type Schema, schema } from '../network/codec/schema.js';

/** Both ends are included. A negative index counts from the end, and one before the start means the first byte. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** No value is this long, so a larger index means the same. */
export const indexMax = 2 ** 31;

/** The schema of ranges. */
export const byteRangeSchema: Schema<ByteRange> = schema((S) =>
  S.struct<ByteRange>({ start: S.int(-indexMax, indexMax), end: S.int(-indexMax, indexMax) }),
);

/** A view of the range of `value`, or all of it if there is no range. */
export const partOf = (value: Uint8Array, range: ByteRange | undefined): Uint8Array => {
  if (range === undefined) return value;
  const offsetOf = (index: number): number => Math.max(0, index < 0 ? index + value.length : index);
  return value.subarray(offsetOf(range.start), offsetOf(range.end) + 1);
};

/** The most bytes that `partOf` returns, whatever the value. */
export const partBytesMaxOf = (range: ByteRange | undefined): number =>
  range === undefined || range.start < 0 !== range.end < 0 ? Infinity : Math.max(1, range.end - range.start + 1);
