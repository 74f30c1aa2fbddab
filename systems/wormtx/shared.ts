/** What WormTX's host and protocol share: configuration, messages, and the form of votes. */
import {
  bootSchema,
  choice,
  codecOf,
  type EndPoint,
  joinSchemas,
  type ParameterTable,
  type RoleMembers,
  type RoleTable,
  schema,
  type TypeOf,
} from '../../src/host/index.js';
import { addressOf, registerSchema, segmentSize } from '../wormspace/public/shared.js';

/** The values of the parameter `variant`, from the slowest to the fastest (README.md, "Variants"). */
export const variants = ['A', 'B', 'C', 'D', 'E', 'F'] as const;

const managersMax = 8;

export const parameterTable = {
  variant: choice(variants, 'how the votes reach the managers', 'E'),
  segmentLength: [128, 1, segmentSize / managersMax, 'the transactions in a segment, which is the unit of trimming'],
  openMax: [1024, 1, 100_000, 'how far transactions may run ahead of the slowest manager'],
  retained: [4096, 0, 1_000_000, 'how many decided transactions a manager remembers for retries of clients'],
  voteTimeoutMs: [500, 1, 600_000, 'how long a manager waits before it votes no for the others', 'own'],
  tickMs: [100, 1, 60_000, 'the time between the progress reports of a manager', 'own'],
} as const satisfies ParameterTable;

export const roleTable = {
  manager: { min: 1, max: managersMax, tolerates: 'allButOne' },
  coordinator: { min: 0, max: 9, tolerates: 'all' },
} as const satisfies RoleTable;

export type Configuration = RoleMembers<typeof parameterTable, typeof roleTable>;

/** The letter of the cluster's variant. */
export const variantOf = ({ parameters }: Configuration): (typeof variants)[number] =>
  variants[parameters.variant] ?? 'E';

export const amountMax = 2 ** 40;
export const balanceMax = 2 ** 52;
export const accountLengthMax = 64;
export const changesMax = 64;

const changesSchema = schema((S) =>
  S.list(
    S.struct({
      store: S.int(0, managersMax - 1),
      account: S.text(accountLengthMax),
      amount: S.int(-amountMax, amountMax),
    }),
    changesMax,
  ),
);

/** A transaction: amounts to add to accounts. `store` is the index of a manager. */
export type Changes = TypeOf<typeof changesSchema>;

const ownSchema = schema((S) => {
  const changes = changesSchema(S);
  return S.sum('tag')({
    begin: S.struct({ tag: S.literal('begin'), nonce: S.nat }),
    begun: S.struct({ tag: S.literal('begun'), nonce: S.nat, tx: S.nat }),
    commit: S.struct({ tag: S.literal('commit'), tx: S.nat, changes }),
    outcome: S.struct({
      tag: S.literal('outcome'),
      tx: S.nat,
      changes,
      is: S.literal('committed', 'aborted', 'forgotten'),
    }),
    query: S.struct({ tag: S.literal('query'), nonce: S.nat, account: S.text(accountLengthMax) }),
    balance: S.struct({ tag: S.literal('balance'), nonce: S.nat, amount: S.nat }),
    start: S.struct({ tag: S.literal('start'), tx: S.nat, changes }),
    prepare: S.struct({ tag: S.literal('prepare'), tx: S.nat, changes }),
    vote: S.struct({ tag: S.literal('vote'), tx: S.nat, value: S.bytes(65_536) }),
    decision: S.struct({ tag: S.literal('decision'), tx: S.nat, commit: S.boolean }),
    progress: S.struct({ tag: S.literal('progress'), low: S.nat, top: S.nat }),
    statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: S.nat }),
    status: S.struct({
      tag: S.literal('status'),
      nonce: S.nat,
      store: S.nullable(S.nat),
      decided: S.nat,
      remembered: S.nat,
    }),
  });
});

export const txSchema = joinSchemas(ownSchema, registerSchema, bootSchema);
export type Message = TypeOf<typeof txSchema>;
export const txCodec = codecOf(txSchema);

/** The vote no. */
export const no: Uint8Array = new Uint8Array(0);

/** The vote yes names its changes, so that managers who got different ones under one number cannot commit. */
export const yes = (changes: Changes): Uint8Array =>
  new TextEncoder().encode(JSON.stringify(changes.map(({ store, account, amount }) => [store, account, amount])));

/** The register that holds the vote of the manager `store` on `tx`. */
export const voteAddress = ({ parameters: { segmentLength } }: Configuration, tx: number, store: number): number =>
  addressOf(Math.floor(tx / segmentLength), (tx % segmentLength) * managersMax + store);

/** What a node knows of a transaction. */
export interface Tx {
  /** `null` until the node has received them. */
  readonly changes: Changes | null;
  /** A manager's own vote. With `yes` it holds the locks of its accounts until it decides. */
  readonly vote: 'yes' | 'no' | null;
  /** What each manager's register is known to hold. */
  readonly known: readonly (Uint8Array | null)[];
  readonly commit: boolean | null;
  /** The client that waits for the outcome. */
  readonly client: EndPoint | null;
  /** When a manager that has not decided writes to the registers that it does not know. */
  readonly dueMs: number;
}

/** What an open call is for. For `alloc` and `trim`, `tx` is a segment and `store` is 0. */
export interface Purpose {
  readonly op: 'capture' | 'write' | 'listen' | 'alloc' | 'trim';
  readonly tx: number;
  readonly store: number;
}
