/** The messages that carry a client's datagrams through another node. Builds that do not know them drop them. */
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { Codec } from '../codec/codec.js';
import { codecOf } from '../codec/message-codec.js';
import { schema } from '../codec/schema.js';
import { datagramBytesLimit } from '../frame.js';

/** A full datagram does not fit into another one, so it travels as two halves with the same `id`. */
export interface Half {
  readonly tag: 'half';
  readonly id: number;
  readonly index: number;
  readonly bytes: Uint8Array;
}

export type Payload =
  { readonly tag: 'ping' } | { readonly tag: 'pong' } | { readonly tag: 'whole'; readonly bytes: Uint8Array } | Half;

/**
 * A sender gives a relay a `to` message, whose `peer` is the destination. The relay forwards it as a `from` message,
 * whose `peer` is the original sender.
 */
export type RelayMessage =
  | { readonly tag: 'ping' }
  | { readonly tag: 'pong' }
  | { readonly tag: 'to'; readonly peer: EndPoint; readonly payload: Payload }
  | { readonly tag: 'from'; readonly peer: EndPoint; readonly payload: Payload };

/** The maximum overhead of a relay message, excluding the peer's address. */
export const relayOverheadBytes = 48;

/** Distinguishes relay messages from others on the control channel. */
const magic = 'relay';

interface Marked {
  readonly magic: string;
  readonly message: RelayMessage;
}

let built: Codec<Marked> | undefined;

/** Built on use, because most clients never need it. */
const codec = (): Codec<Marked> => {
  built ??= codecOf(
    schema<Marked>((S) => {
      const probes = { ping: S.struct({ tag: S.literal('ping') }), pong: S.struct({ tag: S.literal('pong') }) };
      const bytes = S.bytes(datagramBytesLimit);
      const payload = S.sum('tag')({
        ...probes,
        whole: S.struct({ tag: S.literal('whole'), bytes }),
        half: S.struct({ tag: S.literal('half'), id: S.nat, index: S.int(0, 1), bytes }),
      });
      return S.struct({
        magic: S.text(magic.length),
        message: S.sum('tag')({
          ...probes,
          to: S.struct({ tag: S.literal('to'), peer: S.endPoint, payload }),
          from: S.struct({ tag: S.literal('from'), peer: S.endPoint, payload }),
        }),
      });
    }),
  );
  return built;
};

export const encodeRelayMessage = (message: RelayMessage): Uint8Array => codec().encode({ magic, message });

/** The message in `bytes`; `undefined` for any other message of the channel. */
export const relayMessageIn = (bytes: Uint8Array): RelayMessage | undefined => {
  const decoded = codec().decode(bytes);
  return E.isRight(decoded) && decoded.right.magic === magic ? decoded.right.message : undefined;
};
