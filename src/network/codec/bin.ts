/**
 * Byte strings on their way into msgpackr, which finds out that something is a `Uint8Array` only after it has tried
 * five other classes: that takes as long as the rest of a short message. A class of our own is tried first, and changes
 * nothing for others who use msgpackr in the process.
 */
import { addExtension } from 'msgpackr';

/** What MessagePack calls `bin`. Shares `bytes`. */
export class Bin {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

/** msgpackr's way to write in place, which its types leave out. */
type Allocate = (bytes: number) => { readonly target: Uint8Array; readonly position: number };

const lengthBytesOf = (length: number): number => (length < 0x100 ? 1 : length < 0x1_0000 ? 2 : 4);

/** Bytes that `bytes` take as a `bin`, with its header. */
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

// It must name a type, though none is written. This one no byte can hold, so it takes nobody's place.
addExtension({ Class: Bin, type: 0x100, pack: pack as unknown as (value: unknown) => Uint8Array });
