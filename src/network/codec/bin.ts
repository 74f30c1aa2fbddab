/**
 * A fast path for byte strings in msgpackr. It recognizes a `Uint8Array` only after trying five other classes, which
 * takes as long as encoding the rest of a short message. A custom class is tried first, and does not affect other users
 * of msgpackr in the process.
 */
import { addExtension } from 'msgpackr';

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

/** The encoded size of a `bin`, including its header. */
const binLength = ({ length }: Uint8Array): number => 1 + lengthBytesOf(length) + length;

/** Writes `bytes` as a `bin` into `target`, which has room for it from `position` on. */
const writeBin = (bytes: Uint8Array, target: Uint8Array, position: number): void => {
  const { length } = bytes;
  const lengthBytes = lengthBytesOf(length);
  target[position] = 0xc4 + (lengthBytes >> 1);
  for (let i = 0; i < lengthBytes; i++) target[position + lengthBytes - i] = length >>> (8 * i);
  target.set(bytes, position + 1 + lengthBytes);
};

const pack = ({ bytes }: Bin, allocate: Allocate): void => {
  const { target, position } = allocate(binLength(bytes));
  writeBin(bytes, target, position);
};

// An extension needs a type code, although none is written. This one does not fit in a byte, so it cannot collide.
addExtension({ Class: Bin, type: 0x100, pack: pack as unknown as (value: unknown) => Uint8Array });
