/** What WormPaxos's host and protocol share: parameters, messages, and the address of each log position. */
import {
  bootSchema,
  choice,
  defaultsIn,
  joinSchemas,
  type ParametersIn,
  type ParameterTable,
  type Schema,
  schema,
  type TypeOf,
} from '../../src/host/index.js';
import {
  type EngineMessage,
  engineSchema,
  type PeerMessages,
  type Configuration as ServiceConfiguration,
  serviceParameterTable,
  wireMax,
} from '../../src/replication/shared/index.js';
import { addressOf, type RegisterMessage, registerSchema, segmentSize } from '../wormspace/public/shared.js';

export const policies = ['sticky', 'rotating'] as const;

export const parameterTable = {
  ...serviceParameterTable,
  leadership: choice(policies, 'whether one replica writes all positions, or the replicas take turns'),
  segmentBatches: [segmentSize, 1, segmentSize, 'log positions in each segment of registers'],
  segmentBytesMax: [
    1 << 26,
    1 << 20,
    2 ** 34,
    'bytes of batches in a segment at which the rest of it is padded, so that it can be trimmed',
    'own',
  ],
  pipelineMax: [
    2,
    1,
    1024,
    'writes that a replica has in flight; further requests wait, and form larger batches',
    'own',
  ],
  heartbeatPeriodMs: [50, 5, 60_000, 'the time between two heartbeats', 'own'],
  suspectMs: [500, 20, 600_000, 'how long a replica may be silent before another takes over its positions', 'own'],
} as const satisfies ParameterTable;

export type Parameters = ParametersIn<typeof parameterTable>;
export type Configuration = ServiceConfiguration<Parameters>;

export const defaultParameters: Parameters = defaultsIn(parameterTable);

/** Whether the replicas take turns, as in Mencius. */
export const rotates = ({ leadership }: Parameters): boolean => leadership === 1;

/** The segment that holds position `opn`. */
export const segmentAt = (opn: number, { segmentBatches }: Parameters): number => Math.floor(opn / segmentBatches);

/** The register that holds position `opn`. */
export const addressAt = (opn: number, parameters: Parameters): number =>
  addressOf(segmentAt(opn, parameters), opn % parameters.segmentBatches);

export interface Heartbeat {
  readonly tag: 'heartbeat';
  readonly epoch: number;
  readonly executed: number;
  readonly next: number;
  readonly time: number;
}

type PeerMessage = Heartbeat | { readonly tag: 'written'; readonly opn: number; readonly batch: Uint8Array };

/** The protocol version from which replicas consult a majority's clocks, and so keep request deadlines. */
export const deadlinesVersion = 3;

/** What a replica has learned from another's clock messages and heartbeats. Each field only grows. */
export interface ClockReport {
  /** The other replica's clock has reached this time. */
  readonly time: number;
  /** Its clock was read after the requests below this place in the queue had arrived. */
  readonly queued: number;
  /** Its clock was adopted, with the round trip added, after this many positions had been executed. */
  readonly position: number;
}

/** The state behind request deadlines (README.md, "Deadlines"). */
export interface Clocks {
  readonly reports: readonly ClockReport[];
  /** This replica's clock is not behind any time that a client got from the positions below this one. */
  readonly covered: number;
  /** The `queued` and `time` of the last `clockRequest`. */
  readonly askedQueued: number;
  readonly askedTime: number;
}

/** A reply has its sender's `time`, and echoes the other fields. */
export type ClockMessage = ClockReport & { readonly sentMs: number } & (
    | { readonly tag: 'clockRequest' }
    | { readonly tag: 'clockReply' }
  );

/** The messages that protocol version 3 adds. */
export const clockSchema: Schema<ClockMessage> = schema((S) => {
  const fields = { time: S.nat, queued: S.nat, position: S.nat, sentMs: S.nat };
  return S.sum('tag')({
    clockRequest: S.struct({ tag: S.literal('clockRequest'), ...fields }),
    clockReply: S.struct({ tag: S.literal('clockReply'), ...fields }),
  });
});

export type PaxosMessage = EngineMessage<PeerMessage> | ClockMessage | RegisterMessage | TypeOf<typeof bootSchema>;

const peerMessages: PeerMessages<PeerMessage> = (S) => ({
  heartbeat: S.struct({ tag: S.literal('heartbeat'), epoch: S.nat, executed: S.nat, next: S.nat, time: S.nat }),
  written: S.struct({ tag: S.literal('written'), opn: S.nat, batch: S.bytes(wireMax.batchBytes) }),
});

/** The messages of protocol version 1, without calls and boots. */
export const firstSchema = engineSchema(peerMessages, 1) as Schema<PaxosMessage>;

/** The messages of protocol version 2. */
export const secondSchema: Schema<PaxosMessage> = joinSchemas(engineSchema(peerMessages), registerSchema, bootSchema);

export const paxosSchema: Schema<PaxosMessage> = joinSchemas(secondSchema, clockSchema);

/** What a replica knows of another, or of itself. */
export interface Peer {
  readonly executed: number;
  readonly heardAtMs: number;
  readonly suspected: boolean;
}

/**
 * A position that is not executed yet. `writing`: a call is open. `waiting`: the call had no effect, and is repeated
 * with the next heartbeat. `written`: this replica's call returned the batch. `told`: another replica's did.
 */
export interface Slot {
  readonly status: 'writing' | 'waiting' | 'written' | 'told';
  readonly batch: Uint8Array;
}

/** An open call. `at` is the position of a write, and the segment of any other call. */
export interface OpenCall {
  readonly op: 'write' | 'alloc' | 'captureSegment' | 'trim';
  readonly at: number;
}

/** From this protocol version on, the supplier of a state retains the log after it, so its receiver keeps asking it. */
export const retainedLogVersion = 5;

/** From this protocol version on, a batch counts time only if its writer knows all earlier ones (README.md, "TTLs"). */
export const exactTtlVersion = 8;

/** From this protocol version on, a replica may pad a segment with empty batches (README.md, "Padding"). */
export const paddingVersion = 10;

/** The writes that a replica has in flight while it pads. Requests wait until the segment has ended. */
export const paddingWritesMax = 128;
