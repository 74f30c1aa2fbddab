/** The messages between Raft servers, and the log entries that they carry (README.md, "Messages"). */
import type { EndPoint, IronSchemable } from '../../../src/host/index.js';

/** A node that receives the log. */
export interface Peer {
  readonly address: EndPoint;
  /** Its public key; empty if the cluster has no keys, or if the cluster configuration names it. */
  readonly key: string;
}

/** A server. A node that lost its state returns with another incarnation ID (`life`), and is then another server. */
export interface ServerId {
  readonly address: EndPoint;
  readonly life: number;
}

/** A server whose vote counts. */
export interface Voter extends Peer, ServerId {}

/** The members of a cluster. */
export interface Members {
  readonly voters: readonly Voter[];
  readonly learners: readonly Peer[];
  /** Removed nodes. Servers still answer them, so that they can learn of their removal. */
  readonly former: readonly EndPoint[];
}

/** The members, and the index of the entry that set them; 0 for the first ones. */
export interface Config {
  readonly index: number;
  readonly members: Members;
}

/** An entry of the log. */
export interface Entry {
  readonly term: number;
  /** The log's time at which the leader appended it. */
  readonly stamp: number;
  /** The input of the state machine. It is empty in a leader's first entry. */
  readonly data: Uint8Array;
  /** The members from this entry on; null if they do not change. */
  readonly members: Members | null;
}

/** Where a piece of a snapshot starts: at an offset in its head, or at a position that the application defines. */
export type Cursor =
  { readonly tag: 'head'; readonly offset: number } | { readonly tag: 'app'; readonly after: Uint8Array | null };

/** Every message between servers. `life` is the sender's incarnation ID. */
export type PeerMessage =
  | {
      readonly tag: 'preVote';
      /** The term in which the sender would campaign. */
      readonly term: number;
      readonly lastIndex: number;
      readonly lastTerm: number;
      readonly configIndex: number;
    }
  | { readonly tag: 'preVoted'; readonly term: number; readonly life: number }
  | {
      readonly tag: 'requestVote';
      readonly term: number;
      readonly life: number;
      readonly lastIndex: number;
      readonly lastTerm: number;
      readonly forced: boolean;
      readonly sentMs: number;
    }
  | {
      readonly tag: 'voted';
      readonly term: number;
      readonly life: number;
      readonly candidateLife: number;
      readonly sentMs: number;
      readonly time: number;
    }
  | {
      readonly tag: 'append';
      readonly term: number;
      readonly prevIndex: number;
      readonly prevTerm: number;
      readonly entries: readonly Entry[];
      readonly commit: number;
      readonly stable: number;
      readonly round: number;
    }
  | {
      readonly tag: 'appended';
      readonly term: number;
      readonly life: number;
      readonly match: number;
      readonly round: number;
    }
  | {
      readonly tag: 'rejected';
      readonly term: number;
      readonly life: number;
      readonly prevIndex: number;
      readonly hintIndex: number;
      readonly hintTerm: number;
    }
  | { readonly tag: 'outdated'; readonly term: number }
  | { readonly tag: 'timeoutNow'; readonly term: number }
  | {
      readonly tag: 'snapshot';
      readonly term: number;
      readonly index: number;
      readonly lastTerm: number;
      readonly config: Config;
    }
  | { readonly tag: 'pull'; readonly term: number; readonly index: number; readonly at: Cursor }
  | {
      readonly tag: 'piece';
      readonly term: number;
      readonly index: number;
      readonly at: Cursor;
      readonly bytes: Uint8Array;
      readonly next: Cursor | null;
    }
  | { readonly tag: 'seek'; readonly configIndex: number }
  | { readonly tag: 'introduce'; readonly peers: readonly Peer[] };

/** The message with this tag. */
export type Peered<T extends PeerMessage['tag']> = Extract<PeerMessage, { tag: T }>;

/** Upper bounds of the wire form. */
export const peerWireMax = { peers: 256, key: 64, entries: 65_536, bytes: 1 << 26, cursorBytes: 1 << 16 } as const;

const electionFields = <S>(S: IronSchemable<S>) => {
  const { nat } = S;
  return {
    preVote: S.struct({ tag: S.literal('preVote'), term: nat, lastIndex: nat, lastTerm: nat, configIndex: nat }),
    preVoted: S.struct({ tag: S.literal('preVoted'), term: nat, life: nat }),
    requestVote: S.struct({
      tag: S.literal('requestVote'),
      term: nat,
      life: nat,
      lastIndex: nat,
      lastTerm: nat,
      forced: S.boolean,
      sentMs: nat,
    }),
    voted: S.struct({ tag: S.literal('voted'), term: nat, life: nat, candidateLife: nat, sentMs: nat, time: nat }),
    outdated: S.struct({ tag: S.literal('outdated'), term: nat }),
    timeoutNow: S.struct({ tag: S.literal('timeoutNow'), term: nat }),
  };
};

/**
 * The schemas of all peer messages, by tag. A tag is encoded by its position, so none may move. A front may give each
 * `append` the further fields `ofAppend`.
 */
export const peerFields = <S>(S: IronSchemable<S>, ofAppend: object = {}) => {
  const { nat } = S;
  const key = S.text(peerWireMax.key);
  const peers = S.list<Peer>(S.struct<Peer>({ address: S.endPoint, key }), peerWireMax.peers);
  const members = S.struct<Members>({
    voters: S.list<Voter>(S.struct<Voter>({ address: S.endPoint, key, life: nat }), peerWireMax.peers),
    learners: peers,
    former: S.list(S.endPoint, peerWireMax.peers),
  });
  const bytes = S.bytes(peerWireMax.bytes);
  const entry = S.struct<Entry>({ term: nat, stamp: nat, data: bytes, members: S.nullable(members) });
  const config = S.struct<Config>({ index: nat, members });
  const at = S.sum('tag')({
    head: S.struct({ tag: S.literal('head'), offset: nat }),
    app: S.struct({ tag: S.literal('app'), after: S.nullable(S.bytes(peerWireMax.cursorBytes)) }),
  });
  return {
    ...electionFields(S),
    append: S.struct({
      tag: S.literal('append'),
      term: nat,
      prevIndex: nat,
      prevTerm: nat,
      entries: S.list<Entry>(entry, peerWireMax.entries),
      commit: nat,
      stable: nat,
      round: nat,
      ...ofAppend,
    }),
    appended: S.struct({ tag: S.literal('appended'), term: nat, life: nat, match: nat, round: nat }),
    rejected: S.struct({
      tag: S.literal('rejected'),
      term: nat,
      life: nat,
      prevIndex: nat,
      hintIndex: nat,
      hintTerm: nat,
    }),
    snapshot: S.struct({ tag: S.literal('snapshot'), term: nat, index: nat, lastTerm: nat, config }),
    pull: S.struct({ tag: S.literal('pull'), term: nat, index: nat, at }),
    piece: S.struct({ tag: S.literal('piece'), term: nat, index: nat, at, bytes, next: S.nullable(at) }),
    seek: S.struct({ tag: S.literal('seek'), configIndex: nat }),
    introduce: S.struct({ tag: S.literal('introduce'), peers }),
  };
};

/** The tags of all peer messages. */
export const peerTags: readonly PeerMessage['tag'][] = [
  'append',
  'appended',
  'rejected',
  'preVote',
  'preVoted',
  'requestVote',
  'voted',
  'outdated',
  'timeoutNow',
  'snapshot',
  'pull',
  'piece',
  'seek',
  'introduce',
];

const peerTagSet: ReadonlySet<string> = new Set(peerTags);

/** Whether Raft itself handles `message`. */
export const isPeerMessage = (message: { readonly tag: string }): message is PeerMessage => peerTagSet.has(message.tag);
