/** The messages of both implementations (README.md, "Messages"). */
import {
  bootSchema,
  codecOf,
  E,
  type IronSchemable,
  joinSchemas,
  schema,
  type TypeOf,
} from '../../../src/host/index.js';
import { addressMax, configurationSegmentOf, epochMax, ownerKeyOf, segmentMax, spaceCount } from './addresses.js';
import { registerSchema, valueBytesLimit } from './calls.js';
import { pageRegistersLimit, serversMax, watchersMax } from './configuration.js';

/** A ballot is `round * ballotsPerRound` plus the low bits of its call's nonce, which makes it unique. */
export const ballotsPerRound = 2 ** 32;

/** The highest round. Its ballots are still safe integers. */
export const roundMax = 2 ** 21 - 1;

const fields = <S>(S: IronSchemable<S>) => ({
  nonce: S.nat,
  ballot: S.nat,
  key: S.int(0, ownerKeyOf(configurationSegmentOf(epochMax))),
  dataKey: S.int(0, ownerKeyOf(segmentMax + 1) - 1),
  value: S.bytes(valueBytesLimit),
  epoch: S.int(1, epochMax),
  server: S.int(0, serversMax - 1),
});

const chainSchema = schema((S) => {
  const { epoch, server } = fields(S);
  return S.struct({ epoch, members: S.list(server, serversMax), base: epoch });
});

/** A chain: its servers by index from head to tail, and `base`, the last epoch in which its head was in sync. */
export type Chain = TypeOf<typeof chainSchema>;

const chainCodec = codecOf(chainSchema);

/** The value that a configuration register holds for a chain. */
export const encodeChain = (chain: Chain): Uint8Array => chainCodec.encode(chain);

/** The chain in a configuration register. Only servers write these, so a value that does not decode is a bug. */
export const decodeChain = (value: Uint8Array): Chain => {
  const decoded = chainCodec.decode(value);
  if (E.isLeft(decoded)) throw new Error(`a configuration register holds no chain: ${decoded.left}`);
  return decoded.right;
};

const paxosSchema = schema((S) => {
  const { nonce, ballot, key, value } = fields(S);
  // A library whose configuration lists too few servers would count a minority as a quorum, so acceptors check it.
  const request = { nonce, key, servers: S.int(1, serversMax) };
  const vote = { voted: ballot, value: S.nullable(value) };
  return S.sum('tag')({
    query: S.struct({ tag: S.literal('query'), ...request, watch: S.boolean }),
    report: S.struct({ tag: S.literal('report'), nonce, ...vote }),
    prepare: S.struct({ tag: S.literal('prepare'), ...request, ballot }),
    promise: S.struct({ tag: S.literal('promise'), nonce, ballot, ...vote }),
    prepareSegment: S.struct({ tag: S.literal('prepareSegment'), ...request, ballot }),
    promiseSegment: S.struct({ tag: S.literal('promiseSegment'), nonce, ballot, free: S.int(0, addressMax + 1) }),
    accept: S.struct({ tag: S.literal('accept'), ...request, ballot, value }),
    accepted: S.struct({ tag: S.literal('accepted'), nonce, ballot }),
    nack: S.struct({ tag: S.literal('nack'), nonce, ballot, promised: ballot }),
    drop: S.struct({ tag: S.literal('drop'), ...request }),
    gone: S.struct({ tag: S.literal('gone'), nonce }),
  });
});

const chainMessageSchema = schema((S) => {
  const { nonce, dataKey: key, value, epoch, server } = fields(S);
  const content = { value: S.nullable(value), trimmed: S.boolean };
  const askers = S.list(S.struct({ library: S.endPoint, nonce }), watchersMax + 1);
  return S.sum('tag')({
    request: S.struct({ tag: S.literal('request'), nonce, key, watch: S.boolean, ...content }),
    pass: S.struct({ tag: S.literal('pass'), epoch, key, askers, ...content }),
    reply: S.struct({ tag: S.literal('reply'), nonce, head: server, ...content }),
    heartbeat: S.struct({ tag: S.literal('heartbeat'), chain: chainSchema(S), joins: S.boolean }),
    seal: S.struct({ tag: S.literal('seal'), chain: chainSchema(S) }),
    sealed: S.struct({ tag: S.literal('sealed'), epoch, synced: epoch }),
    fetch: S.struct({ tag: S.literal('fetch'), epoch, from: S.nat }),
    page: S.struct({
      tag: S.literal('page'),
      epoch,
      from: S.nat,
      next: S.nullable(S.nat),
      entries: S.list(S.struct({ key, value }), pageRegistersLimit),
      watermarks: S.list(S.int(0, segmentMax), spaceCount),
    }),
  });
});

const statusSchema = schema((S) =>
  S.sum('tag')({
    statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: S.nat }),
    status: S.struct({
      tag: S.literal('status'),
      nonce: S.nat,
      role: S.literal('library', 'acceptor', 'head', 'middle', 'tail', 'copying', 'sealed', 'removed'),
      epoch: S.nat,
      segments: S.nat,
      registers: S.nat,
    }),
  }),
);

export const wormSchema = joinSchemas(registerSchema, paxosSchema, chainMessageSchema, statusSchema, bootSchema);

export type WormMessage = TypeOf<typeof wormSchema>;

/** The messages with one of the tags `T`. */
export type Message<T extends WormMessage['tag']> = Extract<WormMessage, { readonly tag: T }>;

/** A call of a library that waits for a register. */
export type Asker = Message<'pass'>['askers'][number];

/** What libraries send to Paxos acceptors. */
export const paxosRequests = ['query', 'prepare', 'prepareSegment', 'accept', 'drop'] as const;
