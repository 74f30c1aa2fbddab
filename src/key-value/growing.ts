/**
 * Changes a part of a long value without copying all of it. Such a value has spare room behind it, and its earlier
 * versions are shorter views of the same buffer. Host code and protocol share this file.
 */

/** A value up to this length is copied for each change, which costs no more than keeping track of it. */
export const copiedBytesMax = 1024;

/** The memory that a new value of this length gets. */
export const roomFor = (length: number): number => (length > copiedBytesMax ? length + (length >>> 3) : length);

interface Use {
  /** The length of the longest version. Only `writer` may change the bytes below it. */
  length: number;
  readonly writer: object | undefined;
}

const uses = new WeakMap<ArrayBufferLike, Use>();

const useOf = (value: Uint8Array): Use | undefined =>
  value.length > copiedBytesMax && value.byteOffset === 0 ? uses.get(value.buffer) : undefined;

/** Whether `value` is a long result of `withPiece`, and so keeps no message alive. */
export const hasOwnBuffer = (value: Uint8Array): boolean => useOf(value) !== undefined;

/** `withPiece` in the buffer of `before`; `undefined` if that would change a version that someone can still read. */
const inSameBuffer = (before: Uint8Array, at: number, piece: Uint8Array, writer?: object): Uint8Array | undefined => {
  const use = useOf(before);
  const end = at + piece.length;
  if (use === undefined || end > before.buffer.byteLength) return undefined;
  const value = new Uint8Array(before.buffer, 0, Math.max(before.length, end));
  if (at < before.length) {
    if (writer === undefined || use.writer !== writer || use.length !== before.length) return undefined;
    value.set(piece, at);
    use.length = value.length;
    return value;
  }
  if (use.length === before.length) {
    value.set(piece, at);
    use.length = end;
    return value;
  }
  // The judge repeats the host's append on the value that they share, and finds the same bytes in place.
  const isThere = at === before.length && end <= use.length && Buffer.compare(value.subarray(at), piece) === 0;
  return isThere ? value : undefined;
};

/**
 * `before` with `piece` at the offset `at`, and zeros in any gap. A caller that passes the same `writer` again promises
 * that nobody will read the earlier results for it any more, so they may be overwritten.
 */
export const withPiece = (before: Uint8Array, at: number, piece: Uint8Array, writer?: object): Uint8Array => {
  const shared = inSameBuffer(before, at, piece, writer);
  if (shared !== undefined) return shared;
  const length = Math.max(before.length, at + piece.length);
  const isLong = length > copiedBytesMax;
  const value = isLong ? new Uint8Array(new ArrayBuffer(roomFor(length)), 0, length) : new Uint8Array(length);
  value.set(before);
  value.set(piece, at);
  if (isLong) uses.set(value.buffer, { length, writer });
  return value;
};
