/** What the host and the protocol of the system `raft` share: its messages and its parameters. */
import {
  type Boot,
  bootSchema,
  defaultsIn,
  type EndPoint,
  joinSchemas,
  type ParameterTable,
  type Schema,
} from '../../../src/host/index.js';
import {
  batchCodec,
  type Configuration,
  defaultServiceParameters,
  type EngineMessage,
  engineSchema,
  type Membership,
  type MembersRequest,
  type ServiceParameters,
  serviceParameterTable,
} from '../../../src/replication/shared/index.js';
import { type CoreParameters, coreParameterTable, type MemberChange, type Pieces } from './core.js';
import { type PeerMessage, peerFields } from './messages.js';

/** An administrator asks the leader of `term` to transfer its leadership; with null, to the best successor. */
export interface TransferRequest {
  readonly tag: 'transferLeadership';
  readonly term: number;
  readonly to: EndPoint | null;
}

/** Every message of the system. */
export type RaftMessage = EngineMessage<PeerMessage | TransferRequest> | Boot;

/** The messages of one version of the service. Version 1 lacks `upgrade`. */
export const raftSchemaOf = (version?: number): Schema<RaftMessage> =>
  joinSchemas(
    engineSchema<PeerMessage | TransferRequest>(
      (S) => ({
        ...peerFields(S),
        transferLeadership: S.struct({ tag: S.literal('transferLeadership'), term: S.nat, to: S.nullable(S.endPoint) }),
      }),
      version,
    ),
    bootSchema,
  );

export const raftSchema = raftSchemaOf();

// These two bound IronRSM's votes and its state transfer, which Raft does not have.
const { logLengthMax: _, transferTriesMax: __, ...ofService } = serviceParameterTable;

export const parameterTable = {
  ...ofService,
  ...coreParameterTable,
  pipelineMax: [4, 1, 1024, 'batches appended and not yet committed, above which batches fill', 'own'],
} as const satisfies ParameterTable;

export type Parameters = ServiceParameters & CoreParameters & { readonly pipelineMax: number };

export const defaultParameters: Parameters = { ...defaultServiceParameters, ...defaultsIn(parameterTable) };

/** The constants of a cluster. */
export type RaftConfiguration = Configuration<Parameters>;

/** The entry that carries `request`, which leads to these members. Such a request has a batch to itself. */
export const changeOf = (
  request: MembersRequest,
  { members, awaited, former }: Pick<Membership, 'members' | 'awaited' | 'former'>,
): MemberChange => ({
  data: (stamp, measured) => batchCodec.encode({ stamp, measured, requests: [request] }),
  peers: awaited === null ? members : [...members, awaited],
  former: former.map(({ address }) => address),
});

/** The pieces of an application, in the form of the cluster's protocol version. */
export class VersionedPieces implements Pieces {
  readonly #app: RaftConfiguration['app'];
  readonly #version: () => number;

  constructor(app: RaftConfiguration['app'], version: () => number) {
    this.#app = app;
    this.#version = version;
  }

  get initial(): unknown {
    return this.#app.initial;
  }

  piece(state: unknown, after: Uint8Array | null, bytesMax: number): ReturnType<Pieces['piece']> {
    return this.#app.piece(state, after, bytesMax, this.#version());
  }

  join(state: unknown, bytes: Uint8Array): ReturnType<Pieces['join']> {
    return this.#app.join(state, bytes);
  }
}
