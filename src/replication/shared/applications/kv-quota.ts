/** The form of the key-value application's memory quota in a state transfer. */
import type { Quota } from '../../../key-value/quota.js';
import { codecOf } from '../../../network/codec/message-codec.js';
import { schema } from '../../../network/codec/schema.js';
import type { E } from '../../../spec/prelude.js';
import type { Piece } from '../application.js';

const codec = codecOf(schema((S) => S.struct<Quota>({ limitBytes: S.nat, usedBytes: S.nat })));

/** MessagePack's nil. No piece of values or versions begins with it. */
const pieceMark = 0xc0;

/** The last piece of a state that has a quota. */
export const quotaPiece = (quota: Quota): Piece => ({
  bytes: Uint8Array.of(pieceMark, ...codec.encode(quota)),
  next: null,
});

/** The quota in a piece; `undefined` for a piece of another kind. */
export const quotaIn = (bytes: Uint8Array): E.Either<string, Quota> | undefined =>
  bytes[0] === pieceMark ? codec.decode(bytes.subarray(1)) : undefined;
