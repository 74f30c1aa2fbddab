/** The messages of the lock (README.md has the table), from one schema: codec, guard, equality and generator. */
import type { Codec } from '../../src/network/codec/codec.js';
import { codecOf } from '../../src/network/codec/message-codec.js';
import { schema, type TypeOf } from '../../src/network/codec/schema.js';

/** Every message of the system. An epoch counts the holders of the lock: the first one holds it in epoch 1. */
export const lockSchema = schema((S) =>
  S.sum('tag')({
    /** Grants the lock to the next node, in this epoch. */
    transfer: S.struct({ tag: S.literal('transfer'), epoch: S.nat }),
    /** Acknowledges the transfer of this epoch. */
    locked: S.struct({ tag: S.literal('locked'), epoch: S.nat }),
    /** Requests a node's status. Any sender may do so. */
    statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: S.nat }),
    /** Whether the node holds the lock, and the last epoch in which it did (0 if never). */
    status: S.struct({ tag: S.literal('status'), nonce: S.nat, holds: S.boolean, epoch: S.nat }),
  }),
);

/** Any message of the lock. README.md has the table. */
export type LockMessage = TypeOf<typeof lockSchema>;

/** The message with tag `T`. */
export type Message<T extends LockMessage['tag']> = Extract<LockMessage, { tag: T }>;

/** Encodes and decodes the lock's messages. */
export const lockCodec: Codec<LockMessage> = codecOf(lockSchema);
