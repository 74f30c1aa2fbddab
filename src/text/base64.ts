/**
 * Base64 between two byte arrays. `Buffer` can only go through a string, and for a short value its native calls cost
 * several times as much as these loops.
 */

const digits = Buffer.from('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/');
const padding = 0x3d;

/** The value of each digit, and -1 for every other byte. */
const values = Int8Array.from({ length: 256 }, (_, byte) => digits.indexOf(byte));

/** The length of the encoding of `length` bytes. */
export const encodedLength = (length: number): number => 4 * Math.ceil(length / 3);

/** Writes the encoding of `bytes` into `target` at `start`, and returns where it ends. */
export const encodeBase64 = (bytes: Uint8Array, target: Uint8Array, start: number): number => {
  const { length } = bytes;
  let at = start;
  for (let i = 0; i < length; i += 3, at += 4) {
    const second = i + 1 < length ? (bytes[i + 1] as number) : 0;
    const third = i + 2 < length ? (bytes[i + 2] as number) : 0;
    const group = ((bytes[i] as number) << 16) | (second << 8) | third;
    target[at] = digits[group >>> 18] as number;
    target[at + 1] = digits[(group >>> 12) & 63] as number;
    target[at + 2] = digits[(group >>> 6) & 63] as number;
    target[at + 3] = digits[group & 63] as number;
  }
  if (length % 3 !== 0) target[at - 1] = padding;
  if (length % 3 === 1) target[at - 2] = padding;
  return at;
};

/**
 * Decodes `text` from `start` up to `end` into an array from `allocate`. Returns `undefined` unless the text is exactly
 * what `encodeBase64` writes.
 */
export const decodeBase64 = (
  text: Uint8Array,
  start: number,
  end: number,
  allocate: (length: number) => Uint8Array,
): Uint8Array | undefined => {
  if (end < start || (end - start) % 4 !== 0) return undefined;
  const padded = end === start || text[end - 1] !== padding ? 0 : text[end - 2] !== padding ? 1 : 2;
  const length = ((end - start) / 4) * 3 - padded;
  const bytes = allocate(length);
  let group = 0;
  for (let at = start, i = 0; at < end; at += 4, i += 3) {
    const third = i + 1 < length ? (values[text[at + 2] as number] as number) : 0;
    const fourth = i + 2 < length ? (values[text[at + 3] as number] as number) : 0;
    // A byte that is no digit makes the group negative.
    group =
      ((values[text[at] as number] as number) << 18) |
      ((values[text[at + 1] as number] as number) << 12) |
      (third << 6) |
      fourth;
    if (group < 0) return undefined;
    bytes[i] = group >>> 16;
    if (i + 1 < length) bytes[i + 1] = group >>> 8;
    if (i + 2 < length) bytes[i + 2] = group;
  }
  const unusedBits = group & ((1 << (8 * padded)) - 1);
  return unusedBits === 0 ? bytes : undefined;
};
