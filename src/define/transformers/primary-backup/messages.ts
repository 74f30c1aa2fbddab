/** The messages and parameters of `primaryBackup` (README.md has the tables). */
import { schema, type TypeOf, withOptional } from '../../../network/codec/schema.js';
import { choice, type Members, type ParameterTable, rolledOut } from '../../../spec/constants.js';

const requestBytesMax = 64 * 1024;
const replyBytesMax = 1024 * 1024;

export const pairSchema = schema((S) =>
  S.sum('tag')({
    request: S.struct({ tag: S.literal('request'), seqno: S.nat, body: S.bytes(requestBytesMax) }),
    reply: S.struct({ tag: S.literal('reply'), seqno: S.nat, index: S.nat, body: S.bytes(replyBytesMax) }),
    replicate: withOptional(
      S,
      {
        tag: S.literal('replicate'),
        index: S.nat,
        entry: S.struct({ client: S.endPoint, seqno: S.nat, body: S.bytes(requestBytesMax), timeMs: S.nat }),
      },
      'digest',
      S.nat,
    ),
    replicated: withOptional(S, { tag: S.literal('replicated'), index: S.nat }, 'digest', S.nullable(S.nat)),
  }),
);

export type PairMessage = TypeOf<typeof pairSchema>;
export type Reply = Extract<PairMessage, { tag: 'reply' }>;

/** A request with its client, and the time at which the machine applies it. */
export type Entry = Extract<PairMessage, { tag: 'replicate' }>['entry'];

export const parameterTable = {
  resendMs: [50, 1, 3_600_000, 'how long the primary waits for the backup before it sends again', 'own'],
  queueMax: [64, 1, 4_096, 'requests that may wait at the primary'],
  confirmResults: rolledOut(
    choice(['false', 'true'], 'whether a request takes effect only if both nodes compute the same result', 'true'),
  ),
} as const satisfies ParameterTable;

/** The primary, then the backup. */
export type PairConstants = Members<typeof parameterTable>;
