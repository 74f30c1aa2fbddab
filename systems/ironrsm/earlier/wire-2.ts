/**
 * IronRSM's messages under wire version 2. Journals and node traces of version 1 hold them as bytes, and
 * `ironkeel inspect` decodes them with this schema. It must never change. It does not repeat the old size limits.
 */
import { codecOf } from '../../../src/network/codec/message-codec.js';
import { schema } from '../../../src/network/codec/schema.js';

const unbounded = 2 ** 31;

/** Decodes a message of wire version 2. */
export const { decode } = codecOf(
  schema((S) => {
    const { nat, boolean } = S;
    const bytes = S.bytes(unbounded);
    const ballot = S.struct({ seqno: nat, proposer: nat });
    const vote = S.struct({ opn: nat, ballot, batch: bytes });
    const cursor = S.sum('tag')({
      sessions: S.struct({ tag: S.literal('sessions'), offset: nat }),
      app: S.struct({ tag: S.literal('app'), after: S.nullable(bytes) }),
    });
    const refusal = S.literal('REQUEST_TOO_LARGE', 'SEQNO_REUSED', 'SESSION_EXPIRED');
    return S.sum('tag')({
      open: S.struct({ tag: S.literal('open'), nonce: nat, ordered: boolean }),
      opened: S.struct({ tag: S.literal('opened'), nonce: nat, session: nat }),
      request: S.struct({ tag: S.literal('request'), session: nat, seqno: nat, floor: nat, value: bytes }),
      reply: S.struct({ tag: S.literal('reply'), session: nat, seqno: nat, value: bytes }),
      refused: S.struct({ tag: S.literal('refused'), session: nat, seqno: nat, reason: refusal }),
      redirect: S.struct({ tag: S.literal('redirect'), view: ballot }),
      '1a': S.struct({ tag: S.literal('1a'), ballot }),
      '1b': S.struct({ tag: S.literal('1b'), ballot, truncationPoint: nat, votes: S.list(vote, unbounded) }),
      '2a': S.struct({ tag: S.literal('2a'), ballot, opn: nat, batch: bytes }),
      '2b': S.struct({ tag: S.literal('2b'), ballot, opn: nat, digest: bytes }),
      batchRequest: S.struct({ tag: S.literal('batchRequest'), ballot, opn: nat }),
      batchSupply: S.struct({ tag: S.literal('batchSupply'), ballot, opn: nat, batch: bytes }),
      heartbeat: S.struct({ tag: S.literal('heartbeat'), view: ballot, suspicious: boolean, opsComplete: nat }),
      catchUpRequest: S.struct({ tag: S.literal('catchUpRequest'), opn: nat }),
      catchUpSupply: S.struct({
        tag: S.literal('catchUpSupply'),
        opn: nat,
        batches: S.list(bytes, unbounded),
        opsComplete: nat,
      }),
      stateRequest: S.struct({ tag: S.literal('stateRequest'), opn: nat, at: cursor }),
      statePiece: S.struct({
        tag: S.literal('statePiece'),
        opn: nat,
        at: cursor,
        bytes,
        next: S.nullable(cursor),
        digest: bytes,
      }),
      statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: nat }),
      status: S.struct({
        tag: S.literal('status'),
        nonce: nat,
        view: ballot,
        leading: boolean,
        opsComplete: nat,
        truncationPoint: nat,
        sessions: nat,
      }),
    });
  }),
);
