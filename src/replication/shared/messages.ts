/** The messages that every engine shares: those of clients, administrators and state transfer. */
import type { Codec } from '../../network/codec/codec.js';
import { codecOf } from '../../network/codec/message-codec.js';
import { type IronSchemable, type Schema, withOptional } from '../../network/codec/schema.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { HKT } from '../../spec/prelude.js';
import type { ServiceCommand } from './application.js';
import type { Limits } from './configuration.js';
import {
  type Awaited,
  awaitedFields,
  digestBytes,
  limitsOf,
  openerMax,
  protocolVersion,
  replicasMax,
  replyFields,
  type UpgradeRequest,
  upgradeSchema,
  wireMax,
} from './requests.js';
import { type Ballot, viewFields } from './view.js';

export * from './requests.js';
export * from './view.js';

/** The name in the datagrams of every engine. It is IronRSM's, so its clients of wire version 3 reach any engine. */
export const serviceWireName = 'ironrsm';

/** Why a request gets no reply. With `REPLY_GONE`, it was executed earlier (README.md, "Messages"). */
export type Refusal = 'REQUEST_TOO_LARGE' | 'SEQNO_REUSED' | 'TOO_LATE' | 'REPLY_GONE';

/** The start position of a piece in a state transfer (README.md, "The state on the wire"). */
export type Cursor =
  { readonly tag: 'sessions'; readonly offset: number } | { readonly tag: 'app'; readonly after: Uint8Array | null };

/** A message that the library sends or receives. */
export type ServiceMessage =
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
  | { readonly tag: 'catchUpRequest'; readonly opn: number }
  | {
      readonly tag: 'catchUpSupply';
      readonly opn: number;
      readonly batches: readonly Uint8Array[];
      readonly opsComplete: number;
    }
  | {
      readonly tag: 'stateRequest';
      readonly opn: number;
      readonly at: Cursor;
      /** Only in a streamed transfer: the bytes of the pieces before `at`. */
      readonly offset?: number;
    }
  | {
      readonly tag: 'statePiece';
      readonly opn: number;
      readonly at: Cursor;
      readonly bytes: Uint8Array;
      readonly next: Cursor | null;
      readonly digest: Uint8Array;
      /** Only in a streamed transfer: the bytes of the pieces before this one. */
      readonly offset?: number;
      /** Only in the last piece, from protocol version 8 on: the `copyDigest` of the sender's state. */
      readonly stateDigest?: number;
    }
  | {
      readonly tag: 'stateDigest';
      readonly opn: number;
      readonly digest: number;
      /** Set if a stored copy of a build computed a part of the state. */
      readonly copied?: { readonly since: number; readonly until: number | null };
    }
  | {
      readonly tag: 'join';
      readonly configuration: number;
      readonly life: number;
      /** From version 5 on: the sender must not become a voter yet. From version 7 on, its absence means the same. */
      readonly isBehind?: boolean;
    }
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
      /** The members of the view's configuration, by index. */
      readonly members: readonly Awaited[];
      readonly awaited: Awaited | null;
      readonly limits: Limits;
    }
  | { readonly tag: 'read'; readonly reader: number; readonly number: number; readonly value: Uint8Array }
  | { readonly tag: 'answer'; readonly reader: number; readonly number: number; readonly value: Uint8Array | null }
  | {
      readonly tag: 'upgrade';
      readonly version: number;
      readonly quotaBytes?: number;
      readonly command?: ServiceCommand['command'];
      readonly values?: readonly number[];
      readonly timeMs?: number;
      readonly bytes?: Uint8Array;
      readonly verdict?: NonNullable<UpgradeRequest['verdict']>;
      readonly position?: number;
    };

/** One message of a kind. */
export type Message<T extends ServiceMessage['tag']> = Extract<ServiceMessage, { tag: T }>;

/** The messages by which a lagging replica catches up. */
export type TransferMessage = Message<'catchUpRequest' | 'catchUpSupply' | 'stateRequest' | 'statePiece'>;

/** The messages that can become a request in the log. */
export type AdmittedMessage = Message<'open' | 'request' | 'close' | 'change' | 'join' | 'upgrade'>;

/** Fills a wire position that an engine does not need. It is never sent, and replicas ignore it. */
export interface Unused {
  readonly tag: `unused${number}`;
}

/** Every message of an engine whose replicas exchange the messages `P`. */
export type EngineMessage<P> = ServiceMessage | P | Unused;

const cursorOf = <S>(S: IronSchemable<S>) =>
  S.sum('tag')({
    sessions: S.struct({ tag: S.literal('sessions'), offset: S.nat }),
    app: S.struct({ tag: S.literal('app'), after: S.nullable(S.bytes(wireMax.cursorBytes)) }),
  });

const statePieceOf = <S>(S: IronSchemable<S>): HKT<S, Message<'statePiece'>> => {
  const at = cursorOf(S);
  const fields = {
    tag: S.literal('statePiece'),
    opn: S.nat,
    at,
    bytes: S.bytes(wireMax.pieceBytes),
    next: S.nullable(at),
    digest: S.bytes(digestBytes),
  };
  const earlier = withOptional(S, fields, 'offset', S.nat);
  const last = S.struct({ ...fields, offset: S.nat, stateDigest: S.nat });
  return S.extended?.<Message<'statePiece'>>(earlier, last, 'stateDigest') ?? earlier;
};

const statusOf = <S>(S: IronSchemable<S>) => {
  const awaited = S.struct<Awaited>(awaitedFields(S));
  return S.struct({
    tag: S.literal('status'),
    nonce: S.nat,
    view: viewFields(S),
    leading: S.boolean,
    belongs: S.boolean,
    members: S.list<Awaited>(awaited, replicasMax),
    awaited: S.nullable(awaited),
    limits: limitsOf(S),
    ...{ opsComplete: S.nat, truncationPoint: S.nat, sessions: S.nat },
  });
};

const sessionMessages = <S>(S: IronSchemable<S>) => {
  const { value } = replyFields(S);
  const ballot = viewFields(S);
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
  };
};

const otherMessages = <S>(S: IronSchemable<S>) => {
  const { value } = replyFields(S);
  const batch = S.bytes(wireMax.batchBytes);
  const at = cursorOf(S);
  const awaited = S.struct<Awaited>(awaitedFields(S));
  return {
    catchUpRequest: S.struct({ tag: S.literal('catchUpRequest'), opn: S.nat }),
    catchUpSupply: S.struct({
      tag: S.literal('catchUpSupply'),
      opn: S.nat,
      batches: S.list(batch, wireMax.votes),
      opsComplete: S.nat,
    }),
    stateRequest: withOptional(S, { tag: S.literal('stateRequest'), opn: S.nat, at }, 'offset', S.nat),
    statePiece: statePieceOf(S),
    stateDigest: withOptional(
      S,
      { tag: S.literal('stateDigest'), opn: S.nat, digest: S.nat },
      'copied',
      S.struct<{ readonly since: number; readonly until: number | null }>({ since: S.nat, until: S.nullable(S.nat) }),
    ),
    join: withOptional(S, { tag: S.literal('join'), configuration: S.nat, life: S.nat }, 'isBehind', S.boolean),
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
  };
};

/** An engine's own kinds of messages, by tag. A kind is encoded by its position, so add new ones at the end. */
export type PeerMessages<P extends { readonly tag: string }> = <S>(S: IronSchemable<S>) => {
  readonly [T in P['tag']]: HKT<S, Extract<P, { readonly tag: T }>>;
};

/**
 * A message kind is encoded by its position, and every engine uses IronRSM's layout. That layout has seven positions
 * for the engine's own messages after `sessionMessages`, and two more between `otherMessages` and `upgrade`.
 */
const firstGap = 7;
const bothGaps = 9;

/**
 * The schema of an engine. The service's messages have the same wire positions in every engine, and the engine's own
 * fill the rest. With `version` 1 it lacks `upgrade`.
 */
export const engineSchema =
  <P extends { readonly tag: string }>(peers: PeerMessages<P>, version = protocolVersion): Schema<EngineMessage<P>> =>
  <S>(S: IronSchemable<S>) => {
    const own: [string, unknown][] = Object.entries(peers(S));
    const first = Object.entries(sessionMessages(S));
    const second = Object.entries(otherMessages(S));
    const last = version < 2 ? [] : Object.entries({ upgrade: upgradeSchema(S) });
    const taken = [...first, ...second, ...last].find(([tag]) => own.some(([other]) => other === tag));
    if (taken !== undefined)
      throw new Error(`the message "${taken[0]}" belongs to the replication library: rename the engine's message`);
    while (own.length < bothGaps) {
      const tag = `unused${own.length}`;
      own.push([tag, S.struct({ tag: S.literal(tag) })]);
    }
    const [inFirstGap, inSecondGap, rest] = [
      own.slice(0, firstGap),
      own.slice(firstGap, bothGaps),
      own.slice(bothGaps),
    ];
    const members = Object.fromEntries([...first, ...inFirstGap, ...second, ...inSecondGap, ...last, ...rest]);
    return S.sum('tag')(members as never) as HKT<S, EngineMessage<P>>;
  };

const anyEngineCodec = codecOf(engineSchema<never>(() => ({})));

/** The codec of clients, which works with every engine. Clients ignore the kinds that they do not know. */
export const serviceCodec = anyEngineCodec as Codec<ServiceMessage>;
