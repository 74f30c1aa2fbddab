/** Part of the first release's lock, copied as a user's system. */
import type { Codec } from 'ironkeel';
import { codecOf, schema, type TypeOf } from 'ironkeel';

export const lockSchema = schema((S) =>
  S.sum('tag')({
    transfer: S.struct({ tag: S.literal('transfer'), epoch: S.nat }),
    locked: S.struct({ tag: S.literal('locked'), epoch: S.nat }),
    statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: S.nat }),
    status: S.struct({ tag: S.literal('status'), nonce: S.nat, holds: S.boolean, epoch: S.nat }),
  }),
);

export type LockMessage = TypeOf<typeof lockSchema>;

export type Message<T extends LockMessage['tag']> = Extract<LockMessage, { tag: T }>;

export const lockCodec: Codec<LockMessage> = codecOf(lockSchema);
