/**
 * IronKV's commands and outcomes (README.md, "Commands"): those of `src/key-value`, plus transactions, key scans and
 * key versions. `spec.ts` defines their semantics.
 */
import type { Charges } from '../../../src/key-value/budget.js';
import * as kv from '../../../src/key-value/commands.js';
import { type ExpectedVersion, expectedVersionSchemaOf } from '../../../src/key-value/versions.js';
import { type IronSchemable, type Schema, schema } from '../../../src/network/codec/schema.js';

export {
  bytesOfKey,
  type CommandError,
  type Expected,
  type TtlWhen,
  textOfKey,
  ttlMsMax,
  type When,
  type WriteOutcome,
  writeOutcomeSchema,
} from '../../../src/key-value/commands.js';

/**
 * Limits of the wire format; a cluster's parameters set lower ones. The key and value limits exceed the largest allowed
 * parameters, so a slightly oversized request gets a specific error instead of being dropped as malformed.
 */
export const wireMax = {
  keyBytes: 65_536,
  valueBytes: (1 << 24) + 65_536,
  /** The maximum number of commands in one `together`, and also of its expected values. */
  together: 1024,
  /** The same for a `togetherCounted`, and the reads of one `readAll`. */
  bulk: 16_384,
  /** The total size of the values in the answer to one `readAll`. */
  readAllBytes: 1 << 20,
  /** Keys in the answer to one `keys`. */
  keys: 1024,
} as const;

/** The first protocol version with `readAll` and `togetherCounted`. */
export const bulkVersion = 5;

/** A part of a `readAll`. */
export type ValueRead = kv.RangedGet | Extract<kv.Read, { tag: 'length' }>;

/** The outcome of such a part. */
export type ValueOutcome = Extract<kv.ReadOutcome, { tag: 'value' | 'length' }>;

/** A read-only command. */
export type Read =
  | kv.Read
  /** Lists up to `count` keys, starting at `key`. */
  | { readonly tag: 'keys'; readonly key: Uint8Array; readonly count: number }
  /** Returns the key's version as a `number` outcome, and issues one if the key has none. Needs protocol version 2. */
  | { readonly tag: 'version'; readonly key: Uint8Array }
  /**
   * Reads several keys at one moment. The request is routed by `key`, which must be one of them. It fails with
   * `OUT_OF_RANGE` if the values exceed `wireMax.readAllBytes`. A `get` may have a range here.
   */
  | { readonly tag: 'readAll'; readonly key: Uint8Array; readonly reads: readonly ValueRead[] };

/** A command that may change the table. */
export type Write =
  | kv.Write
  /**
   * A transaction: executes all commands atomically if every expected value matches, and otherwise none. The request is
   * routed by `key`, which must be one of the transaction's keys.
   */
  | {
      readonly tag: 'together';
      readonly key: Uint8Array;
      readonly expected: readonly kv.Expected[];
      readonly commands: readonly kv.Write[];
    }
  /** A `together` that also requires each of `versions` to be current. From protocol version 2 on. */
  | {
      readonly tag: 'togetherIf';
      readonly key: Uint8Array;
      readonly versions: readonly ExpectedVersion[];
      readonly expected: readonly kv.Expected[];
      readonly commands: readonly kv.Write[];
    }
  /** A larger `together`. If it succeeds, its outcome is the `number` of commands whose own outcome was done. */
  | {
      readonly tag: 'togetherCounted';
      readonly key: Uint8Array;
      readonly expected: readonly kv.Expected[];
      readonly commands: readonly kv.Write[];
    };

/** An atomic multi-key write. */
export type Together = Extract<Write, { tag: 'together' | 'togetherIf' | 'togetherCounted' }>;

/** Whether the command is an atomic multi-key write. */
export const isTogether = (command: Command): command is Together =>
  command.tag === 'together' || command.tag === 'togetherIf' || command.tag === 'togetherCounted';

/** Whether this outcome of an atomic multi-key write says that its commands were executed. */
export const isCommitted = (outcome: Outcome): boolean =>
  outcome.tag === 'number' || (outcome.tag === 'done' && outcome.done);

/** The key versions that the command requires. */
export const versionsIn = (command: Together): readonly ExpectedVersion[] =>
  command.tag === 'togetherIf' ? command.versions : [];

/** The first protocol version that has the command. */
export const protocolVersionOf = ({ tag }: Command): number => {
  if (tag === 'readAll' || tag === 'togetherCounted') return bulkVersion;
  return tag === 'version' || tag === 'togetherIf' ? 2 : 1;
};

/** The first protocol version in which a transaction has a budget (`src/key-value/budget.ts`). */
export const budgetVersion = 5;

/** The first protocol version with the charges `touched`. */
const touchedChargesVersion = 6;

/** The rules of the budgets of a protocol version. */
export const chargesAt = (version: number): Charges => (version < touchedChargesVersion ? 'whole' : 'touched');

/** One operation. */
export type Command = Read | Write;

/** An operation on one key. */
export type KeyCommand = kv.Command;

/** A write to one key. */
export type KeyWrite = kv.Write;

/** The outcome of a read. */
export type ReadOutcome =
  | kv.ReadOutcome
  /** The keys below `next`. The scan continues at `next`, or is complete if that is null. */
  | { readonly tag: 'keys'; readonly keys: readonly Uint8Array[]; readonly next: Uint8Array | null }
  /** One outcome for each read of a `readAll`. */
  | { readonly tag: 'all'; readonly outcomes: readonly ValueOutcome[] };

/** The outcome that a reply carries. */
export type Outcome = kv.WriteOutcome | ReadOutcome;

/** Whether the command is read-only. */
export const isRead = (command: Command): command is Read =>
  command.tag === 'keys' ||
  command.tag === 'version' ||
  command.tag === 'readAll' ||
  (!isTogether(command) && kv.isRead(command));

/** Splits a command into single-key operations. Each condition becomes a `get` of its key. */
export const partsOf = (command: Command): readonly KeyCommand[] => {
  if (command.tag === 'keys') return [];
  if (command.tag === 'version') return [{ tag: 'get', key: command.key }];
  if (command.tag === 'readAll') return command.reads;
  if (!isTogether(command)) return [command];
  const read = [...versionsIn(command), ...command.expected];
  return [...read.map(({ key }) => ({ tag: 'get', key }) as const), ...command.commands];
};

/** Bytes of the longest value that a command on one key carries. */
export const valueBytesIn = (command: KeyCommand | Read): number => {
  if (command.tag === 'compareAndSet') return Math.max(command.value.length, command.old?.length ?? 0);
  return 'value' in command ? command.value.length : 0;
};

/** Bytes of the longest key and of the longest value that a command carries. */
export const longestIn = (command: Command): { readonly keyBytes: number; readonly valueBytes: number } => {
  let keyBytes = command.key.length;
  if (command.tag === 'readAll') for (const { key } of command.reads) keyBytes = Math.max(keyBytes, key.length);
  if (!isTogether(command)) return { keyBytes, valueBytes: valueBytesIn(command) };
  let valueBytes = 0;
  for (const { key } of versionsIn(command)) keyBytes = Math.max(keyBytes, key.length);
  for (const { key, value } of command.expected) {
    keyBytes = Math.max(keyBytes, key.length);
    valueBytes = Math.max(valueBytes, value?.length ?? 0);
  }
  for (const part of command.commands) {
    keyBytes = Math.max(keyBytes, part.key.length);
    valueBytes = Math.max(valueBytes, valueBytesIn(part));
  }
  return { keyBytes, valueBytes };
};

const togetherFields = <S>(S: IronSchemable<S>, countMax: number = wireMax.together) => {
  const { get: _get, length: _length, ttl: _ttl, ...writes } = kv.commandSchemas(S, wireMax);
  return {
    key: S.bytes(wireMax.keyBytes),
    expected: S.list<kv.Expected>(kv.expectedSchemaOf(wireMax)(S), countMax),
    commands: S.list<kv.Write>(S.sum('tag')(writes), countMax),
  };
};

// The commands of version 1. A kind is encoded by its index, so later versions add theirs after these.
const firstCommands = <S>(S: IronSchemable<S>) => ({
  ...kv.commandSchemas(S, wireMax),
  keys: S.struct({ tag: S.literal('keys'), key: S.bytes(wireMax.keyBytes), count: S.int(1, wireMax.keys) }),
  together: S.struct({ tag: S.literal('together'), ...togetherFields(S) }),
});

const secondCommands = <S>(S: IronSchemable<S>) => ({
  ...firstCommands(S),
  version: S.struct({ tag: S.literal('version'), key: S.bytes(wireMax.keyBytes) }),
  togetherIf: S.struct({
    tag: S.literal('togetherIf'),
    ...togetherFields(S),
    versions: S.list<ExpectedVersion>(expectedVersionSchemaOf(wireMax)(S), wireMax.together),
  }),
});

/** The commands of the protocol versions from 2 until `bulkVersion`. */
export const secondCommandSchema = schema<Command>((S) => S.sum('tag')(secondCommands(S)));

/** The schema of commands. */
export const commandSchema: Schema<Command> = schema((S) => {
  const { length } = kv.commandSchemas(S, wireMax);
  const get = kv.rangedGetSchema(S, wireMax);
  return S.sum('tag')({
    ...secondCommands(S),
    readAll: S.struct({
      tag: S.literal('readAll'),
      key: S.bytes(wireMax.keyBytes),
      reads: S.list<ValueRead>(S.sum('tag')({ get, length }), wireMax.bulk),
    }),
    togetherCounted: S.struct({ tag: S.literal('togetherCounted'), ...togetherFields(S, wireMax.bulk) }),
  });
});

/** The schema of outcomes. */
export const outcomeSchema: Schema<Outcome> = schema((S) => {
  const key = S.bytes(wireMax.keyBytes);
  const { value, length } = kv.outcomeSchemas(S, { valueBytes: wireMax.readAllBytes });
  return S.sum('tag')({
    ...kv.outcomeSchemas(S, wireMax),
    keys: S.struct({
      ...{ tag: S.literal('keys'), keys: S.list<Uint8Array>(key, wireMax.keys) },
      next: S.nullable(key),
    }),
    all: S.struct({
      tag: S.literal('all'),
      outcomes: S.list<ValueOutcome>(S.sum('tag')({ value, length }), wireMax.bulk),
    }),
  });
});
