/**
 * Unsigned big-endian integers in frames and WAL records. Each of `Buffer`'s methods for them makes six more calls to
 * validate its arguments. Here, the caller guarantees that the bytes are within bounds.
 */

/** The number in the two bytes from `at` on. */
export const uint16At = (bytes: Uint8Array, at: number): number =>
  ((bytes[at] as number) << 8) | (bytes[at + 1] as number);

/** The number in the four bytes from `at` on. */
export const uint32At = (bytes: Uint8Array, at: number): number =>
  (((bytes[at] as number) << 24) |
    ((bytes[at + 1] as number) << 16) |
    ((bytes[at + 2] as number) << 8) |
    (bytes[at + 3] as number)) >>>
  0;

const outOfRange = (value: number, bits: number): RangeError =>
  new RangeError(`${value} does not fit in ${bits} unsigned bits`);

/** Writes four bytes, and returns the index after them. Throws if `value` does not fit. */
export const putUint32 = (bytes: Uint8Array, at: number, value: number): number => {
  if (!(value >= 0 && value <= 0xffff_ffff)) throw outOfRange(value, 32);
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
  return at + 4;
};

/** Writes six bytes, and returns the index after them. Throws if `value` does not fit. */
export const putUint48 = (bytes: Uint8Array, at: number, value: number): number => {
  if (!(value >= 0 && value <= 0xffff_ffff_ffff)) throw outOfRange(value, 48);
  const high = Math.floor(value / 0x1_0000_0000);
  bytes[at] = high >>> 8;
  bytes[at + 1] = high;
  return putUint32(bytes, at + 2, value >>> 0);
};
