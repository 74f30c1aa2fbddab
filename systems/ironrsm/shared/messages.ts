/** The messages of IronRSM (README.md has the table), from one schema: codec, guard, equality and generator. */
import { codecOf } from '../../../src/network/codec/message-codec.js';
import { type IronSchemable, schema } from '../../../src/network/codec/schema.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { successor, UnsafeInteger } from '../../../src/spec/nat.js';
import { Ord } from '../../../src/spec/prelude.js';
import type { Limits } from './configuration.js';
import {
  type Awaited,
  awaitedFields,
  ballotSpan,
  digestBytes,
  limitsOf,
  openerMax,
  type Request,
  replicasMax,
  replyFields,
  upgradeFields,
  wireMax,
} from './requests.js';

export * from './requests.js';

/**
 * A ballot: ordered by seqno, then by the proposer's index (IronFleet, SOSP 2015, section 5.1.1). The seqno names the
 * configuration too, so that every ballot of a later one is higher.
 */
export interface Ballot {
  readonly seqno: number;
  readonly proposer: number;
}

/** The total order of ballots. */
export const ballotOrd: Ord.Ord<Ballot> = Ord.fromCompare((a, b) => {
  if (a.seqno !== b.seqno) return a.seqno < b.seqno ? -1 : 1;
  if (a.proposer !== b.proposer) return a.proposer < b.proposer ? -1 : 1;
  return 0;
});

/** The configuration to which a ballot belongs. */
export const configurationOf = ({ seqno }: Ballot): number => 1 + Math.floor(seqno / ballotSpan);

/** Where the ballots of a configuration begin. No replica proposes in this one. */
export const firstBallotOf = (configuration: number): Ballot => ({
  seqno: (configuration - 1) * ballotSpan,
  proposer: 0,
});

/** The seqno after `seqno`. Throws where that is of the next configuration, so that no view slips into it. */
export const seqnoAfter = (seqno: number): number => {
  const next = successor(seqno);
  if (next % ballotSpan === 0) throw new UnsafeInteger(`the views of a configuration end with seqno ${seqno}`);
  return next;
};

/** A vote as a 1b reports it. `batch` is bytes (`batchCodec`). */
export interface ReportedVote {
  readonly opn: number;
  readonly ballot: Ballot;
  readonly batch: Uint8Array;
}

/** Why a replica will not execute a request (README.md, "Messages"). */
export type Refusal = 'REQUEST_TOO_LARGE' | 'SEQNO_REUSED' | 'TOO_LATE' | 'REPLY_GONE';

/** Where a piece of a replica's state begins (README.md, "The state on the wire"). */
export type Cursor =
  | { readonly tag: 'sessions'; readonly offset: number }
  | { readonly tag: 'app'; readonly after: Uint8Array | null };

/** Every message of the system, in the order of README.md. */
export type RsmMessage =
  | { readonly tag: 'open'; readonly token: number; readonly ordered: boolean; readonly opener: string }
  | { readonly tag: 'opened'; readonly token: number; readonly session: number; readonly time: number }
  | { readonly tag: 'noRoom'; readonly token: number; readonly time: number }
  | { readonly tag: 'close'; readonly session: number; readonly token: number }
  | {
      readonly tag: 'request';
      readonly session: number;
      readonly token: number;
      readonly seqno: number;
      readonly floor: number;
      readonly until: number;
      readonly value: Uint8Array;
    }
  | {
      readonly tag: 'reply';
      readonly session: number;
      readonly seqno: number;
      readonly time: number;
      readonly value: Uint8Array;
    }
  | {
      readonly tag: 'refused';
      readonly session: number;
      readonly seqno: number;
      readonly time: number;
      readonly reason: Refusal;
    }
  | { readonly tag: 'ended'; readonly session: number; readonly time: number; readonly high: number | null }
  | { readonly tag: 'redirect'; readonly view: Ballot }
  | { readonly tag: '1a'; readonly ballot: Ballot; readonly sentMs: number }
  | {
      readonly tag: '1b';
      readonly ballot: Ballot;
      readonly sentMs: number;
      readonly time: number;
      readonly truncationPoint: number;
      readonly votes: readonly ReportedVote[];
    }
  | { readonly tag: '2a'; readonly ballot: Ballot; readonly opn: number; readonly batch: Uint8Array }
  | { readonly tag: '2b'; readonly ballot: Ballot; readonly opn: number; readonly digest: Uint8Array }
  | { readonly tag: 'batchRequest'; readonly ballot: Ballot; readonly opn: number }
  | { readonly tag: 'batchSupply'; readonly ballot: Ballot; readonly opn: number; readonly batch: Uint8Array }
  | { readonly tag: 'heartbeat'; readonly view: Ballot; readonly suspicious: boolean; readonly opsComplete: number }
  | { readonly tag: 'catchUpRequest'; readonly opn: number }
  | {
      readonly tag: 'catchUpSupply';
      readonly opn: number;
      readonly batches: readonly Uint8Array[];
      readonly opsComplete: number;
    }
  | { readonly tag: 'stateRequest'; readonly opn: number; readonly at: Cursor }
  | {
      readonly tag: 'statePiece';
      readonly opn: number;
      readonly at: Cursor;
      readonly bytes: Uint8Array;
      readonly next: Cursor | null;
      readonly digest: Uint8Array;
    }
  | { readonly tag: 'stateDigest'; readonly opn: number; readonly digest: number }
  | { readonly tag: 'join'; readonly configuration: number; readonly life: number }
  | {
      readonly tag: 'change';
      readonly configuration: number;
      readonly add: Awaited | null;
      readonly remove: EndPoint | null;
      readonly limits: Limits | null;
    }
  | { readonly tag: 'statusRequest'; readonly nonce: number }
  | {
      readonly tag: 'status';
      readonly nonce: number;
      readonly view: Ballot;
      readonly leading: boolean;
      readonly opsComplete: number;
      readonly truncationPoint: number;
      readonly sessions: number;
      readonly belongs: boolean;
      /** Those of the view's configuration, by index. */
      readonly members: readonly Awaited[];
      readonly awaited: Awaited | null;
      readonly limits: Limits;
    }
  | { readonly tag: 'read'; readonly reader: number; readonly number: number; readonly value: Uint8Array }
  | { readonly tag: 'answer'; readonly reader: number; readonly number: number; readonly value: Uint8Array | null }
  | { readonly tag: 'confirm'; readonly ballot: Ballot; readonly round: number }
  | { readonly tag: 'confirmed'; readonly ballot: Ballot; readonly round: number }
  | { readonly tag: 'upgrade'; readonly version: number };

/** One message of a kind. */
export type Message<T extends RsmMessage['tag']> = Extract<RsmMessage, { tag: T }>;

const ballotFields = <S>(S: IronSchemable<S>) =>
  S.struct<Ballot>({ seqno: S.nat, proposer: S.int(0, replicasMax - 1) });

const cursorOf = <S>(S: IronSchemable<S>) =>
  S.sum('tag')({
    sessions: S.struct({ tag: S.literal('sessions'), offset: S.nat }),
    app: S.struct({ tag: S.literal('app'), after: S.nullable(S.bytes(wireMax.cursorBytes)) }),
  });

const statusOf = <S>(S: IronSchemable<S>) => {
  const awaited = S.struct<Awaited>(awaitedFields(S));
  return S.struct({
    tag: S.literal('status'),
    nonce: S.nat,
    view: ballotFields(S),
    leading: S.boolean,
    belongs: S.boolean,
    members: S.list<Awaited>(awaited, replicasMax),
    awaited: S.nullable(awaited),
    limits: limitsOf(S),
    ...{ opsComplete: S.nat, truncationPoint: S.nat, sessions: S.nat },
  });
};

/** The messages of protocol version 1, by kind. A kind is encoded by its index, so none may move. */
const firstMessages = <S>(S: IronSchemable<S>) => {
  const ballot = ballotFields(S);
  const batch = S.bytes(wireMax.batchBytes);
  const { value } = replyFields(S);
  const at = cursorOf(S);
  const digest = S.bytes(digestBytes);
  const awaited = S.struct<Awaited>(awaitedFields(S));
  const votes = S.list<ReportedVote>(S.struct<ReportedVote>({ opn: S.nat, ballot, batch }), wireMax.votes);
  return {
    open: S.struct({ tag: S.literal('open'), token: S.nat, ordered: S.boolean, opener: S.text(openerMax) }),
    opened: S.struct({ tag: S.literal('opened'), token: S.nat, session: S.nat, time: S.nat }),
    noRoom: S.struct({ tag: S.literal('noRoom'), token: S.nat, time: S.nat }),
    close: S.struct({ tag: S.literal('close'), session: S.nat, token: S.nat }),
    request: S.struct({
      tag: S.literal('request'),
      session: S.nat,
      token: S.nat,
      seqno: S.nat,
      floor: S.nat,
      until: S.nat,
      value,
    }),
    reply: S.struct({ tag: S.literal('reply'), session: S.nat, seqno: S.nat, time: S.nat, value }),
    refused: S.struct({
      tag: S.literal('refused'),
      session: S.nat,
      seqno: S.nat,
      time: S.nat,
      reason: S.literal('REQUEST_TOO_LARGE', 'SEQNO_REUSED', 'TOO_LATE', 'REPLY_GONE'),
    }),
    ended: S.struct({ tag: S.literal('ended'), session: S.nat, time: S.nat, high: S.nullable(S.nat) }),
    redirect: S.struct({ tag: S.literal('redirect'), view: ballot }),
    '1a': S.struct({ tag: S.literal('1a'), ballot, sentMs: S.nat }),
    '1b': S.struct({
      tag: S.literal('1b'),
      ballot,
      sentMs: S.nat,
      time: S.nat,
      truncationPoint: S.nat,
      votes,
    }),
    '2a': S.struct({ tag: S.literal('2a'), ballot, opn: S.nat, batch }),
    '2b': S.struct({ tag: S.literal('2b'), ballot, opn: S.nat, digest }),
    batchRequest: S.struct({ tag: S.literal('batchRequest'), ballot, opn: S.nat }),
    batchSupply: S.struct({ tag: S.literal('batchSupply'), ballot, opn: S.nat, batch }),
    heartbeat: S.struct({ tag: S.literal('heartbeat'), view: ballot, suspicious: S.boolean, opsComplete: S.nat }),
    catchUpRequest: S.struct({ tag: S.literal('catchUpRequest'), opn: S.nat }),
    catchUpSupply: S.struct({
      tag: S.literal('catchUpSupply'),
      opn: S.nat,
      batches: S.list(batch, wireMax.votes),
      opsComplete: S.nat,
    }),
    stateRequest: S.struct({ tag: S.literal('stateRequest'), opn: S.nat, at }),
    statePiece: S.struct({
      tag: S.literal('statePiece'),
      opn: S.nat,
      at,
      bytes: S.bytes(wireMax.pieceBytes),
      next: S.nullable(at),
      digest,
    }),
    stateDigest: S.struct({ tag: S.literal('stateDigest'), opn: S.nat, digest: S.nat }),
    join: S.struct({ tag: S.literal('join'), configuration: S.nat, life: S.nat }),
    change: S.struct({
      tag: S.literal('change'),
      configuration: S.nat,
      add: S.nullable(awaited),
      remove: S.nullable(S.endPoint),
      limits: S.nullable(limitsOf(S)),
    }),
    statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: S.nat }),
    status: statusOf(S),
    read: S.struct({ tag: S.literal('read'), reader: S.nat, number: S.nat, value }),
    answer: S.struct({ tag: S.literal('answer'), reader: S.nat, number: S.nat, value: S.nullable(value) }),
    confirm: S.struct({ tag: S.literal('confirm'), ballot, round: S.nat }),
    confirmed: S.struct({ tag: S.literal('confirmed'), ballot, round: S.nat }),
  };
};

/** The messages of protocol version 1. */
export const firstRsmSchema = schema<RsmMessage>((S) => S.sum('tag')(firstMessages(S)));

/** The one description of every message. */
export const rsmSchema = schema<RsmMessage>((S) =>
  S.sum('tag')({ ...firstMessages(S), upgrade: S.struct(upgradeFields(S)) }),
);

/** Messages to bytes and back. */
export const rsmCodec = codecOf(rsmSchema);
export type { Request };
