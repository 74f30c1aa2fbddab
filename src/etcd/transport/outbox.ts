/** Sends a call's responses in order. A large one is encoded slice by slice, as fast as its client reads it. */
import type { Writable } from 'node:stream';
import { lengthOf } from '../api/protobuf.js';
import { chunksOf, heldBytesOf, type Part, type Parts } from '../api/slices.js';
import { smallBytesMax } from '../gateway/watch-stream.js';
import type { CallAccount } from './accounts.js';
import type { Encoder, Wire } from './wire.js';

/** A write takes no further part beyond this size. */
export const sliceBytes = 256 * 1024;

/** Node's objects for one write. */
const writeBytes = 256;

interface Outgoing {
  /** The unsent parts, last first. */
  readonly parts: Part[];
  readonly encode: Encoder;
  /** The slices that wait for the last one, if the format needs a single write. */
  readonly encoded: Uint8Array[];
  readonly onSent: (() => void) | undefined;
}

/** The unsent responses of one call, which are charged to its account. */
export class Outbox {
  readonly #output: Writable;
  readonly #wire: Wire;
  readonly #account: CallAccount;
  readonly #queue: Outgoing[] = [];
  #heldBytes = 0;
  #onEmpty: (() => void) | undefined;
  #isClosed = false;

  constructor(output: Writable, wire: Wire, account: CallAccount) {
    this.#output = output;
    this.#wire = wire;
    this.#account = account;
  }

  add(parts: Parts, onSent: (() => void) | undefined): void {
    const length = lengthOf(parts);
    const encode = this.#wire.encoder(length);
    if (length <= sliceBytes && this.#queue.length === 0) {
      this.#write(encode(chunksOf(parts), true), onSent);
      return;
    }
    this.#charge(heldBytesOf(parts));
    if (this.#queue.push({ parts: parts.toReversed(), encode, encoded: [], onSent }) === 1) this.#writeSlice();
  }

  /** Calls back once all responses have been passed to Node. */
  whenEmpty(onEmpty: () => void): void {
    if (this.#queue.length === 0) onEmpty();
    else this.#onEmpty = onEmpty;
  }

  /** Drops all responses and callbacks. */
  close(): void {
    this.#isClosed = true;
    this.#queue.length = 0;
  }

  #charge(bytes: number): void {
    this.#heldBytes += bytes;
    this.#account.add(bytes);
  }

  #write(bytes: Uint8Array, onSent: (() => void) | undefined): void {
    const { length } = bytes;
    this.#charge(length + writeBytes);
    if (length > smallBytesMax) this.#account.sending(this.#heldBytes);
    this.#output.write(bytes, (error) => {
      this.#charge(-length - writeBytes);
      if (!error && !this.#isClosed) onSent?.();
    });
  }

  #writeSlice(): void {
    const { parts, encode, encoded } = this.#queue[0] as Outgoing;
    const some: Part[] = [];
    for (let bytes = 0; bytes < sliceBytes && parts.length > 0;) {
      const part = parts.pop() as Part;
      some.push(part);
      bytes += part.length;
    }
    this.#charge(-heldBytesOf(some));
    // A write to a fast client completes at once. Without a pause, the node would take no step until the last slice.
    const next = (): void => void setImmediate(() => this.#sliceSent());
    const slice = encode(chunksOf(some), parts.length === 0);
    if (this.#wire.writesWhole === true && parts.length > 0) {
      encoded.push(slice);
      this.#charge(slice.length);
      next();
      return;
    }
    this.#charge(-lengthOf(encoded));
    this.#write(encoded.length === 0 ? slice : Buffer.concat([...encoded.splice(0), slice]), next);
  }

  #sliceSent(): void {
    if (this.#isClosed) return;
    const sent = this.#queue[0]?.parts.length === 0 ? this.#queue.shift() : undefined;
    if (this.#queue.length > 0) this.#writeSlice();
    else this.#onEmpty?.();
    sent?.onSent?.();
  }
}
