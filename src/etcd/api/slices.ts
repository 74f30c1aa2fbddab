/** Responses whose keys are encoded only when it is their turn to be sent. */
import { type KeyValue, rangeResponse } from './messages.js';
import { bytes, type Chunks } from './protobuf.js';

/** Some keys of a range response. It refers to the store's own records, and copies nothing. */
export class Slice {
  /** The encoded length. */
  readonly length: number;
  /** Empty after `take`. */
  kvs: readonly KeyValue[];
  readonly #keysOnly: boolean;

  constructor(kvs: readonly KeyValue[], keysOnly: boolean) {
    this.kvs = kvs;
    this.#keysOnly = keysOnly;
    this.length = rangeResponse.encodedLength({ kvs: this.#shown() });
  }

  /** Encodes the keys, and releases them. */
  take(): Uint8Array {
    const kvs = this.#shown();
    this.kvs = [];
    return rangeResponse.encode({ kvs });
  }

  #shown(): readonly KeyValue[] {
    return this.#keysOnly ? this.kvs.map((kv) => ({ ...kv, value: bytes.absent })) : this.kvs;
  }
}

/** A piece of a response. It ends after a field, or after the tag and length of a nested message. */
export type Part = Uint8Array | Slice;

/** A response in pieces. It can be encoded only once. */
export type Parts = readonly Part[];

/** Encodes all parts. */
export const chunksOf = (parts: Parts): Chunks => parts.map((part) => (part instanceof Slice ? part.take() : part));

/** The memory that parts take beside the store's. */
export const heldBytesOf = (parts: Parts): number =>
  parts.reduce((sum, part) => sum + 128 + (part instanceof Slice ? 8 * part.kvs.length : part.length), 0);
