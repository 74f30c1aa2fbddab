/**
 * Questions between nodes about access. They use the bootstrap's channel, and builds that do not know them drop them.
 */

import { codecOf } from '../../../network/codec/message-codec.js';
import { schema } from '../../../network/codec/schema.js';
import { settingsMax } from '../../../node/bootstrap/messages.js';
import { E } from '../../../spec/prelude.js';

/** Makes a question longer than its reply, so that a forged source address cannot amplify a flood. */
export const paddingBytes = settingsMax.value + 16;

/** `term` is the cluster's stored setting `administrators`, or null if it has none. */
export type AccessMessage =
  | { readonly tag: 'askInitial'; readonly padding: Uint8Array }
  | { readonly tag: 'initial'; readonly term: string | null }
  | { readonly tag: 'askReadded'; readonly node: string; readonly configuration: number }
  | { readonly tag: 'readded'; readonly node: string }
  | { readonly tag: 'askRemoved'; readonly node: string }
  | { readonly tag: 'removed'; readonly node: string };

const magic = 'access';
const addressCharsMax = 300;

const codec = codecOf(
  schema<{ readonly magic: string; readonly message: AccessMessage }>((S) =>
    S.struct({
      magic: S.text(magic.length),
      message: S.sum('tag')({
        askInitial: S.struct({ tag: S.literal('askInitial'), padding: S.bytes(paddingBytes) }),
        initial: S.struct({ tag: S.literal('initial'), term: S.nullable(S.text(settingsMax.value)) }),
        askReadded: S.struct({ tag: S.literal('askReadded'), node: S.text(addressCharsMax), configuration: S.nat }),
        readded: S.struct({ tag: S.literal('readded'), node: S.text(addressCharsMax) }),
        askRemoved: S.struct({ tag: S.literal('askRemoved'), node: S.text(addressCharsMax) }),
        removed: S.struct({ tag: S.literal('removed'), node: S.text(addressCharsMax) }),
      }),
    }),
  ),
);

/** The bytes of `message`, for `sendAside`. */
export const encodeAccessMessage = (message: AccessMessage): Uint8Array => codec.encode({ magic, message });

/** The message in `bytes`; `undefined` for any other message of the channel. */
export const accessMessageIn = (bytes: Uint8Array): AccessMessage | undefined => {
  const decoded = codec.decode(bytes);
  return E.isRight(decoded) && decoded.right.magic === magic ? decoded.right.message : undefined;
};
