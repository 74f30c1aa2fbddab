/**
 * A fast path for byte strings in msgpackr. It recognizes a `Uint8Array` only after trying five other classes, which
 * takes as long as encoding the rest of a short message. A custom class is tried first, and does not affect other users
 * of msgpackr in the process.
 */
import { addExtension, Packr } from 'msgpackr';

/** A MessagePack `bin` value. It does not copy `bytes`. */
export class Bin {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

/** msgpackr's API for writing in place, which its type declarations omit. */
type Allocate = (bytes: number) => { readonly target: Uint8Array; readonly position: number };

const lengthBytesOf = (length: number): number => (length < 0x100 ? 1 : length < 0x1_0000 ? 2 : 4);

/** Contents that a `GapPackr` has left out. They belong at `position` in the buffer `target`. */
export interface Gap {
  readonly bytes: Uint8Array;
  readonly target: Uint8Array;
  readonly position: number;
}

/** From this length on, noting a gap costs less than a second copy. */
const gapBytesMin = 1025;

/** Writes only the header of a long `Bin`, so that the caller can copy its contents straight to their final place. */
export class GapPackr extends Packr {
  /** The caller empties it. */
  readonly gaps: Gap[] = [];
}

function pack(this: unknown, { bytes }: Bin, allocate: Allocate): void {
  const { length } = bytes;
  const lengthBytes = lengthBytesOf(length);
  const gaps = length >= gapBytesMin && this instanceof GapPackr ? this.gaps : undefined;
  const { target, position } = allocate(1 + lengthBytes + (gaps === undefined ? length : 0));
  target[position] = 0xc4 + (lengthBytes >> 1);
  for (let i = 0; i < lengthBytes; i++) target[position + lengthBytes - i] = length >>> (8 * i);
  if (gaps === undefined) target.set(bytes, position + 1 + lengthBytes);
  else gaps.push({ bytes, target, position: position + 1 + lengthBytes });
}

// An extension needs a type code, although none is written. This one does not fit in a byte, so it cannot collide.
addExtension({ Class: Bin, type: 0x100, pack: pack as unknown as (value: unknown) => Uint8Array });
