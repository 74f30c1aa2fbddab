/** The log entries through which a leader changes a service's store (README.md, "Effects"). */
import { codecOf } from '../../network/codec/message-codec.js';
import { schema } from '../../network/codec/schema.js';
import { E } from '../../spec/prelude.js';
import { effectHeadBytes, isEffect, wireMax, withEffectHead } from '../shared/requests.js';

/** A place in a chain. `epoch` counts the claims, and `owner` is the random token of the last one. */
export interface Stamp {
  readonly epoch: number;
  readonly owner: number;
  readonly link: number;
}

/** A part or an effect. `timeMs` is the service's time at which the leader made it. */
export interface Link extends Stamp {
  readonly timeMs: number;
  readonly bytes: Uint8Array;
}

const linkCodec = codecOf(
  schema((S) =>
    S.struct<Link>({ epoch: S.nat, owner: S.nat, link: S.nat, timeMs: S.nat, bytes: S.bytes(wireMax.valueBytes) }),
  ),
);

/** The value that takes the place of a client's request, whose `requestDigest` is `digest`. */
export const effectValue = (digest: number, link: Link): Uint8Array => withEffectHead(digest, linkCodec.encode(link));

/** The inverse of `effectValue`; `undefined` for a request that no leader has evaluated. */
export const linkIn = (value: Uint8Array): Link | undefined => {
  const decoded = isEffect(value) ? linkCodec.decode(value.subarray(effectHeadBytes)) : undefined;
  return decoded !== undefined && E.isRight(decoded) ? decoded.right : undefined;
};

/** What an effect and the parts before it carry together. `reply` is empty unless the effect has a request. */
export interface Payload {
  readonly patch: Uint8Array;
  readonly reply: Uint8Array;
}

const lengthBytes = 4;

export const encodePayload = ({ patch, reply }: Payload): Uint8Array => {
  const bytes = Buffer.allocUnsafe(lengthBytes + patch.length + reply.length);
  bytes.writeUInt32BE(patch.length);
  bytes.set(patch, lengthBytes);
  bytes.set(reply, lengthBytes + patch.length);
  return bytes;
};

/** The reply is a copy, because a session keeps it long after the patch has been applied. */
export const decodePayload = (parts: readonly Uint8Array[]): Payload => {
  const bytes = Buffer.concat(parts);
  const end = lengthBytes + bytes.readUInt32BE(0);
  return { patch: bytes.subarray(lengthBytes, end), reply: new Uint8Array(bytes.subarray(end)) };
};
