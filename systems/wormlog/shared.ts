/** What WormLog's host and protocol share: configuration, messages, and the form of register values. */
import {
  bootSchema,
  type EndPoint,
  joinSchemas,
  type ParameterTable,
  type RoleMembers,
  type RoleTable,
  schema,
  type TypeOf,
} from '../../src/host/index.js';
import {
  addressOf,
  type Call,
  registerSchema,
  segmentMax,
  segmentSize,
  tokenSchema,
  valueBytesLimit,
} from '../wormspace/public/shared.js';

export const parameterTable = {
  segmentLength: [256, 1, segmentSize, 'the positions in a segment, which is the unit of allocation and trimming'],
  retryMs: [100, 1, 60_000, 'how long a node waits before it repeats a request or a failed call', 'own'],
  heartbeatMs: [100, 1, 60_000, 'the time between the heartbeats of the active sequencer', 'own'],
  takeoverMs: [500, 1, 600_000, 'how long the first standby sequencer waits for a heartbeat', 'own'],
  sealWindow: [64, 1, 1024, 'the positions that a new sequencer fills at the same time', 'own'],
} as const satisfies ParameterTable;

export const roleTable = { sequencer: { min: 1, max: 9, tolerates: 'allButOne' } } as const satisfies RoleTable;

export type Configuration = RoleMembers<typeof parameterTable, typeof roleTable>;

/** The highest position. It has a register even if each segment holds one position. */
export const positionMax = segmentMax;

const requestSchema = schema((S) => {
  const position = S.int(0, positionMax);
  return S.sum('op')({
    append: S.struct({ op: S.literal('append'), value: S.bytes(valueBytesLimit - 1) }),
    read: S.struct({ op: S.literal('read'), position }),
    fill: S.struct({ op: S.literal('fill'), position }),
    tail: S.struct({ op: S.literal('tail') }),
    trim: S.struct({ op: S.literal('trim'), position }),
  });
});
export type Request = TypeOf<typeof requestSchema>;

const outcomeSchema = schema((S) =>
  S.sum('is')({
    at: S.struct({ is: S.literal('at'), position: S.nat }),
    entry: S.struct({ is: S.literal('entry'), value: S.bytes(valueBytesLimit) }),
    hole: S.struct({ is: S.literal('hole') }),
    empty: S.struct({ is: S.literal('empty') }),
    trimmed: S.struct({ is: S.literal('trimmed') }),
    beyondTail: S.struct({ is: S.literal('beyondTail') }),
    tooLarge: S.struct({ is: S.literal('tooLarge') }),
  }),
);
export type Outcome = TypeOf<typeof outcomeSchema>;

const ownSchema = schema((S) =>
  S.sum('tag')({
    request: S.struct({ tag: S.literal('request'), id: S.nat, request: requestSchema(S) }),
    reply: S.struct({ tag: S.literal('reply'), id: S.nat, outcome: outcomeSchema(S) }),
    ask: S.struct({
      tag: S.literal('ask'),
      nonce: S.nat,
      id: S.nat,
      writer: S.nullable(S.endPoint),
      skip: S.nullable(S.nat),
    }),
    grant: S.struct({
      tag: S.literal('grant'),
      nonce: S.nat,
      id: S.nat,
      position: S.int(0, positionMax),
      token: S.nullable(tokenSchema(S)),
    }),
    heartbeat: S.struct({ tag: S.literal('heartbeat'), segment: S.nat }),
    statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: S.nat }),
    status: S.struct({
      tag: S.literal('status'),
      nonce: S.nat,
      sequencer: S.literal('none', 'standby', 'claiming', 'sealing', 'serving'),
      next: S.nat,
    }),
  }),
);

export const logSchema = joinSchemas(ownSchema, registerSchema, bootSchema);
export type Message = TypeOf<typeof logSchema>;

/** Something that a node is working on: a request of its program, or a call of a sequencer. */
export interface Task {
  /** `null` on a sequencer. */
  readonly request: Request | null;
  readonly position: number;
  /** The register call to make; `null` while the task waits for a position. */
  readonly call: Call | null;
  /** When to ask or call again; `null` while the call is open. */
  readonly dueMs: number | null;
}

/** The register of a position. */
export const addressAt = ({ parameters: { segmentLength } }: Configuration, position: number): number =>
  addressOf(Math.floor(position / segmentLength), position % segmentLength);

/** The value that closes a position without an entry. */
export const junk: Uint8Array = new Uint8Array(0);

/** The register value of an entry. It is never empty, so it differs from `junk`. */
export const stored = (entry: Uint8Array): Uint8Array => {
  const value = new Uint8Array(entry.length + 1);
  value.set(entry, 1);
  return value;
};

/**
 * The owner of a segment. `floor` is the lowest segment from which a position may still be granted, and `term` tells
 * the takeovers of one sequencer apart.
 */
export const ownerValue = (floor: number, term: number, sequencer: EndPoint): Uint8Array =>
  new TextEncoder().encode(`${floor} ${term} ${sequencer}`);

/** The `floor` of an owner. */
export const floorIn = (owner: Uint8Array): number => Number.parseInt(new TextDecoder().decode(owner), 10);
