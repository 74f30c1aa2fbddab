/** What the host and the protocol of `raft(stateMachine)` share: messages, parameters and the form of a snapshot. */

import {
  type Boot,
  bootSchema,
  codecOf,
  E,
  type EndPoint,
  joinSchemas,
  type Members,
  type Packet,
  type ParameterTable,
  type Schema,
  schema,
  type TypeOf,
} from '../../../src/host/index.js';
import { type CapturedImage, coreParameterTable, type Image, type Pieces, type Verifier } from './core.js';
import { type PeerMessage, peerFields } from './messages.js';
import { isSplit } from './split-image.js';

const requestBytesMax = 64 * 1024;
const replyBytesMax = 1024 * 1024;

const clientSchema = schema((S) =>
  S.sum('tag')({
    request: S.struct({ tag: S.literal('request'), seqno: S.nat, body: S.bytes(requestBytesMax) }),
    reply: S.struct({ tag: S.literal('reply'), seqno: S.nat, count: S.nat, body: S.bytes(replyBytesMax) }),
    redirect: S.struct({ tag: S.literal('redirect'), seqno: S.nat, leader: S.endPoint }),
  }),
);

/** The messages between clients and servers. A reply's `count` is its request's position among all executed ones. */
export type ClientMessage = TypeOf<typeof clientSchema>;
export type Reply = Extract<ClientMessage, { tag: 'reply' }>;

/** Every message of `raft(stateMachine)`. */
export type MachineMessage = ClientMessage | PeerMessage | Boot;

export const machineSchema: Schema<MachineMessage> = joinSchemas(
  clientSchema,
  bootSchema,
  schema<PeerMessage>((S) => S.sum('tag')(peerFields(S))),
);

/** The data of a log entry: a client's request. */
export interface Command {
  readonly client: EndPoint;
  readonly seqno: number;
  readonly body: Uint8Array;
}

export const commandCodec = codecOf(
  schema<Command>((S) => S.struct({ client: S.endPoint, seqno: S.nat, body: S.bytes(requestBytesMax) })),
);

export const machineParameterTable = {
  ...coreParameterTable,
  requestsHeldMax: [256, 1, 65_536, 'entries that a leader has not applied, above which it ignores requests', 'own'],
} as const satisfies ParameterTable;

/** The nodes and the parameters of a cluster. */
export type MachineConstants = Members<typeof machineParameterTable>;

/** A service's memory quota, and any machine's history. It exists from protocol version 2 on, and starts empty. */
export interface Usage {
  readonly limitBytes?: number;
  readonly usedBytes?: number;
  /** The protocol version, from 3 on. */
  readonly version?: number;
  /** While the cluster confirms results. */
  readonly history?: { readonly digest: number; readonly request: string };
}

/** What `stateMachineParts` adds to a machine that is not `unchecked`. */
export interface ServiceLimits<A> extends Omit<Pieces, 'initial'> {
  configured(usage: Usage | undefined, state: A, input: number): Usage | undefined;
  apply(
    usage: Usage,
    state: A,
    request: Uint8Array,
    timeMs: number,
  ): { readonly state: A; readonly reply: Uint8Array; readonly usage: Usage };
  screen(state: A, packet: Packet<MachineMessage>, rehearser?: object): Packet<MachineMessage> | undefined;
  readonly confirmedSince: number;
  readonly historyInput: (isOn: boolean) => number;
}

/** The part of a state machine that a server runs. */
export interface Executable<A> {
  readonly initial: A;
  readonly serviceLimits?: ServiceLimits<A>;
  apply(state: A, request: Uint8Array, timeMs: number): { readonly state: A; readonly reply: Uint8Array };
}

/** The applied state, as a snapshot carries it. */
export interface AppliedRecord {
  readonly app: unknown;
  readonly usage?: Usage;
  readonly time: number;
  readonly count: number;
  /** Each client's last reply, sorted by client. */
  readonly replies: readonly (readonly [EndPoint, Reply])[];
}

/** Converts an applied state to a snapshot's head and back. */
export interface AppliedCodec {
  readonly encode: (record: AppliedRecord) => Uint8Array;
  readonly decode: (bytes: Uint8Array) => AppliedRecord | undefined;
}

/** The whole state travels in the snapshot's head, so the part of the application is one empty piece. */
export const noPieces: Pieces = {
  initial: null,
  piece: () => ({ bytes: new Uint8Array(), next: null }),
  join: () => E.right(null),
};

const partsOf = (record: AppliedRecord): { readonly headState: AppliedRecord; readonly app: unknown } =>
  record.usage === undefined
    ? { headState: record, app: null }
    : { headState: { ...record, app: null }, app: record.app };

/** The state follows the head in pieces, but only from protocol version 2 on, when it has a `usage`. */
export const imageOfRecord = (codec: AppliedCodec, record: AppliedRecord): CapturedImage => {
  const { headState, app } = partsOf(record);
  return { head: codec.encode(headState), app, headState };
};

/** The applied state in a received image; `undefined` if it is malformed, or differs from its original. */
export const recordIn = (codec: AppliedCodec, image: Image, verifies?: Verifier): AppliedRecord | undefined => {
  if (isSplit(image)) return image.app as AppliedRecord;
  const decoded = codec.decode(image.head);
  const record = decoded?.usage === undefined ? decoded : { ...decoded, app: image.app };
  return record === undefined || verifies?.(partsOf(record)) === false ? undefined : record;
};

export const piecesOf = ({ serviceLimits: limits }: Executable<unknown>, codec: AppliedCodec): Pieces => ({
  initial: null,
  piece: (app, after, bytesMax) =>
    (limits === undefined || app === null ? noPieces : limits).piece(app, after, bytesMax),
  join: (app, bytes) => (limits === undefined || bytes.length === 0 ? noPieces : limits).join(app, bytes),
  unsplit: (record) => imageOfRecord(codec, record as AppliedRecord),
});
