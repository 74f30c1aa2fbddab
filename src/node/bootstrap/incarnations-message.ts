/** How a member tells its peers which incarnation it is, and which incarnations it knows as voters. */
import { codecOf } from '../../network/codec/message-codec.js';
import { schema } from '../../network/codec/schema.js';
import type { Incarnations } from '../../refinement/health.js';
import { E } from '../../spec/prelude.js';
import { membersMax } from './messages.js';

/**
 * An `inquire` with this question asks for the message. A node must never answer it with an ordinary status, because
 * a peer of release 0.9.0 would then ignore the node.
 */
export const incarnationsQuestion = 0x7_07e5_0000_0000;

interface IncarnationsMessage extends Incarnations {
  /** Distinguishes this message from the others on the control channel. */
  readonly magic: string;
}

const magic = 'voters';

const codec = codecOf(
  schema<IncarnationsMessage>((S) =>
    S.struct<IncarnationsMessage>({
      magic: S.text(magic.length),
      life: S.nat,
      configuration: S.nat,
      voters: S.list(S.struct<Incarnations['voters'][number]>({ address: S.endPoint, life: S.nat }), membersMax),
    }),
  ),
);

/** The answer to `incarnationsQuestion`. */
export const encodeIncarnations = (own: Incarnations): Uint8Array => codec.encode({ magic, ...own });

/** The incarnations in `bytes`; `undefined` for any other message. */
export const incarnationsIn = (bytes: Uint8Array): Incarnations | undefined => {
  const decoded = codec.decode(bytes);
  if (E.isLeft(decoded) || decoded.right.magic !== magic) return undefined;
  const { life, configuration, voters } = decoded.right;
  return { life, configuration, voters };
};
