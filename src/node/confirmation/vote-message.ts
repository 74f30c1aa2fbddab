/** The message in which replicas compare one disputed position. Only protocol version 9 and later send it. */
import { codecOf } from '../../network/codec/message-codec.js';
import { schema } from '../../network/codec/schema.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';

/** That of a report, which has another number of fields. */
const magic = 'digest';

export interface VoteMessage {
  /** The cluster ID. */
  readonly birth: number;
  /** As in `HistoryReport`. */
  readonly from: EndPoint;
  readonly life: number;
  /**
   * - `asks` for the receiver's vote at `position`, and `answers` gives it.
   * - `excuses` asks a receiver that has not reached `position` to abstain, and `abstains` says that it has.
   * - `decided`: no rollback will reach `position` or an earlier one.
   */
  readonly says: 'asks' | 'answers' | 'excuses' | 'abstains' | 'decided';
  readonly position: number;
  /** The sender's history at `position`, if it is on its disk. */
  readonly digest: number | null;
}

const codec = codecOf(
  schema((S) =>
    S.struct({
      magic: S.text(magic.length),
      birth: S.nat,
      from: S.endPoint,
      life: S.nat,
      says: S.literal('asks', 'answers', 'excuses', 'abstains', 'decided'),
      position: S.nat,
      digest: S.nullable(S.nat),
    }),
  ),
);

export const encodeVote = (message: VoteMessage): Uint8Array => codec.encode({ magic, ...message });

/** `undefined` for another kind of message. */
export const voteIn = (bytes: Uint8Array): VoteMessage | undefined => {
  const decoded = codec.decode(bytes);
  return E.isRight(decoded) && decoded.right.magic === magic ? decoded.right : undefined;
};
