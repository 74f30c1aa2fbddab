/** Codecs: messages to bytes and back. */
import type { E } from '../../spec/prelude.js';

/** `decode(encode(m)) = m`, and `encode` is injective on valid messages. */
export interface Codec<M> {
  /** The message's bytes; the caller owns them. Throws on a message that its schema does not allow. */
  readonly encode: (message: M) => Uint8Array;
  /**
   * Never throws: invalid bytes give `Left` with a short reason. Byte strings in the result are views of `bytes`, which
   * must not change afterwards. Copy a small one before keeping it for long.
   */
  readonly decode: (bytes: Uint8Array) => E.Either<string, M>;
}
