/**
 * IronKV's messages under wire version 2. Journals and node traces of version 1 hold them as bytes, and
 * `ironkeel inspect` decodes them with this schema. It must never change. It does not repeat the old size limits.
 */
import { codecOf } from '../../../src/network/codec/message-codec.js';
import { type IronSchemable, schema } from '../../../src/network/codec/schema.js';
import { natMax } from '../../../src/spec/nat.js';

const unbounded = 2 ** 31;

const sessionOf = <S>(S: IronSchemable<S>) => S.struct({ number: S.nat, nonce: S.nat });

const commandOf = <S>(S: IronSchemable<S>) => {
  const key = S.bytes(unbounded);
  const value = key;
  return S.sum('tag')({
    get: S.struct({ tag: S.literal('get'), key }),
    length: S.struct({ tag: S.literal('length'), key }),
    set: S.struct({ tag: S.literal('set'), key, value, when: S.literal('always', 'absent', 'present') }),
    delete: S.struct({ tag: S.literal('delete'), key }),
    compareAndSet: S.struct({ tag: S.literal('compareAndSet'), key, old: S.nullable(value), value }),
    increment: S.struct({ tag: S.literal('increment'), key, by: S.int(-natMax, natMax) }),
    append: S.struct({ tag: S.literal('append'), key, value }),
  });
};

const writeOutcomesOf = <S>(S: IronSchemable<S>) => ({
  done: S.struct({ tag: S.literal('done'), done: S.boolean }),
  number: S.struct({ tag: S.literal('number'), number: S.int(-natMax, natMax) }),
  failed: S.struct({ tag: S.literal('failed'), error: S.literal('NOT_AN_INTEGER', 'OUT_OF_RANGE', 'VALUE_TOO_LARGE') }),
});

const outcomeOf = <S>(S: IronSchemable<S>) =>
  S.sum('tag')({
    value: S.struct({ tag: S.literal('value'), value: S.nullable(S.bytes(unbounded)) }),
    length: S.struct({ tag: S.literal('length'), length: S.nullable(S.nat) }),
    ...writeOutcomesOf(S),
  });

const bodyOf = <S>(S: IronSchemable<S>) => {
  const key = S.bytes(unbounded);
  const records = S.list(S.struct({ seqno: S.nat, outcome: S.sum('tag')(writeOutcomesOf(S)) }), unbounded);
  const sessions = S.list(S.struct({ session: sessionOf(S), floor: S.nat, next: S.nat, records }), unbounded);
  const pairs = S.list(S.struct({ key, value: key }), unbounded);
  const horizons = S.list(S.nat, unbounded);
  return S.sum('tag')({
    delegate: S.struct({ tag: S.literal('delegate'), lo: key, hi: S.nullable(key), pairs, horizons, sessions }),
    inform: S.struct({ tag: S.literal('inform'), horizons, sessions }),
    announce: S.struct({ tag: S.literal('announce'), bound: S.nat, horizon: S.nat }),
  });
};

const statusOf = <S>(S: IronSchemable<S>) => {
  const { nat } = S;
  const key = S.bytes(unbounded);
  const hi = S.nullable(key);
  const cuts = S.list(S.struct({ key, below: nat }), unbounded);
  const load = S.nullable(S.struct({ requests: nat, keys: nat, bytes: nat, cuts }));
  return S.struct({
    tag: S.literal('status'),
    nonce: nat,
    ranges: S.list(S.struct({ lo: key, hi, host: nat, load }), unbounded),
    next: hi,
    moves: S.list(S.struct({ administrator: S.endPoint, seqno: nat, next: hi, hi, recipient: nat }), unbounded),
    keys: nat,
    sessions: nat,
    counters: S.struct({
      strangers: nat,
      delegatesRefused: nat,
      shardsRefused: nat,
      requestsRefused: nat,
      requestsRedirected: nat,
      requestsUnannounced: nat,
    }),
  });
};

const refusals = ['KEY_TOO_LONG', 'VALUE_TOO_LARGE', 'OUT_OF_WINDOW', 'OUT_OF_ORDER', 'SESSION_EXPIRED'] as const;

const verdicts = [
  'moving',
  'done',
  'NOT_ADMINISTRATOR',
  'BAD_RANGE',
  'UNKNOWN_HOST',
  'SAME_HOST',
  'NOT_OWNER',
  'ALREADY_MOVING',
  'TOO_MANY_MOVES',
] as const;

/** Decodes a message of wire version 2. */
export const { decode } = codecOf(
  schema((S) => {
    const { nat } = S;
    const key = S.bytes(unbounded);
    const hi = S.nullable(key);
    const session = sessionOf(S);
    return S.sum('tag')({
      request: S.struct({
        tag: S.literal('request'),
        session,
        seqno: nat,
        floor: nat,
        ordered: S.boolean,
        command: commandOf(S),
      }),
      reply: S.struct({ tag: S.literal('reply'), session, seqno: nat, outcome: outcomeOf(S) }),
      refused: S.struct({ tag: S.literal('refused'), session, seqno: nat, reason: S.literal(...refusals) }),
      redirect: S.struct({ tag: S.literal('redirect'), session, seqno: nat, lo: key, hi, host: nat }),
      open: S.struct({ tag: S.literal('open'), nonce: nat }),
      opened: S.struct({ tag: S.literal('opened'), session }),
      shard: S.struct({ tag: S.literal('shard'), seqno: nat, lo: key, hi, recipient: S.endPoint }),
      shardReply: S.struct({ tag: S.literal('shardReply'), seqno: nat, verdict: S.literal(...verdicts) }),
      statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: nat, from: key }),
      status: statusOf(S),
      deliver: S.struct({ tag: S.literal('deliver'), seqno: nat, body: bodyOf(S) }),
      ack: S.struct({ tag: S.literal('ack'), seqno: nat }),
    });
  }),
);
