/**
 * The messages of watches, which travel on the aside channel. They carry only digests: a client gets each value from
 * an ordinary read, so a lost, late or wrong message can delay a watch but cannot make it return a wrong value.
 */
import { createHash } from 'node:crypto';
import { messagesOf, S } from '../../network/codec/fields.js';
import { codecOf } from '../../network/codec/message-codec.js';
import type { TypeOf } from '../../network/codec/schema.js';
import { E } from '../../spec/prelude.js';

/** With these bounds, every message fits the smallest datagram that a configuration allows. */
export const partBytes = 256;
const batchMax = 16;

const partsMax = 64;
export const watchedBytesMax = partBytes * partsMax;

/** How often a client renews its watches. */
export const renewalMs = 1000;

const ids = S.list(S.nat, batchMax);

const messages = messagesOf({
  subscribe: { id: S.nat, part: S.int(0, partsMax - 1), parts: S.int(1, partsMax), bytes: S.bytes(partBytes) },
  renew: { ids },
  cancel: { id: S.nat },
  results: { results: S.list(S.struct({ id: S.nat, digest: S.nat }), batchMax) },
  unknown: { ids },
  full: { id: S.nat },
});

export type WatchMessage = TypeOf<typeof messages>;

/** Keeps the messages apart from the others on the aside channel. */
const magic = 'watch';

const codec = codecOf(S.struct({ magic: S.text(magic.length), message: messages }));

export const encodeWatchMessage = (message: WatchMessage): Uint8Array => codec.encode({ magic, message });

/** `undefined` for any other aside message. */
export const watchMessageIn = (bytes: Uint8Array): WatchMessage | undefined => {
  const decoded = codec.decode(bytes);
  return E.isRight(decoded) && decoded.right.magic === magic ? decoded.right.message : undefined;
};

export const replyDigest = (reply: Uint8Array): number => createHash('sha256').update(reply).digest().readUIntBE(0, 6);

/** Splits a list into those of single messages. */
export const batchesOf = <A>(items: readonly A[]): readonly (readonly A[])[] =>
  Array.from({ length: Math.ceil(items.length / batchMax) }, (_, i) => items.slice(i * batchMax, (i + 1) * batchMax));
